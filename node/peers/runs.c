#include "node/peers/runs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "actors/system/system.h"
#include "node/base/crc32c.h"
#include "node/base/walk.h"
#include "node/core/identity.h"

#define COPY_WORDS "another process has run as that node since: a copied data directory, or one set back"
#define TWICE_WORDS "another process runs as that node just now"

enum { BELIEVE_MS = 3000, ASK_MS = 300, HOLDS_MS = 10000, FILE_MAX = 4096 };

struct record {
    uint64_t replica;
    uint64_t run, number; /* as the system partition has them; 0: none */
    uint64_t holds;       /* also from there: entries of that partition that the node has */
    uint64_t claimed;     /* the run that came first and is not there yet; 0: none */
    int64_t claimed_ms;   /* the time of the last news about `claimed` */
    uint64_t forgot;      /* the run that lacks entries that the node had acknowledged; 0: none */
};

struct runs {
    pthread_mutex_t lock;
    struct record list[LIMIT_PEERS];
    size_t len;
    atomic_uint changes;
    atomic_bool copy;
    struct link_hello own; /* does not change after runs_begin */
    int64_t asked_ms;      /* this and the rest are for the system partition's worker */
    int64_t held_ms;       /* the last time at which `held` was read */
    uint64_t held;         /* entries that were applied then; by the next time they are on the disk */
};

struct runs *runs_new(void)
{
    struct runs *runs = mem_zalloc(sizeof *runs);
    CHECK(pthread_mutex_init(&runs->lock, NULL) == 0);
    return runs;
}

void runs_free(struct runs *runs)
{
    if (runs != NULL) {
        (void)pthread_mutex_destroy(&runs->lock);
        free(runs);
    }
}

/* ---- other nodes ---- */

/* The caller holds the lock. If there is no room, the record with the oldest news is dropped. */
static struct record *record_of(struct runs *runs, uint64_t replica)
{
    struct record *oldest = &runs->list[0];
    for (size_t i = 0; i < runs->len; i++) {
        if (runs->list[i].replica == replica) {
            return &runs->list[i];
        }
        oldest = runs->list[i].claimed_ms < oldest->claimed_ms ? &runs->list[i] : oldest;
    }
    struct record *record = runs->len < LIMIT_PEERS ? &runs->list[runs->len++] : oldest;
    *record = (struct record){.replica = replica};
    return record;
}

static bool names(const struct link_hello *hello, uint64_t run)
{
    bool named = hello->run == run;
    for (unsigned i = 0; i < hello->runs_before_len; i++) {
        named = named || hello->runs_before[i] == run;
    }
    return named;
}

