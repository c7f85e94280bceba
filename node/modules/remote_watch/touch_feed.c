/* The leader's side of remote watches: who has subscribed to what, and sending the touched ids. */
#include <stdlib.h>

#include "node/base/endian.h"
#include "node/core/identity.h"
#include "node/exec/reads/watch.h"
#include "node/modules/remote_watch/feed_sender.h"
#include "node/modules/remote_watch/remote_watch.h"
#include "node/partition/partition.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"

struct touch {
    struct id id;
    uint32_t partition, hash; /* the worker computes the hash */
};

struct touch_feed {
    atomic_bool is_wanted;
    struct buf touches; /* the state writer's: struct touch, not shown yet */
    /* The first worker's. */
    struct subscriber subscribers[LIMIT_PEERS];
    struct feed_position positions[ID_PARTITION_MAX + 1];
};

struct shown_touches {
    struct worker_message message;
    struct buf touches;
};

static struct touch_feed *feed_of(const struct node *node)
{
    return module_state(node, &touch_feed_module);
}

/* A message that cannot be sent leaves a gap in the numbers, by which the subscriber notices. */
static void send_touched(struct node_worker *worker, struct subscriber *to, struct bytes hashes,
                         struct bytes partitions, struct bytes slots)
{
    struct buf body = {0};
    body_pack(&body, touched_body_fields,
              &(struct touched_body){.number = ++to->number,
                                     .hashes = hashes,
                                     .slots = slots,
                                     .partitions = partitions,
                                     .segments = buf_bytes(&to->segments),
                                     .version = to->segments.len > 0 ? to->version : 0});
    (void)peers_send(worker, to->replica, PEER_TOUCHED, buf_bytes(&body));
    buf_free(&body);
    buf_free(&to->segments);
}

static void advance_feed(struct node_worker *worker, unsigned partition)
{
    struct touch_feed *feed = feed_of(worker->node);
    feed_advance(worker, partition, &feed->positions[partition], feed->subscribers, LIMIT_PEERS);
}

/* ---- commits ---- */

void remote_watch_notice(struct node *node, unsigned partition, struct bytes ids)
{
    struct touch_feed *feed = feed_of(node);
    for (size_t at = 0; at < ids.len; at += sizeof(struct id)) {
        struct touch touch = {.partition = partition};
        memcpy(touch.id.b, ids.ptr + at, sizeof touch.id.b);
        buf_add(&feed->touches, &touch, sizeof touch);
    }
}

static void send_touches(struct worker *base, struct worker_message *message)
{
    struct shown_touches *shown = container_of(message, struct shown_touches, message);
    struct node_worker *worker = node_worker_of(base);
    struct touch_feed *feed = feed_of(worker->node);
    struct touch *touches = (struct touch *)(void *)shown->touches.ptr;
    struct buf hashes = {0}, partitions = {0};
    uint8_t advanced[PARTITION_SET_BYTES] = {0};
    for (size_t i = 0; i < shown->touches.len / sizeof *touches; i++) {
        const unsigned partition = touches[i].partition;
        touches[i].hash = watch_hash(worker->node, id_bytes(&touches[i].id));
        if (!set_has(advanced, partition)) {
            advanced[partition / 8] |= (uint8_t)(1U << partition % 8);
            advance_feed(worker, partition);
        }
    }
    for (struct subscriber *to = feed->subscribers; to < feed->subscribers + LIMIT_PEERS; to++) {
        hashes.len = partitions.len = 0;
        for (size_t i = 0; to->replica != 0 && i < shown->touches.len / sizeof *touches; i++) {
            if (set_has(to->partitions, touches[i].partition) &&
                set_has(to->slots.bits, touches[i].hash % WATCH_SLOTS)) {
                buf_add_le(&hashes, sizeof touches[i].hash, touches[i].hash);
                buf_add_le(&partitions, 1, touches[i].partition % 64);
            }
        }
        if (hashes.len > 0 || to->segments.len > 0) {
            send_touched(worker, to, buf_bytes(&hashes), buf_bytes(&partitions), BYTES_NONE);
        }
    }
    buf_free(&hashes);
    buf_free(&partitions);
    buf_free(&shown->touches);
    free(shown);
}

static void keep_led(const struct node *node, struct buf *list)
{
    struct touch *touches = (struct touch *)(void *)list->ptr;
    size_t len = 0;
    for (size_t i = 0; i < list->len / sizeof *touches; i++) {
        if (atomic_load(&node->partitions[touches[i].partition].leader)) {
            touches[len++] = touches[i];
        }
    }
    list->len = len * sizeof *touches;
}

/* Touches are dropped only now that their commits can be read. So a feed that begins later, for a first subscriber or
 * in a new term, begins behind them, and the subscriber's streams scan. */
void remote_watch_shown(struct node *node)
{
    struct touch_feed *feed = feed_of(node);
    if (feed->touches.len == 0) {
        return;
    }
    atomic_thread_fence(memory_order_seq_cst); /* take_subscription does these steps in the other order */
    if (LIKELY(!atomic_load(&feed->is_wanted))) {
        feed->touches.len = 0;
    }
    keep_led(node, &feed->touches);
    if (UNLIKELY(feed->touches.len > 0)) {
        struct shown_touches *shown = mem_alloc(sizeof *shown);
        *shown = (struct shown_touches){{.run = send_touches}, feed->touches};
        feed->touches = (struct buf){0};
        worker_post(&node->workers[0].worker, &shown->message);
    }
}

