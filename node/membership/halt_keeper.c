/* Reports this node's halted replicas, and acts on the reports of the others. */
#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/membership/halt_reports.h"
#include "node/partition/halt.h"

static void report_own(struct partition *partition)
{
    uint64_t index = halt_index(partition);
    struct halt_report report = {.index = (int64_t)index};
    partition->halt.ahead = index == 0 ? 0 : halt_reports_find_ahead(partition, index);
    if (index != 0 || halt_reports_find(partition, partition->node->replica).index != 0) {
        halt_reports_send(partition, &report);
    }
}

static bool is_down(const struct partition *partition)
{
    uint64_t index = (uint64_t)halt_reports_find(partition, atomic_load(&partition->leader_replica)).index;
    return index > atomic_load(&partition->applied) && halt_reports_find_ahead(partition, index) == 0;
}

static void worker_tick(struct node_worker *worker)
{
    list_each(link, &worker->partitions)
    {
        struct partition *partition = container_of(link, struct partition, link);
        if (!partition->stopped && !atomic_load(&worker->node->stopping)) {
            report_own(partition);
            halt_set_down(partition, is_down(partition));
        }
    }
}

static void metrics(struct node *node, struct buf *out)
{
    metrics_head(out, "belfry_partition_halted", "gauge",
                 "1 while this node's replica is halted at an entry that it cannot apply.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_halted{partition=\"%u\"} %d\n", p, halt_index(&node->partitions[p]) != 0);
    }
}

struct module halt_keeper_module = {.worker_tick = worker_tick, .needs_storage = true, .metrics = metrics};
