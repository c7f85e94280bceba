#include "node/exec/reads/watch.h"

#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/base/endian.h"
#include "node/partition/commit_notices.h"

enum { HASHES = WATCH_SLOTS, WORDS = HASHES / 64 };

struct watches {
    struct list hashes[HASHES]; /* lists of struct watch */
    unsigned len;
    atomic_uint here[HASHES]; /* number of watches; the worker writes it, the state writer reads it */
    atomic_uint_fast64_t count;
    bool backoff[HASHES], in_vain[HASHES];
    int64_t got_ms[HASHES];
    /* The state writer writes these, and the worker takes them. */
    atomic_uint_fast64_t touched[WORDS];
    atomic_bool any;
    atomic_uint_fast64_t added[WORDS]; /* for watch_take_new_slots */
    uint64_t remote_wakes;
};

/* For the state writer only. */
struct watch_marks {
    uint64_t bits[WORDS];
    bool any;
};

static struct watch_marks *watch_marks_of(const struct node *node)
{
    return module_state(node, &watch_module);
}

uint32_t watch_hash(const struct node *node, struct bytes id)
{
    return (uint32_t)XXH3_64bits_withSeed(id.ptr, id.len, get_le(node->cluster_id.b + 8, 8));
}

static unsigned hash_of(const struct node *node, struct bytes id)
{
    return watch_hash(node, id) % HASHES;
}

/* ---- commits ---- */

void watch_notice(struct node *node, struct bytes ids)
{
    struct watch_marks *marks = watch_marks_of(node);
    CHECK(ids.len % sizeof(struct id) == 0);
    for (size_t at = 0; at < ids.len; at += sizeof(struct id)) {
        unsigned hash = hash_of(node, bytes_of(ids.ptr + at, sizeof(struct id)));
        marks->bits[hash / 64] |= 1ULL << hash % 64;
        marks->any = true;
    }
}

/* The marks whose hashes this worker watches. */
static uint64_t wanted(const struct watches *watches, size_t word, uint64_t marks)
{
    uint64_t out = 0;
    for (uint64_t left = marks; left != 0; left &= left - 1) {
        unsigned bit = (unsigned)__builtin_ctzll(left);
        if (atomic_load_explicit(&watches->here[word * 64 + bit], memory_order_relaxed) > 0) {
            out |= 1ULL << bit;
        }
    }
    return out;
}

static void tell(struct node_worker *worker, const uint64_t marks[WORDS])
{
    struct watches *watches = worker->watches;
    bool told = false;
    for (size_t w = 0; w < WORDS; w++) {
        uint64_t bits = marks[w] == 0 ? 0 : wanted(watches, w, marks[w]);
        if (bits != 0) {
            atomic_fetch_or_explicit(&watches->touched[w], bits, memory_order_relaxed);
            told = true;
        }
    }
    if (told && !atomic_exchange(&watches->any, true)) {
        worker_wake(&worker->worker);
    }
}

void watch_shown(struct node *node)
{
    struct watch_marks *marks = watch_marks_of(node);
    if (LIKELY(!marks->any)) {
        return;
    }
    atomic_thread_fence(memory_order_seq_cst); /* watch_add does these steps in the other order */
    for (unsigned w = 0; w < node->workers_len; w++) {
        if (atomic_load_explicit(&node->workers[w].watches->count, memory_order_relaxed) > 0) {
            tell(&node->workers[w], marks->bits);
        }
    }
    *marks = (struct watch_marks){0};
}

void watch_touch(struct node *node, struct id id)
{
    uint64_t marks[WORDS] = {0};
    unsigned hash = hash_of(node, id_bytes(&id));
    marks[hash / 64] = 1ULL << hash % 64;
    atomic_thread_fence(memory_order_seq_cst);
    for (unsigned w = 0; w < node->workers_len; w++) {
        tell(&node->workers[w], marks);
    }
}

