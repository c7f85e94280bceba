#include "node/partition/commit_notices.h"

#include <stdlib.h>

#include "cluster/raft_group_position.h"
#include "node/core/identity.h"
#include "node/partition/apply_pace.h"
#include "node/partition/forward.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

enum { SAY_MS = 500, OVERDUE_MS = SAY_MS * 3 / 2, BELIEVE_MS = 2000 };

struct listener {
    uint64_t replica;
    int64_t until_ms;
};

struct commit_notices {
    pthread_mutex_t lock;
    struct listener list[LIMIT_PEERS];
    size_t len;
    atomic_int_fast64_t until_ms;           /* the latest time of all; nobody listens after it */
    atomic_int_fast64_t wanted_ms, sent_ms; /* when a worker of this node last wanted notices, and sent PEER_WATCH */
};

static struct commit_notices *commit_notices_of(const struct node *node)
{
    return module_state(node, &commit_notices_module);
}

static void *commit_notices_new(struct node *node)
{
    (void)node;
    struct commit_notices *commit_notices = mem_zalloc(sizeof *commit_notices);
    CHECK(pthread_mutex_init(&commit_notices->lock, NULL) == 0);
    return commit_notices;
}

static void commit_notices_free(void *state)
{
    struct commit_notices *commit_notices = state;
    (void)pthread_mutex_destroy(&commit_notices->lock);
    free(commit_notices);
}

/* ---- on the node that watches ---- */

static void request_notices(struct node_worker *worker, int64_t now_ms)
{
    atomic_store(&commit_notices_of(worker->node)->sent_ms, now_ms);
    peers_broadcast(worker, PEER_WATCH, BYTES_NONE);
}

/* A leader remembers nodes, so the first worker renews the request for all workers. */
static void renew_request(struct node_worker *worker)
{
    int64_t now_ms = worker->worker.now_ms;
    if (renewals_are_due(worker) && now_ms - atomic_load(&commit_notices_of(worker->node)->wanted_ms) < OVERDUE_MS) {
        request_notices(worker, now_ms);
    }
}

void commit_notices_want(struct node_worker *worker)
{
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    if (now_ms < worker->commit_notices_said_ms + SAY_MS) {
        return;
    }
    worker->commit_notices_said_ms = now_ms;
    struct commit_notices *commit_notices = commit_notices_of(worker->node);
    atomic_store(&commit_notices->wanted_ms, now_ms);
    if (now_ms - atomic_load(&commit_notices->sent_ms) >= OVERDUE_MS) {
        request_notices(worker, now_ms);
    }
    for (unsigned p = 1; p < worker->node->partitions_len; p++) {
        apply_pace_hurry(&worker->node->partitions[p], worker);
    }
}

/* ---- on the leader ---- */

/* Finds the replica's place, or one that nobody needs any more, or a new one. NULL: there is none. The caller holds the
 * lock. */
static struct listener *place_of(struct commit_notices *commit_notices, uint64_t replica, int64_t now_ms)
{
    struct listener *place = NULL;
    for (size_t i = 0; i < commit_notices->len; i++) {
        if (commit_notices->list[i].replica == replica) {
            return &commit_notices->list[i];
        }
        place = commit_notices->list[i].until_ms < now_ms ? &commit_notices->list[i] : place;
    }
    return place != NULL || commit_notices->len == LIMIT_PEERS ? place : &commit_notices->list[commit_notices->len++];
}

/* The first listener also learns of the commits since the last heartbeat. */
static void activate_leaders(struct worker *base, struct worker_message *message)
{
    list_each(link, &node_worker_of(base)->partitions)
    {
        struct partition *partition = container_of(link, struct partition, link);
        if (atomic_load_explicit(&partition->leader, memory_order_relaxed)) {
            partition_activate(partition);
        }
    }
    free(message);
}

static void commit_notices_on_watch(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    (void)body;
    struct commit_notices *commit_notices = commit_notices_of(worker->node);
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    CHECK(pthread_mutex_lock(&commit_notices->lock) == 0);
    bool is_first = atomic_load_explicit(&commit_notices->until_ms, memory_order_relaxed) < now_ms;
    struct listener *place = place_of(commit_notices, replica_of(from->node), now_ms);
    if (place != NULL) {
        *place = (struct listener){replica_of(from->node), now_ms + BELIEVE_MS};
        atomic_store_explicit(&commit_notices->until_ms, now_ms + BELIEVE_MS, memory_order_relaxed);
    }
    CHECK(pthread_mutex_unlock(&commit_notices->lock) == 0);
    for (unsigned w = 0; w < worker->node->workers_len && is_first; w++) {
        struct worker_message *message = mem_zalloc(sizeof *message);
        message->run = activate_leaders;
        worker_post(&worker->node->workers[w].worker, message);
    }
}

static size_t listeners(struct commit_notices *commit_notices, int64_t now_ms, uint64_t out[LIMIT_PEERS])
{
    size_t len = 0;
    CHECK(pthread_mutex_lock(&commit_notices->lock) == 0);
    for (size_t i = 0; i < commit_notices->len; i++) {
        if (commit_notices->list[i].until_ms >= now_ms) {
            out[len++] = commit_notices->list[i].replica;
        }
    }
    CHECK(pthread_mutex_unlock(&commit_notices->lock) == 0);
    return len;
}

static void notify(struct node_worker *worker, uint64_t replica, struct partition *const *changed, size_t len)
{
    struct buf body = {0};
    for (size_t i = 0; i < len; i++) {
        if (raft_group_has_member(changed[i]->group, replica)) {
            forward_add_index(&body, changed[i], changed[i]->announced);
        }
    }
    if (body.len > 0) {
        (void)peers_send(worker, replica, PEER_INDEX, buf_bytes(&body));
    }
    buf_free(&body);
}

/* Tells the listeners what was committed. */
static void commit_notices_turn_end(struct node_worker *worker)
{
    struct commit_notices *commit_notices = commit_notices_of(worker->node);
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    uint64_t to[LIMIT_PEERS];
    struct partition *changed[ID_PARTITION_MAX + 1];
    size_t changed_len = 0;
    if (LIKELY(atomic_load_explicit(&commit_notices->until_ms, memory_order_relaxed) < now_ms)) {
        return;
    }
    list_each(link, &worker->active)
    {
        struct partition *partition = container_of(link, struct partition, active);
        uint64_t commit = atomic_load_explicit(&partition->commit, memory_order_relaxed);
        if (commit > partition->announced && atomic_load_explicit(&partition->leader, memory_order_relaxed)) {
            changed[changed_len++] = partition;
        }
        partition->announced = commit;
    }
    size_t len = changed_len == 0 ? 0 : listeners(commit_notices, now_ms, to);
    for (size_t i = 0; i < len; i++) {
        notify(worker, to[i], changed, changed_len);
    }
}

static const struct module_message messages[] = {{PEER_WATCH, commit_notices_on_watch}, {0}};

struct module commit_notices_module = {.create = commit_notices_new,
                                       .destroy = commit_notices_free,
                                       .tick = renew_request,
                                       .turn_end = {[TURN_BEFORE_FLUSH] = commit_notices_turn_end},
                                       .messages = messages};
