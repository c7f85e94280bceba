/* A reader's views: the rows that kinds see, misses and hints, and the worker's cache of recent views. */
#include "node/remote/views.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/base/map.h"
#include "node/base/read_budget.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/remote/fetch.h"
#include "node/remote/fetch_batch.h"
#include "node/remote/view.h"
#include "storage/row.h"

enum {
    CACHE_SLOTS = 2048,
    CACHE_MS = 50, /* about as far as a follower lags */
    CACHE_VIEW_BYTES = 8 << 10,
    QUESTIONS_MAX = 4096, /* in one fetch */
    PIN_BYTES = 64 << 10, /* a larger view is not worth fetching twice */
    GETS_AHEAD_ROUNDS = 2 /* a table that had misses in so many fetches is read ahead for gets, too */
};

struct cached_view {
    uint64_t key, changes;
    int64_t asked_ms;
    struct remote_view *view;
};

/* A worker's recent views, by the first question that their reader had. */
struct view_cache {
    unsigned len;
    struct cached_view *slots; /* made for the first view */
};

/* One partition of a reader. */
struct source {
    struct rows rows;
    struct views *views;
    struct source *next;
    unsigned partition;
    bool remote;
    struct remote_view *view;
    uint64_t least;     /* no cached view may be older than this index */
    uint64_t cache_key; /* 0: no question yet */
    bool pinned, was_reset;
    uint8_t rounds[STATE_TABLES]; /* by table: the fetches that had misses in it */
    struct buf hints;             /* of this run */
    uint64_t hints_run;
    struct buf missing, sent;
    struct map asked; /* of the hashes in both */
    bool is_probing;  /* `missing` has a probe, which probably reads what else is missing */
    struct fetch fetch;
    struct cached_view asking;
};

struct views {
    struct node_worker *worker;
    struct views_options options;
    struct source *sources;
    uint64_t run;
    bool missed;
    unsigned fetching;
    unsigned fresh_first, fresh_last;
    struct buf query;
    unsigned query_first, query_last;
    bool had_long_fetch;
    struct buf forgotten; /* pointers to views */
    struct source *by_partition[];
};

/* ---- the cache ---- */

static atomic_uint_fast64_t *changes_of(const struct node *node, unsigned partition)
{
    return (atomic_uint_fast64_t *)module_state(node, &views_module) + partition;
}

void views_note_change(struct node *node, unsigned partition)
{
    atomic_fetch_add_explicit(changes_of(node, partition), 1, memory_order_relaxed);
}

static void cache_put(struct node_worker *worker, const struct cached_view *entry)
{
    struct view_cache *cache = module_worker_state(worker, &views_module);
    if (cache->slots == NULL) {
        cache->slots = mem_zalloc(CACHE_SLOTS * sizeof *cache->slots);
    }
    struct cached_view *slot = &cache->slots[entry->key % CACHE_SLOTS];
    cache->len += slot->view == NULL;
    view_release(slot->view);
    *slot = *entry;
    slot->view = view_hold(entry->view);
}

/* At a source's first question. */
static void take_cached(struct source *source, uint64_t hash)
{
    const struct views *views = source->views;
    source->cache_key = (hash ^ source->partition * 0xC2B2AE3D27D4EB4FU) | 1ULL << 63;
    if (!views->options.cached || (source->partition >= views->fresh_first && source->partition <= views->fresh_last)) {
        return;
    }
    const struct view_cache *cache = module_worker_state(views->worker, &views_module);
    const struct cached_view *slot = cache->len == 0 ? NULL : &cache->slots[source->cache_key % CACHE_SLOTS];
    if (slot != NULL && slot->view != NULL && slot->key == source->cache_key && slot->view->index >= source->least &&
        clock_boot_ms(views->worker->node->clock) - slot->asked_ms < CACHE_MS &&
        slot->changes ==
            atomic_load_explicit(changes_of(views->worker->node, source->partition), memory_order_relaxed)) {
        source->view = view_hold(slot->view);
        source->least = slot->view->index;
    }
}

static void cache_expire(struct view_cache *cache, int64_t before_ms)
{
    for (size_t i = 0; i < CACHE_SLOTS && cache->len > 0; i++) {
        if (cache->slots[i].view != NULL && cache->slots[i].asked_ms < before_ms) {
            view_release(cache->slots[i].view);
            cache->slots[i].view = NULL;
            cache->len--;
        }
    }
}

static void cache_tick(struct node_worker *worker)
{
    cache_expire(module_worker_state(worker, &views_module), worker->worker.now_ms - CACHE_MS);
}

static void cache_free(void *state)
{
    struct view_cache *cache = state;
    cache_expire(cache, INT64_MAX);
    free(cache->slots);
    free(cache);
}

