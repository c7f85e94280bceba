#include "node/exec/reads/watch.h"

#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/base/endian.h"
#include "node/exec/reads/line_backoff.h"
#include "node/partition/commit_notices.h"
#include "node/partition/partition.h"

enum { HASHES = WATCH_SLOTS, WORDS = HASHES / 64 };

/* A mark sums up the touches of one slot: a hash in the low half, a partition above it, and these flags. 0: none. */
enum { MARK_PARTITION_SHIFT = 32 };
#define MARK_SET (1ULL << 61)
#define MARK_ANY_PARTITION (1ULL << 62)
#define MARK_ANY_HASH (1ULL << 63)
#define MARK_ALL (MARK_SET | MARK_ANY_PARTITION | MARK_ANY_HASH)

static uint64_t mark_of(uint32_t hash, unsigned partition)
{
    return MARK_SET | (uint64_t)partition << MARK_PARTITION_SHIFT | hash;
}

static uint64_t mark_merge(uint64_t mark, uint64_t added)
{
    if (mark == 0 || mark == added) {
        return added;
    }
    return (uint32_t)mark == (uint32_t)added ? mark | added | MARK_ANY_PARTITION : MARK_ALL;
}

struct watches {
    struct list hashes[HASHES]; /* lists of struct watch */
    unsigned len;
    atomic_uint here[HASHES]; /* number of watches; the worker writes it, the state writer reads it */
    atomic_uint idle[HASHES]; /* how many of those are idle; other workers read it */
    atomic_uint_fast64_t count;
    bool in_vain[HASHES];
    struct line_backoff backoffs[HASHES];
    /* The state writer writes these, and the worker takes them. */
    atomic_uint_fast64_t touched[WORDS], marks[HASHES];
    atomic_bool any;
    atomic_uint_fast64_t added[WORDS]; /* for watch_take_new_slots */
    uint64_t remote_wakes;
    uint64_t partitions; /* of the touch that is being handled */
};

/* For the state writer only. */
struct watch_marks {
    uint64_t bits[WORDS], marks[HASHES];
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

void watch_notice(struct node *node, unsigned partition, struct bytes ids)
{
    struct watch_marks *marks = watch_marks_of(node);
    CHECK(ids.len % sizeof(struct id) == 0);
    for (size_t at = 0; at < ids.len; at += sizeof(struct id)) {
        uint32_t hash = watch_hash(node, bytes_of(ids.ptr + at, sizeof(struct id))), slot = hash % HASHES;
        uint64_t earlier = (marks->bits[slot / 64] >> slot % 64 & 1) != 0 ? marks->marks[slot] : 0;
        marks->marks[slot] = mark_merge(earlier, mark_of(hash, partition));
        marks->bits[slot / 64] |= 1ULL << slot % 64;
        marks->any = true;
    }
}

/* Returns false if the worker has no watch in the slot. */
static bool give_mark(struct watches *watches, unsigned slot, uint64_t mark)
{
    if (atomic_load_explicit(&watches->here[slot], memory_order_relaxed) == 0) {
        return false;
    }
    uint_fast64_t earlier = 0;
    while (!atomic_compare_exchange_weak(&watches->marks[slot], &earlier, mark_merge(earlier, mark))) {
    }
    atomic_fetch_or(&watches->touched[slot / 64], 1ULL << slot % 64);
    return true;
}

static void notify(struct node_worker *worker)
{
    if (!atomic_exchange(&worker->watches->any, true)) {
        worker_wake(&worker->worker);
    }
}

static void tell(struct node_worker *worker, const struct watch_marks *marks)
{
    bool told = false;
    for (unsigned w = 0; w < WORDS; w++) {
        for (uint64_t bits = marks->bits[w]; bits != 0; bits &= bits - 1) {
            unsigned slot = w * 64 + (unsigned)__builtin_ctzll(bits);
            told |= give_mark(worker->watches, slot, marks->marks[slot]);
        }
    }
    if (told) {
        notify(worker);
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
            tell(&node->workers[w], marks);
        }
    }
    memset(marks->bits, 0, sizeof marks->bits);
    marks->any = false;
}

static void tell_workers(struct node *node, unsigned slot, uint64_t mark)
{
    for (unsigned w = 0; w < node->workers_len; w++) {
        if (give_mark(node->workers[w].watches, slot, mark)) {
            notify(&node->workers[w]);
        }
    }
}

void watch_touch(struct node *node, struct id id)
{
    uint32_t hash = watch_hash(node, id_bytes(&id));
    atomic_thread_fence(memory_order_seq_cst);
    tell_workers(node, hash % HASHES, mark_of(hash, 0) | MARK_ANY_PARTITION);
}

