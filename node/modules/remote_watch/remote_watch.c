/* The subscribing side of remote watches. */
#include "node/modules/remote_watch/remote_watch.h"

#include "actors/messages/log_feed.h"
#include "node/core/identity.h"
#include "node/exec/reads/watch.h"
#include "node/modules/remote_watch/feed_receiver.h"
#include "node/modules/remote_watch/followed.h"
#include "node/modules/remote_watch/subscription.h"
#include "node/partition/partition.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"
#include "node/peers/tickets.h"
#include "node/remote/fetch.h"

enum { SWEEP_MS = 5000 /* a slot stays subscribed for one or two such periods after its last watch */ };

const struct field subscribe_body_fields[] = {FIELD_BLOB(1, subscribe_body, partitions, PARTITION_SET_BYTES),
                                              FIELD_BLOB(2, subscribe_body, slots, sizeof(struct watch_slots)),
                                              FIELD_INT(3, subscribe_body, version, 0, INT64_MAX, 0),
                                              FIELD_BLOB(4, subscribe_body, followed, FOLLOWED_BYTES_MAX), FIELDS_END};
const struct field touched_body_fields[] = {
    FIELD_INT(1, touched_body, number, 0, INT64_MAX, 0),
    FIELD_BLOB(2, touched_body, hashes, INT32_MAX),
    FIELD_BLOB(3, touched_body, slots, sizeof(struct watch_slots)),
    FIELD_BLOB(4, touched_body, partitions, INT32_MAX),
    FIELD_OBJECTS(5, touched_body, segments, feed_segment_fields, struct feed_segment, 0, INT32_MAX, FIELD_HIDDEN),
    FIELD_INT(6, touched_body, version, 0, INT64_MAX, 0),
    FIELDS_END};

/* Belongs to the first worker. */
struct subscription {
    bool is_active;
    struct watch_slots slots, recent; /* recent: watched since the last sweep */
    int64_t swept_ms;
    unsigned leader_changes; /* of the node, at the last tick */
    struct {
        uint64_t replica;
        int64_t number;
    } feeds[2 * LIMIT_PEERS];
    unsigned next_feed;
    struct known_leader {
        bool remote;
        uint64_t term, replica;
    } leaders[ID_PARTITION_MAX + 1];
};

static struct subscription *subscription_of(const struct node *node)
{
    return module_state(node, &remote_watch_module);
}

/* Whether a remote partition has a new leader, or a partition has become remote or local. */
static bool note_leaders(struct node_worker *worker, struct subscription *subscription)
{
    const struct node *node = worker->node;
    bool changed = false;
    subscription->is_active = false;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        struct known_leader *known = &subscription->leaders[p];
        const struct partition *partition = &node->partitions[p];
        struct known_leader now = {partition_is_remote(partition), atomic_load(&partition->term),
                                   atomic_load(&partition->leader_replica)};
        bool is_new = now.remote && now.replica != 0 && (now.term != known->term || now.replica != known->replica);
        changed = changed || is_new || now.remote != known->remote;
        subscription->is_active = subscription->is_active || now.remote;
        if (known->remote && (!now.remote || now.term != known->term || now.replica != known->replica)) {
            feeds_break(worker, p);
        }
        *known = now;
    }
    return changed;
}

/* Whether a slot was added. */
static bool note_slots(struct node *node, struct subscription *subscription, bool sweeps)
{
    struct watch_slots before = subscription->slots;
    bool added = false;
    watch_take_new_slots(node, &subscription->recent);
    if (sweeps) {
        subscription->slots = subscription->recent;
        subscription->recent = (struct watch_slots){0};
        watch_list_slots(node, &subscription->recent);
    }
    for (size_t i = 0; i < sizeof before.bits; i++) {
        subscription->slots.bits[i] |= subscription->recent.bits[i];
        added = added || (subscription->slots.bits[i] & ~before.bits[i]) != 0;
    }
    return added;
}

static void subscribe(struct node_worker *worker, const struct subscription *subscription, struct bytes followed)
{
    static const struct watch_slots none;
    const struct node *node = worker->node;
    uint8_t partitions[PARTITION_SET_BYTES] = {0};
    uint64_t leaders[2 * LIMIT_PEERS];
    size_t len = 0;
    struct buf body = {0};
    const int64_t version = feeds_subscribe(worker, &subscription->slots);
    if (memcmp(&subscription->slots, &none, sizeof none) == 0) {
        return;
    }
    for (unsigned p = 1; p < node->partitions_len; p++) {
        const struct known_leader *known = &subscription->leaders[p];
        size_t at = 0;
        partitions[p / 8] |= (uint8_t)(known->remote << p % 8);
        while (at < len && leaders[at] != known->replica) {
            at++;
        }
        if (known->remote && known->replica != 0 && at == len && len < ARRAY_LEN(leaders)) {
            leaders[len++] = known->replica;
        }
    }
    body_pack(&body, subscribe_body_fields,
              &(struct subscribe_body){.partitions = bytes_of(partitions, (node->partitions_len + 7) / 8),
                                       .slots = bytes_of(subscription->slots.bits, sizeof subscription->slots.bits),
                                       .version = version,
                                       .followed = followed});
    for (size_t i = 0; i < len; i++) {
        (void)peers_send(worker, leaders[i], PEER_SUBSCRIBE, buf_bytes(&body));
    }
    buf_free(&body);
}