/* ---- misses ---- */

static bool is_any(const void *item, const void *key)
{
    (void)item;
    (void)key;
    return true; /* equal hashes will do: a question that is left out is asked in the next round */
}

static void ask(struct source *source, const struct question *question)
{
    uint64_t hash = question_hash(question);
    if (source->asked.len < QUESTIONS_MAX && map_find(&source->asked, hash, NULL) == NULL) {
        map_add(&source->asked, hash, source);
        question_add(&source->missing, question);
        source->is_probing = source->is_probing || question->type >= QUESTION_PROBE;
    }
}

static void note_miss(struct source *source)
{
    struct views *views = source->views;
    struct bytes hints = source->hints_run == views->run ? buf_bytes(&source->hints) : BYTES_NONE;
    struct question hint;
    views->missed = true;
    if (source->view == NULL && source->missing.len == 0 && views->query.len > 0 &&
        source->partition >= views->query_first && source->partition <= views->query_last) {
        ask(source, &(struct question){.type = QUESTION_QUERY, .data = buf_bytes(&views->query)});
    }
    while (question_next(&hints, &hint)) {
        ask(source, &hint);
    }
    source->hints.len = 0;
}

static enum err look_up(struct rows *rows, struct question question, struct bytes *out_key, struct bytes *out_value)
{
    struct source *source = container_of(rows, struct source, rows);
    if (question.data.len > ROW_KEY_MAX - ROW_PREFIX_BYTES) {
        return question.type == QUESTION_GET ? ERR_NOT_FOUND : ERR_BAD_REQUEST; /* as local rows do */
    }
    if (question.of >= STATE_TABLES || !read_budget_admit()) {
        return ERR_NOT_FOUND;
    }
    if (source->cache_key == 0) {
        take_cached(source, question_hash(&question));
    }
    enum view_result result =
        source->view == NULL ? VIEW_UNKNOWN : view_find(source->view, &question, out_key, out_value);
    if (result == VIEW_UNKNOWN) {
        uint8_t rounds = source->rounds[question.of];
        note_miss(source);
        if (question.type == QUESTION_GET && rounds >= GETS_AHEAD_ROUNDS && source->missing.len == 0) {
            ask(source, &(struct question){QUESTION_SEEK_GE, question.of, rounds, question.data});
        }
        question.ahead = source->is_probing ? 0 : rounds + 1;
        ask(source, &question);
    }
    read_budget_spend(result == VIEW_FOUND ? out_value->len : 0);
    return result == VIEW_FOUND ? OK : ERR_NOT_FOUND;
}

static enum err source_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct bytes found;
    return look_up(rows, (struct question){QUESTION_GET, table, 0, key}, &found, out);
}

static enum err source_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                               struct bytes *out_value)
{
    return look_up(rows, (struct question){QUESTION_SEEK_GE, table, 0, from}, out_key, out_value);
}

static enum err source_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                               struct bytes *out_value)
{
    return look_up(rows, (struct question){QUESTION_SEEK_LT, table, 0, before}, out_key, out_value);
}

static void source_hint(struct rows *rows, uint8_t probe, struct bytes args, bool forces)
{
    struct source *source = container_of(rows, struct source, rows);
    struct question question = {QUESTION_PROBE, probe, 0, args};
    uint64_t hash = question_hash(&question);
    if (source->cache_key == 0) {
        take_cached(source, hash);
    }
    if (source->view != NULL && view_has_probe(source->view, hash)) {
        return;
    }
    if (source->hints_run != source->views->run) {
        source->hints_run = source->views->run;
        source->hints.len = 0;
    }
    question_add(&source->hints, &question);
    if (forces) {
        note_miss(source);
    }
}

static enum part_status find_result(struct source *source, const struct question *question, struct bytes *out)
{
    uint64_t hash = question_hash(question);
    if (source->cache_key == 0) {
        take_cached(source, hash);
    }
    if (source->view != NULL && view_has_probe(source->view, hash)) {
        return view_find_result(source->view, question, out) ? PART_READY : PART_BY_ROWS;
    }
    note_miss(source);
    ask(source, question);
    return PART_MISSED;
}

static enum part_status source_compute(struct rows *rows, uint8_t probe, struct bytes args, struct bytes *out)
{
    struct source *source = container_of(rows, struct source, rows);
    if (probe != 0) {
        return find_result(source, &(struct question){QUESTION_PART, probe, 0, args}, out);
    }
    if (source->views->query.len == 0) {
        return PART_BY_ROWS;
    }
    struct buf data = {0}; /* it names the caller, so no other reader of a cached view can find the result */
    question_add(&data, &(struct question){.type = QUESTION_QUERY, .data = buf_bytes(&source->views->query)});
    buf_add_bytes(&data, args);
    enum part_status status = find_result(source, &(struct question){QUESTION_PART, 0, 0, buf_bytes(&data)}, out);
    buf_free(&data);
    return status;
}

