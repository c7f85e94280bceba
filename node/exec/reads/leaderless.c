/* Counts for how long each partition has had no leader. */
#include "node/exec/reads/leaderless.h"

#include "node/core/module.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"

enum { DOWN_TICKS = 15 }; /* of 100 ms: a little less than a request waits for a leader (LIMIT_READ_MS) */

extern struct module leaderless_module;

/* For how many ticks the partition has had no leader, up to DOWN_TICKS. */
static atomic_uchar *ticks_of(const struct node *node, unsigned partition)
{
    return (atomic_uchar *)module_state(node, &leaderless_module) + partition;
}

bool leaderless_now(const struct node *node, unsigned partition)
{
    return atomic_load_explicit(&node->partitions[partition].leader_replica, memory_order_relaxed) == 0 ||
           halt_is_down(&node->partitions[partition]);
}

static void tick(struct node_worker *worker)
{
    const struct node *node = worker->node;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        if (!leaderless_now(node, p)) {
            *ticks_of(node, p) = 0;
        } else if (*ticks_of(node, p) < DOWN_TICKS) {
            ++*ticks_of(node, p);
        }
    }
}

bool leaderless_is_down(const struct node *node, unsigned partition)
{
    return leaderless_now(node, partition) && *ticks_of(node, partition) == DOWN_TICKS;
}

bool query_skips_partition(const struct node *node, const struct op *op, unsigned first, unsigned last,
                           unsigned partition)
{
    return op->tolerates_outages && op->type == OP_QUERY && first != last &&
           (partitions_any_remote(node) || halts_any(node)) && leaderless_is_down(node, partition);
}

struct module leaderless_module = {
    .size = (ID_PARTITION_MAX + 1) * sizeof(atomic_uchar), .tick = tick, .needs_storage = true};
