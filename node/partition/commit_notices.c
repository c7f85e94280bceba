#include "node/partition/commit_notices.h"

#include <stdlib.h>

#include "cluster/raft_group_position.h"
#include "node/core/identity.h"
#include "node/partition/apply_pace.h"
#include "node/partition/forward.h"
#include "node/partition/partition.h"
#include "node/peers/peer_reports.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

enum { SAY_MS = 500, OVERDUE_MS = SAY_MS * 3 / 2, BELIEVE_MS = 2000 };

/* The nodes that listen, up to and including BELIEVE_MS after their request. Their items are empty. */
static const struct peer_report listener_report = {.type = PEER_WATCH, .fresh_ms = BELIEVE_MS + 1};

struct commit_notices {
    atomic_int_fast64_t until_ms;           /* the latest time of all; nobody listens after it */
    atomic_int_fast64_t wanted_ms, sent_ms; /* when a worker of this node last wanted notices, and sent PEER_WATCH */
};

static struct commit_notices *commit_notices_of(const struct node *node)
{
    return module_state(node, &commit_notices_module);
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
    struct peer_table *table = peer_report_lock(worker->node, &listener_report);
    bool is_first = atomic_load_explicit(&commit_notices->until_ms, memory_order_relaxed) < now_ms;
    (void)peer_table_update(table, peer_key_of(replica_of(from->node)), now_ms);
    atomic_store_explicit(&commit_notices->until_ms, now_ms + BELIEVE_MS, memory_order_relaxed);
    peer_report_unlock(worker->node, &listener_report);
    for (unsigned w = 0; w < worker->node->workers_len && is_first; w++) {
        struct worker_message *message = mem_zalloc(sizeof *message);
        message->run = activate_leaders;
        worker_post(&worker->node->workers[w].worker, message);
    }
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
    size_t len = changed_len == 0 ? 0 : peer_report_list(worker->node, &listener_report, to);
    for (size_t i = 0; i < len; i++) {
        notify(worker, to[i], changed, changed_len);
    }
}

static const struct module_message messages[] = {{PEER_WATCH, commit_notices_on_watch}, {0}};

struct module commit_notices_module = {.size = sizeof(struct commit_notices),
                                       .tick = renew_request,
                                       .turn_end = {[TURN_BEFORE_FLUSH] = commit_notices_turn_end},
                                       .messages = messages};