void watch_wake_all(struct node *node)
{
    uint64_t all[WORDS];
    memset(all, 0xff, sizeof all);
    atomic_thread_fence(memory_order_seq_cst);
    for (unsigned w = 0; w < node->workers_len; w++) {
        tell(&node->workers[w], all);
    }
}

/* ---- for a worker ---- */

static void set_count(struct watches *watches, unsigned hash, int by)
{
    watches->len += (unsigned)by;
    atomic_store_explicit(&watches->count, watches->len, memory_order_relaxed);
    unsigned here = atomic_load_explicit(&watches->here[hash], memory_order_relaxed);
    atomic_store_explicit(&watches->here[hash], here + (unsigned)by, memory_order_relaxed);
}

void watch_add(struct node_worker *worker, struct watch *watch, struct id id)
{
    struct watches *watches = worker->watches;
    watch->hash = watch_hash(worker->node, id_bytes(&id));
    unsigned slot = watch->hash % HASHES;
    list_add_tail(&watches->hashes[slot], &watch->link);
    set_count(watches, slot, 1);
    atomic_fetch_or_explicit(&watches->added[slot / 64], 1ULL << slot % 64, memory_order_relaxed);
    /* Later commits wake the watch. Earlier ones are seen by the caller, who looks at the state after this. */
    atomic_thread_fence(memory_order_seq_cst);
    commit_notices_want(worker);
}

/* Tells the other nodes that this worker watches something, as long as it does. */
static void watches_tick(struct node_worker *worker)
{
    if (worker->watches->len > 0) {
        commit_notices_want(worker);
    }
}

void watch_remove(struct node_worker *worker, struct watch *watch)
{
    list_remove(&watch->link);
    set_count(worker->watches, watch->hash % HASHES, -1);
}

/* If several procedures ask within this time, the first one may get the thing. */
enum { TOGETHER_MS = 20 };

void watch_report_wake(struct node_worker *worker, struct id id, bool got)
{
    struct watches *watches = worker->watches;
    unsigned hash = hash_of(worker->node, id_bytes(&id));
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    watches->in_vain[hash] = !got;
    if (got) {
        watches->backoff[hash] = false;
        watches->got_ms[hash] = now_ms;
    } else if (now_ms > watches->got_ms[hash] + TOGETHER_MS) {
        watches->backoff[hash] = true;
    }
}

bool watch_backs_off(const struct node_worker *worker, const struct watch *watch)
{
    return worker->watches->backoff[watch->hash % HASHES];
}

bool watch_asked_in_vain(const struct node_worker *worker, struct id id)
{
    return worker->watches->in_vain[hash_of(worker->node, id_bytes(&id))];
}

struct list *watches_of(struct node_worker *worker, struct id id)
{
    return &worker->watches->hashes[hash_of(worker->node, id_bytes(&id))];
}

struct node_worker *watch_other_worker(struct node_worker *worker, struct id id)
{
    struct node *node = worker->node;
    unsigned hash = hash_of(worker->node, id_bytes(&id)),
             first = (unsigned)(random_u64(&worker->worker.random) % node->workers_len);
    for (unsigned n = 0; n < node->workers_len; n++) {
        struct node_worker *other = &node->workers[(first + n) % node->workers_len];
        if (other != worker && atomic_load_explicit(&other->watches->here[hash], memory_order_relaxed) > 0) {
            return other;
        }
    }
    return NULL;
}

void watches_turn_end(struct node_worker *worker)
{
    struct watches *watches = worker->watches;
    if (!atomic_load_explicit(&watches->any, memory_order_relaxed) || !atomic_exchange(&watches->any, false)) {
        return;
    }
    for (size_t w = 0; w < WORDS; w++) {
        uint64_t bits = atomic_exchange_explicit(&watches->touched[w], 0, memory_order_relaxed);
        for (; bits != 0; bits &= bits - 1) {
            list_each(link, &watches->hashes[w * 64 + (unsigned)__builtin_ctzll(bits)])
            {
                struct watch *watch = container_of(link, struct watch, link);
                watch->woken(watch);
            }
        }
    }
}