static const struct rows_ops source_ops = {.get = source_get,
                                           .seek_ge = source_seek_ge,
                                           .seek_lt = source_seek_lt,
                                           .hint = source_hint,
                                           .compute = source_compute};

/* ---- fetching ---- */

static void count_round(struct source *source)
{
    bool counted[STATE_TABLES] = {false};
    struct bytes list = buf_bytes(&source->sent);
    struct question question;
    while (question_next(&list, &question)) {
        if (question.type < QUESTION_PROBE && !counted[question.of] && source->rounds[question.of] < UINT8_MAX - 1) {
            counted[question.of] = true;
            source->rounds[question.of]++;
        }
    }
}

static void note_seen(struct partition *partition, uint64_t index)
{
    uint_fast64_t seen = atomic_load_explicit(&partition->seen, memory_order_relaxed);
    while (seen < index && !atomic_compare_exchange_weak(&partition->seen, &seen, index)) {
    }
}

static enum err take_answer(struct source *source, const struct fetch_response *response)
{
    struct views *views = source->views;
    uint64_t index = (uint64_t)response->index;
    struct remote_view *base = source->view != NULL && source->view->index == index ? source->view : NULL;
    count_round(source);
    if (base == NULL) {
        buf_add_bytes(&source->sent, source->fetch.request.earlier);
    }
    struct remote_view *view = view_new(base, index, buf_bytes(&source->sent), response->answer);
    TRY(view != NULL ? OK : ERR_INTERNAL);
    fetches_count_rows(views->worker->node, view->items - (base == NULL ? 0 : MIN(base->items, view->items)));
    note_seen(&views->worker->node->partitions[source->partition], index);
    source->was_reset = source->was_reset || (source->view != NULL && base == NULL);
    source->pinned = response->pinned;
    source->least = index;
    views->had_long_fetch = views->had_long_fetch || response->was_long;
    view_release(source->view);
    source->view = view;
    if (views->options.cached && !views->options.stale && !response->pinned && view->bytes <= CACHE_VIEW_BYTES) {
        source->asking.view = view;
        cache_put(views->worker, &source->asking);
    }
    return OK;
}

static void on_fetched(struct fetch *fetch, const struct fetch_response *response)
{
    struct source *source = container_of(fetch, struct source, fetch);
    struct views *views = source->views;
    const struct partition *partition = &views->worker->node->partitions[fetch->request.partition];
    enum err err = response == NULL ? halt_or_no_quorum(partition) : take_answer(source, response);
    if (response == NULL && fetch_was_too_slow(fetch, clock_boot_ms(views->worker->node->clock))) {
        err = ERR_TIMEOUT;
    }
    source->sent.len = source->missing.len = 0; /* whoever has missed meanwhile runs again, and misses again */
    source->is_probing = false;
    map_close(&source->asked);
    map_init(&source->asked, is_any);
    views->fetching--;
    views->options.arrived(views->options.data, err);
}

/* A part cannot move to a reader thread with a pinned snapshot, and its rows would cost more than the view. */
static bool needs_pin(const struct source *source)
{
    struct bytes list = buf_bytes(&source->sent);
    struct question question;
    bool is_large = source->view->bytes > PIN_BYTES;
    while (is_large && question_next(&list, &question)) {
        is_large = question.type != QUESTION_PART || question.of != 0;
    }
    return source->was_reset || is_large;
}

static void start_fetch(struct source *source)
{
    struct views *views = source->views;
    const struct remote_view *view = source->view;
    struct buf empty = source->sent;
    source->sent = source->missing;
    source->missing = empty;
    source->asking = (struct cached_view){
        .key = source->cache_key,
        .changes = atomic_load_explicit(changes_of(views->worker->node, source->partition), memory_order_relaxed),
        .asked_ms = clock_boot_ms(views->worker->node->clock)};
    source->fetch.done = on_fetched;
    source->fetch.is_long = false; /* until the leader says so */
    source->fetch.request =
        (struct fetch_request){.partition = source->partition,
                               .stale = views->options.stale,
                               .have = view == NULL ? 0 : (int64_t)view->index,
                               .pin = view != NULL && needs_pin(source),
                               .questions = buf_bytes(&source->sent),
                               .earlier = view == NULL || source->pinned ? BYTES_NONE : buf_bytes(&view->asked)};
    views->fetching++;
    fetch_start(views->worker, &source->fetch);
}