static bool subscribes(const struct node_worker *worker)
{
    return worker->worker.index == 0 &&
           (subscription_of(worker->node)->is_active || partitions_any_remote(worker->node));
}

static bool needs_fast_tick(struct node_worker *worker)
{
    const struct node *node = worker->node;
    return subscribes(worker) && (atomic_load(&node->has_new_watches) || feeds_are_newly_wanted(node) ||
                                  atomic_load(&node->leader_changes) != subscription_of(node)->leader_changes);
}

static void remote_watch_tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct subscription *subscription = subscription_of(node);
    int64_t now_ms = worker->worker.now_ms;
    if (LIKELY(!subscribes(worker))) {
        return;
    }
    (void)atomic_exchange(&node->has_new_watches, false); /* before the slots are read */
    subscription->leader_changes = atomic_load(&node->leader_changes);
    bool was_active = subscription->is_active, changed = note_leaders(worker, subscription);
    bool sweeps = !was_active || now_ms - subscription->swept_ms >= SWEEP_MS;
    subscription->swept_ms = sweeps ? now_ms : subscription->swept_ms;
    if (note_slots(node, subscription, sweeps) || changed || feeds_are_newly_wanted(node)) {
        subscribe(worker, subscription, BYTES_NONE);
    }
    if (changed) {
        watch_wake_remote(worker, BYTES_NONE, BYTES_NONE, NULL);
    }
}

static void renew_subscription(struct node_worker *worker)
{
    const struct subscription *subscription = subscription_of(worker->node);
    if (subscription->is_active && renewals_are_due(worker)) {
        struct buf followed = {0};
        feeds_renew_followed(worker, &followed);
        subscribe(worker, subscription, buf_bytes(&followed));
        buf_free(&followed);
    }
}

/* Whether the message follows the one that this node got from that leader before. */
static bool is_in_order(struct subscription *subscription, uint64_t replica, int64_t number)
{
    size_t at = 0;
    while (at < ARRAY_LEN(subscription->feeds) && subscription->feeds[at].replica != replica) {
        at++;
    }
    bool is_known = at < ARRAY_LEN(subscription->feeds);
    at = is_known ? at : subscription->next_feed++ % ARRAY_LEN(subscription->feeds);
    bool follows = is_known && subscription->feeds[at].number == number - 1;
    subscription->feeds[at].replica = replica;
    subscription->feeds[at].number = number;
    return follows;
}

static void break_feeds(struct node_worker *worker, uint64_t leader)
{
    const struct known_leader *leaders = subscription_of(worker->node)->leaders;
    for (unsigned p = 1; p < worker->node->partitions_len; p++) {
        if (leaders[p].remote && leaders[p].replica == leader) {
            feeds_break(worker, p);
        }
    }
}

/* Drops the segments of other terms than the known one. When that changes, the feed breaks and all watches wake. */
static void take_segments(struct node_worker *worker, uint64_t by, const struct touched_body *body)
{
    const struct known_leader *leaders = subscription_of(worker->node)->leaders;
    for (struct bytes rest = body->segments, packed; field_objects_next(&rest, &packed);) {
        struct feed_segment segment = {0};
        if (body_unpack(feed_segment_fields, packed, &segment) != OK) {
            break_feeds(worker, by);
            return;
        }
        const struct known_leader *known = &leaders[segment.partition];
        fetches_count_rows(worker->node, feed_count_rows(&segment));
        if (known->remote && known->replica == by && known->term == (uint64_t)segment.term) {
            feeds_take(worker, packed, body->version);
        }
    }
}

static void take_touched(struct node_worker *worker, uint64_t by, struct bytes packed)
{
    struct touched_body body = {0};
    struct watch_slots slots = {0};
    if (body_unpack(touched_body_fields, packed, &body) != OK) {
        return;
    }
    if (body.slots.len > 0) {
        memcpy(slots.bits, body.slots.ptr, body.slots.len);
    }
    const bool follows = is_in_order(subscription_of(worker->node), by, body.number);
    if (!follows) {
        break_feeds(worker, by);
    }
    take_segments(worker, by, &body);
    if (!follows) {
        watch_wake_remote(worker, BYTES_NONE, BYTES_NONE, NULL);
    } else if (body.hashes.len > 0 || body.slots.len > 0) {
        watch_wake_remote(worker, body.hashes, body.partitions, &slots);
    }
}

static void on_touched(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    tickets_route(worker, 0, replica_of(from->node), body, take_touched); /* to the first worker */
}

static const struct module_message messages[] = {{PEER_TOUCHED, on_touched}, {0}};

struct module remote_watch_module = {.size = sizeof(struct subscription),
                                     .tick = renew_subscription,
                                     .fast_tick = remote_watch_tick,
                                     .needs_fast_tick = needs_fast_tick,
                                     .messages = messages};
