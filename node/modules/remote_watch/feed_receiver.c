/* Keeps each worker's tails of remote partitions, and the versions of this node's subscription. */
#include "node/modules/remote_watch/feed_receiver.h"

#include <stdlib.h>

#include "actors/messages/log_feed.h"
#include "node/base/map.h"
#include "node/modules/remote_watch/followed.h"
#include "node/modules/remote_watch/subscription.h"
#include "node/time/stamp.h"

enum { FOLLOWED_REPEAT_MS = 5000 /* for a new leader, and one that has missed it */ };

struct feed_receiver {
    atomic_bool is_wanted;
    atomic_uint_fast64_t since[WATCH_SLOTS]; /* 0: the slot is not subscribed */
    struct followed followed;
    /* The first worker's. Versions begin at random, because a leader may still have that of this node's last run. */
    uint64_t first_version, version;
    struct watch_slots slots;
    int64_t aged_ms, followed_sent_ms;
    uint64_t followed_sent; /* its hash */
};

struct worker_feeds {
    struct log_tails *tails;
    atomic_bool is_wanted; /* it is never reset: a tail that missed a segment could not know */
};

struct passed_segment {
    struct worker_message message;
    uint64_t version;
    size_t len;
    uint8_t packed[];
};

static struct feed_receiver *receiver_of(const struct node *node)
{
    return module_state(node, &feed_receiver_module);
}

static struct worker_feeds *feeds_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &feed_receiver_module);
}

/* ---- for streams ---- */

static uint64_t subscribed_since(void *data, struct id channel)
{
    struct node_worker *worker = data;
    struct feed_receiver *receiver = receiver_of(worker->node);
    if (!atomic_load(&feeds_of(worker)->is_wanted)) {
        atomic_store(&feeds_of(worker)->is_wanted, true);
        atomic_store(&receiver->is_wanted, true);
        worker_wake(&worker->node->workers[0].worker);
    }
    const uint32_t hash = watch_hash(worker->node, id_bytes(&channel));
    followed_add(&receiver->followed, hash);
    return atomic_load(&receiver->since[hash % WATCH_SLOTS]);
}

uint64_t feed_arrivals(const struct node_worker *worker)
{
    return log_tails_arrivals(feeds_of(worker)->tails);
}

struct feed_reader feed_reader_open(struct node_worker *worker)
{
    return (struct feed_reader){.tails = feeds_of(worker)->tails,
                                .now_ms = worker->worker.now_ms,
                                .subscribed_since = subscribed_since,
                                .data = worker};
}

/* ---- the subscription ---- */

bool feeds_are_newly_wanted(const struct node *node)
{
    return receiver_of(node)->version == 0 && atomic_load(&receiver_of(node)->is_wanted);
}

int64_t feeds_subscribe(struct node_worker *worker, const struct watch_slots *slots)
{
    struct feed_receiver *receiver = receiver_of(worker->node);
    if (feeds_are_newly_wanted(worker->node)) {
        receiver->first_version = receiver->version = (random_u64(&worker->worker.random) >> 2) + 1;
    }
    if (receiver->version != 0 && memcmp(&receiver->slots, slots, sizeof *slots) != 0) {
        receiver->version++;
        for (unsigned slot = 0; slot < WATCH_SLOTS; slot++) {
            if (set_has(slots->bits, slot) != set_has(receiver->slots.bits, slot)) {
                atomic_store(&receiver->since[slot], set_has(slots->bits, slot) ? receiver->version : 0);
            }
        }
        receiver->slots = *slots;
    }
    return (int64_t)receiver->version;
}

void feeds_renew_followed(struct node_worker *worker, struct buf *out)
{
    struct feed_receiver *receiver = receiver_of(worker->node);
    const int64_t now_ms = worker->worker.now_ms;
    if (receiver->version == 0) {
        return;
    }
    if (now_ms - receiver->aged_ms >= TAIL_IDLE_MS) {
        receiver->aged_ms = now_ms;
        followed_age(&receiver->followed);
    }
    followed_pack(&receiver->followed, out);
    const uint64_t hash = map_hash(buf_bytes(out));
    if (hash == receiver->followed_sent && now_ms - receiver->followed_sent_ms < FOLLOWED_REPEAT_MS) {
        out->len = 0;
        return;
    }
    receiver->followed_sent = hash;
    receiver->followed_sent_ms = now_ms;
}

/* ---- segments ---- */

static void take_segment(struct node_worker *worker, struct bytes packed, uint64_t version)
{
    struct feed_segment segment = {0};
    CHECK(field_unpack(feed_segment_fields, packed, &segment) == OK);
    segment.age_ms = llabs(stamp_now(worker->node).now_ms - segment.read_ms); /* also large if clocks disagree */
    feed_take_segment(feeds_of(worker)->tails, &segment, version, worker->worker.now_ms);
}

static void run_passed(struct worker *base, struct worker_message *message)
{
    struct passed_segment *passed = container_of(message, struct passed_segment, message);
    take_segment(node_worker_of(base), bytes_of(passed->packed, passed->len), passed->version);
    free(passed);
}

void feeds_take(struct node_worker *worker, struct bytes segment, int64_t version)
{
    const struct feed_receiver *receiver = receiver_of(worker->node);
    const bool is_own = (uint64_t)version >= receiver->first_version && (uint64_t)version <= receiver->version;
    const uint64_t known = is_own ? (uint64_t)version : 0; /* which covers no slot */
    take_segment(worker, segment, known);
    for (unsigned w = 1; w < worker->node->workers_len; w++) {
        struct node_worker *other = &worker->node->workers[w];
        if (atomic_load(&feeds_of(other)->is_wanted)) {
            struct passed_segment *passed = mem_alloc(sizeof *passed + segment.len);
            *passed = (struct passed_segment){{.run = run_passed}, known, segment.len};
            memcpy(passed->packed, segment.ptr, segment.len);
            worker_post(&other->worker, &passed->message);
        }
    }
}

void feeds_break(struct node_worker *worker, unsigned partition)
{
    struct buf list = {0};
    struct bytes rest, segment;
    feed_add_segment(&list, (struct feed_segment){.partition = partition, .restarts = true});
    rest = buf_bytes(&list);
    CHECK(field_objects_next(&rest, &segment));
    feeds_take(worker, segment, 0);
    buf_free(&list);
}

/* ---- the module ---- */

static void *feeds_new(struct node_worker *worker)
{
    struct worker_feeds *feeds = mem_zalloc(sizeof *feeds);
    (void)worker;
    feeds->tails = log_tails_new();
    return feeds;
}

static void feeds_free(void *state)
{
    log_tails_free(((struct worker_feeds *)state)->tails);
    free(state);
}

static void feeds_tick(struct node_worker *worker)
{
    log_tails_expire(feeds_of(worker)->tails, worker->worker.now_ms);
}

struct module feed_receiver_module = {.size = sizeof(struct feed_receiver),
                                      .worker_create = feeds_new,
                                      .worker_destroy = feeds_free,
                                      .worker_tick = feeds_tick};
