/* Reports this node's halted replicas, and acts on the reports of the others. */
#include "cluster/raft_group_held.h"
#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/membership/halt_reports.h"
#include "node/membership/members.h"
#include "node/membership/replica_check.h"
#include "node/membership/skip_agreement.h"
#include "node/partition/halt.h"
#include "node/partition/install_send.h"

enum { REPAIR_AGAIN_MS = 1000 };

static void report_own(struct partition *partition)
{
    uint64_t index = halt_index(partition);
    struct halt_report report = {.index = (int64_t)index};
    partition->halt.ahead = index == 0 ? 0 : halt_reports_find_ahead(partition, index);
    if (index != 0) {
        uint64_t turn = (uint64_t)partition->home->worker.now_ms / REPAIR_AGAIN_MS;
        report.donor = partition->receiver == NULL ? (int64_t)halt_reports_find_donor(partition, index, turn) : 0;
        skip_agreement_tick(partition, &report);
    }
    if (index != 0 || halt_reports_find(partition, partition->node->replica).index != 0) {
        halt_reports_send(partition, &report);
    }
}

/* The halted replica cannot know this: its crashes have erased its comparisons. */
static bool differs_from_majority(const struct partition *partition, const struct holders *members)
{
    struct replica_difference differences[RAFT_GROUP_MEMBERS_MAX];
    return 2 * replica_check_list(partition->node, partition->number, differences) > members->len;
}

static void send_repairs(struct partition *partition)
{
    struct holders members;
    int64_t now_ms = partition->home->worker.now_ms;
    if (!halt_reports_any(partition) || now_ms < partition->halt.repair_due_ms || partition_is_outside(partition)) {
        return;
    }
    members_of_partition(partition->node, partition->number, &members);
    for (unsigned i = 0; i < members.len; i++) {
        const struct halt_report report = halt_reports_find(partition, members.replicas[i]);
        if (report.donor != 0) { /* for halt_accepts_snapshot */
            raft_group_commit_term(partition->group, clock_boot_ns(partition->node->clock));
            partition_publish(partition);
        }
        if ((uint64_t)report.donor == partition->node->replica && !differs_from_majority(partition, &members)) {
            partition->halt.repair_due_ms = now_ms + REPAIR_AGAIN_MS;
            install_send_repair(partition, members.replicas[i], (uint64_t)report.index);
        }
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
        bool was_ever_halted = halt_index(partition) != 0 || halt_reports_any(partition);
        if (was_ever_halted && !partition->stopped && !atomic_load(&worker->node->stopping)) {
            report_own(partition);
            send_repairs(partition);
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
    metrics_head(out, "belfry_partition_blocks", "gauge",
                 "Blocks that skipped entries have left, and that are not lifted.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_blocks{partition=\"%u\"} %llu\n", p,
                   (unsigned long long)atomic_load(&node->partitions[p].halt.blocks));
    }
}

struct module halt_keeper_module = {.worker_tick = worker_tick, .needs_storage = true, .metrics = metrics};
