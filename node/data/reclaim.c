/* Gives back the disk space of partitions that have moved to other nodes. It tells node/partition/drop.h which replicas
 * the layout no longer wants. When drops have freed much of the state file, the node restarts and compacts it
 * (compact.h), as `belfry compact` does, at a moment when the cluster can spare it.
 *
 * Why not punch holes into the free pages: LMDB reuses the oldest free pages first, so ordinary writes would soon fill
 * every hole again. */
#include "node/data/reclaim.h"

#include "node/core/damage.h"
#include "node/data/compact.h"
#include "node/membership/absences.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/drop.h"
#include "node/partition/holding.h"
#include "node/time/stamp.h"
#include "storage/state_space.h"

enum {
    WORTH_BYTES = 16 << 20, /* less is not worth a restart */
    WORTH_SHARE = 5,        /* nor is less than this part of the file */
    CALM_MS =
        5000, /* for so long the cluster must have been whole, and for an election timeout: a new run votes only then */
    /* Nodes take turns by the cluster's time, and begin only in the first half of their turn. In the second half the
     * others hear that one has begun, so no two restart at once. */
    TURN_MS = 2000,
    RETRY_MS = 600000
};

struct reclaim {
    bool is_due;     /* compact_is_due */
    int64_t calm_ms; /* since when the cluster is whole; 0: it is not */
    uint64_t runs;   /* runs_digest at the last look */
    int64_t not_before_ms;
    atomic_int_fast64_t postponed_ms; /* until then, by the boot clock */
};

extern struct module reclaim_module;

/* ---- replicas ---- */

/* A removed node keeps its data until the operator deletes it. */
static void mark_unwanted(struct node_worker *worker)
{
    struct node *node = worker->node;
    bool may_drop = (node->config.gateway || layout_has_sharded(node)) && !members_is_retired(node->members);
    list_each(link, &worker->partitions)
    {
        struct partition *partition = container_of(link, struct partition, link);
        partition->holding->is_unwanted = may_drop && !layout_wants(node, partition->number, node->replica);
    }
}

/* ---- the state file ---- */

static bool is_worthwhile(const struct node *node)
{
    uint64_t file = state_file_bytes(node->state), used = state_used_bytes(node->state);
    return file >= used + WORTH_BYTES && file - used >= file / WORTH_SHARE;
}

/* Nodes that the layout has replaced do not count. */
static bool are_all_ready(struct node *node, const struct layout *layout)
{
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        uint64_t replica = layout->nodes[i].replica;
        struct status status;
        if (!layout->nodes[i].is_away &&
            (!statuses_hears(node, replica) || !statuses_find(node, replica, &status) || !status.ready ||
             status.draining || absences_excuse(node, replica, status.started_ms))) {
            return false;
        }
    }
    return true;
}

/* Changes when a node restarts, which may be over between two of its statuses. */
static uint64_t runs_digest(struct node *node, const struct layout *layout)
{
    uint64_t digest = 0;
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        struct status status;
        digest += statuses_find(node, layout->nodes[i].replica, &status) ? (uint64_t)status.started_ms : 0;
    }
    return digest;
}

/* Whether the partition has a leader, and exactly the voters that the layout gives it. */
static bool is_in_place(struct node *node, const struct layout *layout, unsigned partition)
{
    struct holders holders;
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (!layout_wants(node, partition, holders.replicas[i]) ||
            (layout->sets > 0 && holders.roles[i] != RAFT_GROUP_VOTER)) {
            return false;
        }
    }
    unsigned wanted = 0;
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        wanted += layout_wants(node, partition, layout->nodes[i].replica);
    }
    return holders.len == wanted && atomic_load(&node->partitions[partition].leader_replica) != 0;
}

static bool is_whole(struct node *node, const struct layout *layout)
{
    for (unsigned p = 1; p < node->partitions_len; p++) {
        if (!is_in_place(node, layout, p)) {
            return false;
        }
    }
    return !atomic_load(&node->draining) && !damage_any(node->damage) && !drop_is_under_way(node) &&
           are_all_ready(node, layout) && members_failures_tolerated(node) > 0;
}

static bool has_turn(const struct node *node, const struct layout *layout)
{
    int64_t now_ms = stamp_now(node).now_ms;
    int place = layout_find(layout, node->replica);
    return place >= 0 && now_ms / TURN_MS % layout->nodes_len == place && now_ms % TURN_MS < TURN_MS / 2;
}

void reclaim_restart_and_compact(struct node_worker *worker, const char *reason)
{
    struct node *node = worker->node;
    enum err err = compact_request(node);
    if (err != OK) {
        log_text(node->log, LOG_WARN, "cannot compact the state file",
                 "%s: the copy needs belfry_state_used_bytes of free space; the node tries again later", err_code(err));
        return;
    }
    absences_restart(worker, RESTART_COMPACTING, reason);
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct reclaim *reclaim = module_state(node, &reclaim_module);
    int64_t now_ms = worker->worker.now_ms;
    if (!reclaim->is_due && drop_freed_bytes(node) >= WORTH_BYTES) {
        reclaim->is_due = compact_mark_due(node) == OK;
    }
    if (!reclaim->is_due || now_ms < reclaim->not_before_ms ||
        clock_boot_ms(node->clock) < atomic_load(&reclaim->postponed_ms)) {
        return;
    }
    struct layout layout;
    layout_get(node, &layout);
    uint64_t runs = runs_digest(node, &layout);
    if (runs != reclaim->runs || !is_worthwhile(node) || !is_whole(node, &layout)) {
        reclaim->runs = runs;
        reclaim->calm_ms = 0;
    } else if (reclaim->calm_ms == 0) {
        reclaim->calm_ms = now_ms;
    } else if (now_ms - reclaim->calm_ms >= CALM_MS + node->config.election_timeout_ms && has_turn(node, &layout)) {
        reclaim->calm_ms = 0;
        reclaim->not_before_ms = now_ms + RETRY_MS;
        reclaim_restart_and_compact(worker, "to return the space of partitions that have moved");
    }
}

void reclaim_postpone(struct node *node, int64_t ms)
{
    struct reclaim *reclaim = module_state(node, &reclaim_module);
    atomic_store(&reclaim->postponed_ms, clock_boot_ms(node->clock) + ms);
}

static void run(struct node *node)
{
    struct reclaim *reclaim = module_state(node, &reclaim_module);
    reclaim->is_due = compact_is_due(node);
}

struct module reclaim_module = {
    .size = sizeof(struct reclaim), .run = run, .tick = tick, .worker_tick = mark_unwanted, .needs_storage = true};
