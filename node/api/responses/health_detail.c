/* Tells the clients of an unhealthy node that the fault is here, and not in the cluster. */
#include "node/api/responses/health_detail.h"

#include <stdio.h>

#include "node/membership/health_text.h"
#include "node/membership/statuses.h"

/* A node that only cannot write files or checkpoints still follows its leaders. */
static bool delays_requests(const struct node *node, const struct health_report *report)
{
    bool is_log_or_state = report->reason == HEALTH_LOG_STALLED || report->reason == HEALTH_STATE_STALLED;
    return health_is_excluded(report) &&
           (is_log_or_state || report->reason == HEALTH_WORKER_STALLED || atomic_load(&node->is_lagging));
}

bool health_detail(struct node *node, enum err err, char out[HEALTH_DETAIL_BYTES])
{
    if (err != ERR_NO_QUORUM && err != ERR_TIMEOUT) {
        return false;
    }
    const struct health_report report = statuses_health(node, node->replica);
    if (!delays_requests(node, &report)) {
        return false;
    }
    char fault[HEALTH_TEXT_BYTES];
    health_describe(&report, fault);
    (void)snprintf(out, HEALTH_DETAIL_BYTES, "This node is unhealthy (%s). Try another node%s", fault,
                   err == ERR_TIMEOUT ? ". A write may still take effect: check before you repeat it" : "");
    return true;
}
