/* Puts health reports into words. */
#include "node/membership/health_text.h"

#include <stdio.h>

enum { NOTABLE_STALL_MS = 500 }; /* a shorter one may be the next, ordinary step */

const char *const health_states[] = {"healthy", "degraded", "unhealthy", "recovering", NULL};
const char *const health_reasons[] = {
    "log_stalled",    "state_stalled",     "files_stalled", "worker_stalled", "disk_full",
    "storage_failed", "checkpoint_failed", "files_failed",  "log_slow",       NULL};

void health_describe(const struct health_report *report, char out[HEALTH_TEXT_BYTES])
{
    static const char *const subjects[HEALTH_STALLS] = {[HEALTH_LOG_STALLED] = "a write or sync of the log",
                                                        [HEALTH_STATE_STALLED] = "the state writer",
                                                        [HEALTH_FILES_STALLED] = "a write of an uploaded file",
                                                        [HEALTH_WORKER_STALLED] = "a worker thread"};
    const char *name = health_reasons[report->reason];
    if (report->state == HEALTH_RECOVERING) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: the fault has ended, and the node is recovering", name);
    } else if (report->reason == HEALTH_STORAGE_FAILED) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: the log or the state can no longer be written", name);
    } else if (report->reason == HEALTH_CHECKPOINT_FAILED) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: a checkpoint had an I/O error, so the log keeps growing", name);
    } else if (report->reason == HEALTH_FILES_FAILED) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: a write of an uploaded file had an I/O error", name);
    } else if (report->reason == HEALTH_DISK_FULL) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: the disk is full, or --state-quota-mib is reached", name);
    } else if (report->reason == HEALTH_LOG_SLOW) {
        (void)snprintf(out, HEALTH_TEXT_BYTES,
                       "%s: syncs of the log have been much slower than at its peers, and now take %d ms", name,
                       (int)(report->sync_us / 1000));
    } else if (report->stall_ms < NOTABLE_STALL_MS) {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: %s was blocked a moment ago", name, subjects[report->reason]);
    } else {
        (void)snprintf(out, HEALTH_TEXT_BYTES, "%s: %s has been blocked for %lld ms", name, subjects[report->reason],
                       (long long)report->stall_ms);
    }
}

void health_log_own(struct log *log, const struct health_report *report)
{
    char text[HEALTH_TEXT_BYTES];
    if (report->state == HEALTH_HEALTHY) {
        log_text(log, LOG_INFO, "this node is healthy again", "after %s", health_reasons[report->reason]);
    } else if (report->state == HEALTH_UNHEALTHY) {
        health_describe(report, text);
        log_text(log, LOG_WARN, "this node is unhealthy: its peers take over", "%s", text);
    } else if (health_is_slow(report)) {
        health_describe(report, text);
        log_text(log, LOG_WARN, "this node is slow: it hands its leaderships over", "%s", text);
    } else if (report->state == HEALTH_DEGRADED) {
        health_describe(report, text);
        log_text(log, LOG_WARN, "this node is degraded", "%s", text);
    }
}

void health_log_peer(struct log *log, const char *address, enum health_state before, struct health_report now)
{
    char text[HEALTH_TEXT_BYTES];
    if (now.state != before && now.state == HEALTH_UNHEALTHY) {
        health_describe(&now, text);
        log_text(log, LOG_WARN, "a peer is unhealthy", "%s: %s", address, text);
    } else if (now.state != before && health_is_slow(&now)) {
        health_describe(&now, text);
        log_text(log, LOG_WARN, "a peer is slow", "%s: %s", address, text);
    } else if (now.state != before && now.state == HEALTH_HEALTHY) {
        log_text(log, LOG_INFO, "a peer is healthy again", "%s", address);
    }
}