void views_fetch(struct views *views)
{
    unsigned partition = 0;
    bool is_batch = views_missed_partitions(views, &partition) > 1;
    if (is_batch) {
        fetch_batch_begin(views->worker);
    }
    for (struct source *source = views->sources; source != NULL; source = source->next) {
        if (source->missing.len > 0 && !fetch_is_under_way(&source->fetch)) {
            start_fetch(source);
        }
    }
    if (is_batch) {
        fetch_batch_end(views->worker);
    }
}

bool views_are_fetching(const struct views *views)
{
    return views->fetching > 0;
}

/* ---- a reader ---- */

struct views *views_new(struct node_worker *worker, const struct views_options *options)
{
    struct views *views = mem_zalloc(sizeof *views + worker->node->partitions_len * sizeof(struct source *));
    views->worker = worker;
    views->options = *options;
    views->fresh_first = UINT16_MAX;
    return views;
}

static void release_forgotten(struct views *views)
{
    for (size_t at = 0; at < views->forgotten.len; at += sizeof(struct remote_view *)) {
        struct remote_view *view = NULL;
        memcpy(&view, views->forgotten.ptr + at, sizeof(struct remote_view *));
        view_release(view);
    }
    views->forgotten.len = 0;
}

void views_free(struct views *views)
{
    if (views == NULL) {
        return;
    }
    while (views->sources != NULL) {
        struct source *source = views->sources;
        views->sources = source->next;
        fetch_cancel(&source->fetch);
        view_release(source->view);
        buf_free(&source->hints);
        buf_free(&source->missing);
        buf_free(&source->sent);
        map_close(&source->asked);
        free(source);
    }
    release_forgotten(views);
    buf_free(&views->forgotten);
    buf_free(&views->query);
    free(views);
}

bool views_are_needed(const struct node *node, unsigned partition)
{
    const struct partition *of = &node->partitions[partition];
    return partition_is_remote(of) || atomic_load_explicit(&of->applied, memory_order_relaxed) <
                                          atomic_load_explicit(&of->seen, memory_order_relaxed);
}

void views_begin(struct views *views)
{
    views->run++;
    views->missed = false;
    release_forgotten(views);
}

void views_set_remote(struct views *views, unsigned partition, bool remote)
{
    struct source *source = views->by_partition[partition];
    if (source == NULL && remote) {
        source = views->by_partition[partition] = mem_zalloc(sizeof *source);
        source->rows.ops = &source_ops;
        source->views = views;
        source->partition = partition;
        source->next = views->sources;
        map_init(&source->asked, is_any);
        views->sources = source;
    }
    if (source != NULL) {
        source->remote = remote;
    }
}

struct rows *views_rows(struct views *views, unsigned partition)
{
    struct source *source = views->by_partition[partition];
    if (source != NULL && source->remote) {
        return &source->rows;
    }
    if (!views_are_needed(views->worker->node, partition)) {
        return NULL;
    }
    views_set_remote(views, partition, true);
    return &views->by_partition[partition]->rows;
}

bool views_missed(const struct views *views)
{
    return views->missed;
}

unsigned views_missed_partitions(const struct views *views, unsigned *out_partition)
{
    unsigned count = 0;
    for (const struct source *source = views->sources; source != NULL; source = source->next) {
        if (source->missing.len > 0) {
            *out_partition = source->partition;
            count++;
        }
    }
    return count;
}

void views_forget(struct views *views, unsigned first, unsigned last, bool fresh)
{
    CHECK(views->fetching == 0);
    if (fresh) {
        views->fresh_first = first < views->fresh_first ? first : views->fresh_first;
        views->fresh_last = last > views->fresh_last ? last : views->fresh_last;
    }
    for (struct source *source = views->sources; source != NULL; source = source->next) {
        if (source->partition >= first && source->partition <= last && source->view != NULL) {
            buf_add(&views->forgotten, &source->view, sizeof(struct remote_view *));
            source->view = NULL;
            source->cache_key = 0;
            source->pinned = source->was_reset = false;
            memset(source->rounds, 0, sizeof source->rounds);
        }
    }
}

void views_set_query(struct views *views, struct buf query, unsigned first, unsigned last)
{
    buf_free(&views->query);
    views->query = query;
    views->query_first = first;
    views->query_last = last;
}

bool views_had_long_fetch(const struct views *views)
{
    return views->had_long_fetch;
}

struct module views_module = {.size = (ID_PARTITION_MAX + 1) * sizeof(atomic_uint_fast64_t),
                              .worker_size = sizeof(struct view_cache),
                              .worker_destroy = cache_free,
                              .worker_tick = cache_tick};