/* ---- subscriptions ---- */

static struct subscriber *place_of(struct node_worker *worker, uint64_t replica)
{
    struct touch_feed *feed = feed_of(worker->node);
    struct subscriber *unused = NULL;
    for (struct subscriber *each = feed->subscribers; each < feed->subscribers + LIMIT_PEERS; each++) {
        if (each->replica == replica) {
            return each;
        }
        unused = each->replica == 0 && unused == NULL ? each : unused;
    }
    if (unused != NULL) {
        buf_free(&unused->followed);
        *unused = (struct subscriber){.replica = replica, .number = (int64_t)(random_u64(&worker->worker.random) >> 2)};
    }
    return unused;
}

/* Replaces the set, and turns *in_out into the bits that it has gained. Returns whether there are any. */
static bool replace_set(uint8_t *set, uint8_t *in_out, size_t len)
{
    bool any = false;
    for (size_t i = 0; i < len; i++) {
        uint8_t gained = in_out[i] & (uint8_t)~set[i];
        set[i] = in_out[i];
        in_out[i] = gained;
        any = any || gained != 0;
    }
    return any;
}

/* Tells the subscriber where its feeds stand. Others get the changes that this finds, ahead of their touches. */
static void send_positions(struct node_worker *worker, struct subscriber *to, struct bytes new_slots)
{
    struct touch_feed *feed = feed_of(worker->node);
    to->wants_position = true;
    for (unsigned p = 1; to->version != 0 && p < worker->node->partitions_len; p++) {
        if (set_has(to->partitions, p)) {
            advance_feed(worker, p);
        }
    }
    to->wants_position = false;
    for (struct subscriber *each = feed->subscribers; each < feed->subscribers + LIMIT_PEERS; each++) {
        if (each == to || each->segments.len > 0) {
            send_touched(worker, each, BYTES_NONE, BYTES_NONE, each == to ? new_slots : BYTES_NONE);
        }
    }
}

static void take_subscription(struct node_worker *worker, uint64_t by, struct bytes packed)
{
    struct subscribe_body body = {0};
    uint8_t partitions[PARTITION_SET_BYTES] = {0};
    struct watch_slots slots = {0};
    if (body_unpack(subscribe_body_fields, packed, &body) != OK || body.partitions.len == 0 || body.slots.len == 0) {
        return;
    }
    struct subscriber *subscriber = place_of(worker, by);
    if (subscriber == NULL) {
        return;
    }
    memcpy(partitions, body.partitions.ptr, body.partitions.len);
    memcpy(slots.bits, body.slots.ptr, body.slots.len);
    subscriber->until_ms = worker->worker.now_ms + SUBSCRIPTION_MS;
    atomic_store(&feed_of(worker->node)->is_wanted, true);
    atomic_thread_fence(memory_order_seq_cst);
    bool has_new_slots = replace_set(subscriber->slots.bits, slots.bits, sizeof slots.bits);
    const bool has_new_partitions = replace_set(subscriber->partitions, partitions, sizeof partitions);
    if (has_new_partitions) {
        slots = subscriber->slots;
        has_new_slots = true;
    }
    /* Subscriptions can overtake each other on a detour, and interrupt a feed. A gap tells the subscriber. */
    subscriber->number += subscriber->version != 0 && (has_new_partitions || body.version < subscriber->version);
    subscriber->version = body.version;
    if (body.followed.len > 0) {
        subscriber->followed.len = 0;
        buf_add_bytes(&subscriber->followed, body.followed);
    }
    send_positions(worker, subscriber, bytes_of(slots.bits, has_new_slots ? sizeof slots.bits : 0));
}

static void on_subscribe(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    tickets_route(worker, 0, replica_of(from->node), body, take_subscription); /* to the first worker */
}

static void expire_subscriptions(struct node_worker *worker)
{
    struct touch_feed *feed = feed_of(worker->node);
    bool any = false;
    for (struct subscriber *each = feed->subscribers;
         atomic_load(&feed->is_wanted) && each < feed->subscribers + LIMIT_PEERS; each++) {
        each->replica = each->until_ms < worker->worker.now_ms ? 0 : each->replica;
        any = any || each->replica != 0;
    }
    atomic_store(&feed->is_wanted, any);
}

/* Commits that are shown during the shutdown find no subscriber. */
static void end_subscriptions(struct node_worker *worker)
{
    struct touch_feed *feed = feed_of(worker->node);
    for (size_t i = 0; i < LIMIT_PEERS && worker->worker.index == 0; i++) {
        feed->subscribers[i].replica = 0;
    }
}

static void feed_free(void *state)
{
    struct touch_feed *feed = state;
    for (size_t i = 0; i < LIMIT_PEERS; i++) {
        buf_free(&feed->subscribers[i].followed);
    }
    buf_free(&feed->touches);
    free(state);
}

static const struct module_message messages[] = {{PEER_SUBSCRIBE, on_subscribe}, {0}};

struct module touch_feed_module = {.size = sizeof(struct touch_feed),
                                   .destroy = feed_free,
                                   .tick = expire_subscriptions,
                                   .worker_stop = end_subscriptions,
                                   .messages = messages};