void runs_learn(struct runs *runs, uint64_t replica, uint64_t run, uint64_t number, uint64_t holds)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica);
    record->holds = holds;
    if (record->run != run) {
        record->run = run;
        record->number = number;
        record->claimed = record->claimed == run ? 0 : record->claimed;
        atomic_fetch_add(&runs->changes, 1);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

/* The peer's run may follow one that this node has not heard of. Then this node accepts it, and the log decides
 * soon. */
static bool is_successor(const struct record *record, const struct link_hello *peer)
{
    return record->run == 0 ||
           (peer->begins_at >= record->holds && (names(peer, record->run) || peer->run_number > record->number + 1));
}

enum err runs_meet(struct runs *runs, const struct link_hello *peer, int64_t now_ms, char *why)
{
    const char *words = NULL;
    if (peer->run_number == 0) {
        return OK; /* it only asks a question, and belongs to no group */
    }
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica_of(peer->node));
    bool claimed = record->claimed != 0 && now_ms - record->claimed_ms < BELIEVE_MS;
    if (record->forgot == peer->run || (record->run != peer->run && !is_successor(record, peer))) {
        words = COPY_WORDS;
    } else if (record->run != peer->run && claimed && !names(peer, record->claimed)) {
        words = TWICE_WORDS;
    } else {
        record->claimed = record->run == peer->run ? 0 : peer->run;
        record->claimed_ms = now_ms;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    if (words != NULL) {
        (void)snprintf(why, LINK_REASON_BYTES, "%s", words);
    }
    return words == NULL ? OK : ERR_FORBIDDEN;
}

void runs_forgot(struct runs *runs, uint64_t replica)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica);
    uint64_t run = record->claimed != 0 ? record->claimed : record->run;
    if (record->forgot != run) {
        record->forgot = run;
        atomic_fetch_add(&runs->changes, 1);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

void runs_hear(struct runs *runs, uint64_t replica, uint64_t run, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica);
    bool claimed = record->claimed != 0 && now_ms - record->claimed_ms < BELIEVE_MS;
    if (run != record->run && (!claimed || run <= record->claimed)) {
        if (run != record->claimed) {
            atomic_fetch_add(&runs->changes, 1);
        }
        record->claimed = run;
        record->claimed_ms = now_ms;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

unsigned runs_changes(const struct runs *runs)
{
    return atomic_load_explicit(&runs->changes, memory_order_relaxed);
}

/* ---- the file ---- */

/* Lines of 16 digits, the newest run first, and a checksum. */
static void pack(struct buf *text, const struct link_hello *own)
{
    buf_printf(text, "%016llx\n", (unsigned long long)own->run);
    for (unsigned i = 0; i < own->runs_before_len; i++) {
        buf_printf(text, "%016llx\n", (unsigned long long)own->runs_before[i]);
    }
    buf_printf(text, "crc32c %08x\n", crc32c(0, text->ptr, text->len));
}

static enum err parse(const char *text, struct link_hello *own)
{
    enum { LINE = 17 };
    unsigned long long run;
    unsigned crc;
    const char *at = text;
    for (; sscanf(at, "%16llx\n", &run) == 1 && strnlen(at, LINE) == LINE && at[LINE - 1] == '\n'; at += LINE) {
        if (own->runs_before_len == LINK_RUNS) {
            return ERR_CORRUPT;
        }
        own->runs_before[own->runs_before_len++] = run;
    }
    return sscanf(at, "crc32c %8x\n", &crc) == 1 && crc == crc32c(0, text, (size_t)(at - text)) ? OK : ERR_CORRUPT;
}

/* A hello always names the run that the system partition knows, however often the node has started in vain since. */
static void follow(struct link_hello *own, uint64_t known)
{
    if (own->runs_before_len == LINK_RUNS) {
        own->runs_before_len--;
    }
    if (known != 0 && !names(own, known)) {
        own->runs_before_len -= own->runs_before_len == LINK_RUNS - 1;
        own->runs_before[own->runs_before_len++] = known;
    }
}

/* ---- this node ---- */

/* Reads the rows of TABLE_RUNS; each member has one. */
static enum err learn_all(struct runs *runs, struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_RUNS, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        uint64_t replica;
        struct run_row row = {0};
        if (key.len != sizeof replica || field_unpack(run_row_fields, value, &row) != OK) {
            return ERR_CORRUPT;
        }
        memcpy(&replica, key.ptr, sizeof replica);
        runs_learn(runs, replica, (uint64_t)row.run, (uint64_t)row.number, (uint64_t)row.holds);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err learn_from_state(struct node *node)
{
    struct state_reader *reader;
    TRY(state_reader_new(node->state, &reader));
    enum err err = state_reader_renew(reader);
    if (err == OK) {
        err = learn_all(node->runs, state_reader_rows(reader, 0));
    }
    state_reader_free(reader);
    return err;
}

enum err runs_begin(struct node *node, struct link_hello *hello)
{
    struct runs *runs = node->runs;
    char path[PATH_MAX];
    struct buf text = {0};
    TRY(learn_from_state(node));
    (void)snprintf(path, sizeof path, "%s/run", node->config.data);
    enum err err = disk_load(disk_posix(), path, FILE_MAX, &text);
    if (err == OK) {
        buf_add_char(&text, 0);
        err = parse((const char *)text.ptr, hello);
    }
    buf_free(&text);
    if (err == ERR_CORRUPT || err == ERR_TOO_LARGE) { /* the state has the run that matters */
        log_text(node->log, LOG_WARN, "recreating a corrupt file", "%s", path);
        hello->runs_before_len = 0;
    } else if (err != OK && err != ERR_NOT_FOUND) {
        return err;
    }
    const struct record *own = record_of(runs, node->replica); /* no other thread runs yet */
    follow(hello, own->run);
    hello->run_number = own->number + 1;
    hello->begins_at = node->began_with;
    pack(&text, hello);
    err = disk_replace(disk_posix(), node->config.data, "run", buf_bytes(&text));
    buf_free(&text);
    runs->own = *hello;
    return err;
}

static void set_copy(struct node *node)
{
    if (!atomic_exchange(&node->runs->copy, true)) {
        log_text(node->log, LOG_ERROR, "rejecting requests: the data directory is a copy, or was rolled back",
                 "another process has run with this node's identity; stop one of them, and start it with an empty "
                 "directory");
    }
}

void runs_refused(struct node *node, const char *reason)
{
    static const char words[] = LINK_REFUSED COPY_WORDS; /* without LINK_REFUSED the words are our own, about a peer */
    if (strncmp(reason, words, sizeof words - 1) == 0) {
        set_copy(node);
    }
}

bool runs_is_copy(const struct runs *runs)
{
    return atomic_load_explicit(&runs->copy, memory_order_relaxed);
}

static void fill(const struct node *node, uint64_t holds, struct run_in *out)
{
    const struct runs *runs = node->runs;
    *out = (struct run_in){0};
    FIELD_SET(run_fields, out, struct run_in, replica, bytes_of(&node->replica, sizeof node->replica));
    FIELD_SET(run_fields, out, struct run_in, run, (int64_t)runs->own.run);
    FIELD_SET(run_fields, out, struct run_in, before,
              bytes_of(runs->own.runs_before, runs->own.runs_before_len * sizeof *runs->own.runs_before));
    FIELD_SET(run_fields, out, struct run_in, holds, (int64_t)holds);
}

/* Fills in, every HOLDS_MS, the entries that this node has. Only other members need to know them. */
static bool tell_holds(const struct node *node, const struct runs_view *view, int64_t now_ms, struct run_in *out)
{
    struct runs *runs = node->runs;
    if (now_ms - runs->held_ms < HOLDS_MS) {
        return false;
    }
    bool tells = runs->held != 0 && view->has_others;
    fill(node, runs->held, out);
    runs->held_ms = now_ms;
    runs->held = view->applied;
    return tells;
}

bool runs_tend(struct node *node, struct rows *rows, const struct runs_view *view, struct run_in *out)
{
    struct runs *runs = node->runs;
    int64_t now_ms = clock_boot_ms(node->clock);
    (void)learn_all(runs, rows);
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record own = *record_of(runs, node->replica);
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    if (runs_is_copy(runs)) {
        return false;
    }
    if (own.run == runs->own.run) {
        return tell_holds(node, view, now_ms, out);
    }
    if (!is_successor(&own, &runs->own)) {
        set_copy(node);
        return false;
    }
    if (!view->is_member || !view->has_leader || now_ms - runs->asked_ms < ASK_MS) {
        return false;
    }
    runs->asked_ms = now_ms;
    fill(node, runs->own.begins_at, out);
    return true;
}
