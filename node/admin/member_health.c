/* Turns health reports into a readiness check, advice, outages and metrics. */
#include "node/admin/member_health.h"

#include "node/core/metrics.h"
#include "node/membership/health.h"
#include "node/membership/health_text.h"
#include "node/membership/members.h"
#include "node/membership/shortage_reports.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"

void member_health_check(struct node *node, struct readiness *out)
{
    const struct health_report report = statuses_health(node, node->replica);
    char text[HEALTH_TEXT_BYTES] = "";
    if (health_is_excluded(&report)) {
        health_describe(&report, text);
    }
    readiness_add(out, !health_is_excluded(&report), "health", readiness_text(out, "%s", text));
}

static const char *remedy(const struct health_report *report)
{
    if (report->state == HEALTH_RECOVERING) {
        return "Wait a moment.";
    }
    if (report->reason == HEALTH_STORAGE_FAILED || report->reason == HEALTH_CHECKPOINT_FAILED) {
        return "Check its disk and its log, then restart it.";
    }
    return report->reason == HEALTH_DISK_FULL ? "Free some space; it recovers automatically."
                                              : "Check its disk; it recovers automatically.";
}

bool member_health_advise(struct node *node, struct buf *out)
{
    static const enum health_state by_urgency[] = {HEALTH_UNHEALTHY, HEALTH_DEGRADED, HEALTH_RECOVERING};
    struct holders members;
    if (shortage_reports_advise(node, out)) {
        return true;
    }
    members_of_partition(node, 0, &members);
    for (size_t u = 0; u < ARRAY_LEN(by_urgency); u++) {
        for (unsigned i = 0; i < members.len; i++) {
            const struct health_report report = statuses_health(node, members.replicas[i]);
            struct status status;
            char text[HEALTH_TEXT_BYTES];
            if (report.state == by_urgency[u] && statuses_find(node, members.replicas[i], &status)) {
                health_describe(&report, text);
                buf_printf(out, "%s is %s (%s). %s", status.address, health_states[report.state], text,
                           remedy(&report));
                return true;
            }
        }
    }
    return false;
}

static bool takes_writes(struct node *node, unsigned partition)
{
    const struct health_report leader = statuses_health(node, atomic_load(&node->partitions[partition].leader_replica));
    struct holders holders;
    unsigned voters = 0, stuck = 0;
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.roles[i] == RAFT_GROUP_VOTER) {
            const struct health_report voter = statuses_health(node, holders.replicas[i]);
            voters++;
            stuck += !health_can_replicate(&voter);
        }
    }
    return health_can_replicate(&leader) && !leader.is_full && (stuck == 0 || voters - stuck > voters / 2);
}

bool member_health_blocks_writes(struct node *node)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (!takes_writes(node, p)) {
            return true;
        }
    }
    return false;
}

void member_health_metrics(struct node *node, struct buf *out)
{
    static const char *const threads[HEALTH_STALLS] = {"log", "state", "files", "worker"};
    const struct health_report own = statuses_health(node, node->replica);
    metrics_head(out, "belfry_stall_seconds", "gauge",
                 "For how long a thread has been blocked in its present step, such as a pending sync.");
    for (enum health_reason stall = HEALTH_LOG_STALLED; stall < HEALTH_STALLS; stall++) {
        buf_printf(out, "belfry_stall_seconds{thread=\"%s\"} %.3f\n", threads[stall],
                   (double)health_stall_ms(node, stall) / 1000);
    }
    metrics_head(out, "belfry_health_fault", "gauge",
                 "1 while the node is degraded, unhealthy or recovering from this.");
    for (enum health_reason reason = HEALTH_LOG_STALLED; reason < HEALTH_REASONS; reason++) {
        buf_printf(out, "belfry_health_fault{reason=\"%s\"} %d\n", health_reasons[reason],
                   own.state != HEALTH_HEALTHY && own.reason == reason);
    }
    metrics_single(out, "belfry_health_exclusions_total", "counter", "Times that the node has become unhealthy.",
                   (double)health_exclusions(node));
    metrics_single(out, "belfry_health_slowdowns_total", "counter",
                   "Times that the node has handed its leaderships over because its log was slow.",
                   (double)health_slowdowns(node));
}