/* ---- partitions that other nodes hold ---- */

void watch_list_slots(struct node *node, struct watch_slots *out)
{
    for (unsigned w = 0; w < node->workers_len; w++) {
        for (unsigned slot = 0; slot < HASHES; slot++) {
            bool used = atomic_load_explicit(&node->workers[w].watches->here[slot], memory_order_relaxed) > 0;
            out->bits[slot / 8] |= (uint8_t)(used << slot % 8);
        }
    }
}

void watch_take_new_slots(struct node *node, struct watch_slots *out)
{
    for (unsigned w = 0; w < node->workers_len; w++) {
        for (size_t word = 0; word < WORDS; word++) {
            atomic_uint_fast64_t *added = &node->workers[w].watches->added[word];
            if (atomic_load_explicit(added, memory_order_relaxed) != 0) {
                put_le(out->bits + word * 8, 8, get_le(out->bits + word * 8, 8) | atomic_exchange(added, 0));
            }
        }
    }
}

struct remote_wake {
    struct worker_message message;
    struct watch_slots slots;
    size_t len;
    uint8_t hashes[];
};

static void wake_slot(struct watches *watches, unsigned slot, const uint32_t *hash)
{
    list_each(link, &watches->hashes[slot])
    {
        struct watch *watch = container_of(link, struct watch, link);
        if (hash == NULL || watch->hash == *hash) {
            watch->woken(watch);
        }
    }
}

static void wake_remote(struct watches *watches, struct bytes hashes, const struct watch_slots *slots)
{
    watches->remote_wakes++;
    for (size_t at = 0; at + sizeof(uint32_t) <= hashes.len; at += sizeof(uint32_t)) {
        uint32_t hash = (uint32_t)get_le(hashes.ptr + at, sizeof hash);
        wake_slot(watches, hash % HASHES, &hash);
    }
    for (size_t word = 0; word < WORDS; word++) {
        for (uint64_t bits = get_le(slots->bits + word * 8, 8); bits != 0; bits &= bits - 1) {
            wake_slot(watches, (unsigned)word * 64 + (unsigned)__builtin_ctzll(bits), NULL);
        }
    }
}

static void run_remote_wake(struct worker *base, struct worker_message *message)
{
    struct remote_wake *wake = container_of(message, struct remote_wake, message);
    wake_remote(node_worker_of(base)->watches, bytes_of(wake->hashes, wake->len), &wake->slots);
    free(wake);
}

void watch_wake_remote(struct node_worker *worker, struct bytes hashes, const struct watch_slots *slots)
{
    struct watch_slots all;
    if (slots == NULL) {
        memset(all.bits, 0xff, sizeof all.bits);
        slots = &all;
    }
    wake_remote(worker->watches, hashes, slots);
    for (unsigned w = 0; w < worker->node->workers_len; w++) {
        struct node_worker *other = &worker->node->workers[w];
        if (other != worker && atomic_load(&other->watches->count) > 0) {
            struct remote_wake *wake = mem_alloc(sizeof *wake + hashes.len);
            *wake = (struct remote_wake){{.run = run_remote_wake}, *slots, hashes.len};
            if (hashes.len > 0) {
                memcpy(wake->hashes, hashes.ptr, hashes.len);
            }
            worker_post(&other->worker, &wake->message);
        }
    }
}

uint64_t watch_remote_wakes(const struct node_worker *worker)
{
    return worker->watches->remote_wakes;
}

struct watches *watches_new(void)
{
    struct watches *watches = mem_zalloc(sizeof *watches);
    for (size_t h = 0; h < HASHES; h++) {
        list_init(&watches->hashes[h]);
    }
    return watches;
}

void watches_free(struct watches *watches)
{
    if (watches != NULL) {
        CHECK(watches->len == 0);
        free(watches);
    }
}

struct module watch_module = {.size = sizeof(struct watch_marks),
                              .fast_tick = watches_tick,
                              .turn_end = {[TURN_BEFORE_COMMANDS] = watches_turn_end}};