void watch_wake_all(struct node *node)
{
    atomic_thread_fence(memory_order_seq_cst);
    for (unsigned slot = 0; slot < HASHES; slot++) {
        tell_workers(node, slot, MARK_ALL);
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
    if (partitions_any_remote(worker->node) && !atomic_exchange(&worker->node->has_new_watches, true)) {
        worker_wake(&worker->node->workers[0].worker); /* it subscribes */
    }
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

void watch_set_idle(struct node_worker *worker, const struct watch *watch, bool is_idle)
{
    atomic_uint *idle = &worker->watches->idle[watch->hash % HASHES];
    const unsigned count = atomic_load_explicit(idle, memory_order_relaxed);
    atomic_store_explicit(idle, is_idle ? count + 1 : count - 1, memory_order_relaxed);
}

struct line_backoff *watch_line_backoff(struct node_worker *worker, uint32_t hash)
{
    struct line_backoff *backoff = &worker->watches->backoffs[hash % HASHES];
    if (backoff->owner != hash) {
        *backoff = (struct line_backoff){.owner = hash};
    }
    return backoff;
}

void watch_report_wake(struct node_worker *worker, struct id id, bool got)
{
    worker->watches->in_vain[hash_of(worker->node, id_bytes(&id))] = !got;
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
        if (other != worker && atomic_load_explicit(&other->watches->here[hash], memory_order_relaxed) >
                                   atomic_load_explicit(&other->watches->idle[hash], memory_order_relaxed)) {
            return other;
        }
    }
    return NULL;
}

uint64_t watch_touched_partitions(const struct node_worker *worker)
{
    return worker->watches->partitions;
}

static void wake_slot(struct watches *watches, unsigned slot, uint64_t mark)
{
    watches->partitions =
        (mark & MARK_ANY_PARTITION) != 0 ? UINT64_MAX : stream_partition_bit((uint16_t)(mark >> MARK_PARTITION_SHIFT));
    list_each(link, &watches->hashes[slot])
    {
        struct watch *watch = container_of(link, struct watch, link);
        if ((mark & MARK_ANY_HASH) != 0 || watch->hash == (uint32_t)mark) {
            watch->woken(watch);
        }
    }
}

void watches_turn_end(struct node_worker *worker)
{
    struct watches *watches = worker->watches;
    if (!atomic_load_explicit(&watches->any, memory_order_relaxed) || !atomic_exchange(&watches->any, false)) {
        return;
    }
    for (size_t w = 0; w < WORDS; w++) {
        uint64_t bits = atomic_exchange_explicit(&watches->touched[w], 0, memory_order_acquire);
        for (; bits != 0; bits &= bits - 1) {
            unsigned slot = (unsigned)w * 64 + (unsigned)__builtin_ctzll(bits);
            uint64_t mark = atomic_exchange(&watches->marks[slot], 0);
            if (mark != 0) { /* else the turn before has taken it */
                wake_slot(watches, slot, mark);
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
    size_t len, partitions_len;
    uint8_t hashes[]; /* then the partitions */
};

static void wake_remote(struct watches *watches, struct bytes hashes, struct bytes partitions,
                        const struct watch_slots *slots)
{
    watches->remote_wakes++;
    for (size_t i = 0; i < hashes.len / sizeof(uint32_t); i++) {
        uint32_t hash = (uint32_t)get_le(hashes.ptr + i * sizeof hash, sizeof hash);
        wake_slot(watches, hash % HASHES,
                  i < partitions.len ? mark_of(hash, partitions.ptr[i]) : mark_of(hash, 0) | MARK_ANY_PARTITION);
    }
    for (size_t word = 0; word < WORDS; word++) {
        for (uint64_t bits = get_le(slots->bits + word * 8, 8); bits != 0; bits &= bits - 1) {
            wake_slot(watches, (unsigned)word * 64 + (unsigned)__builtin_ctzll(bits), MARK_ALL);
        }
    }
}

static void run_remote_wake(struct worker *base, struct worker_message *message)
{
    struct remote_wake *wake = container_of(message, struct remote_wake, message);
    wake_remote(node_worker_of(base)->watches, bytes_of(wake->hashes, wake->len),
                bytes_of(wake->hashes + wake->len, wake->partitions_len), &wake->slots);
    free(wake);
}

void watch_wake_remote(struct node_worker *worker, struct bytes hashes, struct bytes partitions,
                       const struct watch_slots *slots)
{
    struct watch_slots all;
    if (slots == NULL) {
        memset(all.bits, 0xff, sizeof all.bits);
        slots = &all;
    }
    wake_remote(worker->watches, hashes, partitions, slots);
    for (unsigned w = 0; w < worker->node->workers_len; w++) {
        struct node_worker *other = &worker->node->workers[w];
        if (other != worker && atomic_load(&other->watches->count) > 0) {
            struct remote_wake *wake = mem_alloc(sizeof *wake + hashes.len + partitions.len);
            *wake = (struct remote_wake){{.run = run_remote_wake}, *slots, hashes.len, partitions.len};
            if (hashes.len > 0) {
                memcpy(wake->hashes, hashes.ptr, hashes.len);
            }
            if (partitions.len > 0) {
                memcpy(wake->hashes + hashes.len, partitions.ptr, partitions.len);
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
