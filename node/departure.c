/* Delays the shutdown for load balancers, and takes a gateway out of the cluster when it exits. */
#include "node/departure.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/system/system.h"
#include "node/data/rejoin.h"
#include "node/membership/members.h"
#include "node/partition/forward.h"

enum { LEAVE_MS = 10000, RESEND_MS = 500, POLL_US = 10000 };

void departure_delay(struct node *node)
{
    if (node->config.shutdown_delay_ms == 0 || rejoin_is_restart_wanted()) {
        return;
    }
    sigset_t stops;
    (void)sigemptyset(&stops);
    (void)sigaddset(&stops, SIGTERM);
    (void)sigaddset(&stops, SIGINT);
    atomic_store(&node->draining, true);
    log_text(node->log, LOG_INFO, "delaying the shutdown", "/readyz fails, and the listeners close in %lld ms",
             (long long)node->config.shutdown_delay_ms);
    log_flush(node->log);
    int64_t until_ms = clock_boot_ms(node->clock) + node->config.shutdown_delay_ms;
    for (int64_t left_ms = node->config.shutdown_delay_ms; left_ms > 0;
         left_ms = until_ms - clock_boot_ms(node->clock)) {
        struct timespec left = {.tv_sec = left_ms / 1000, .tv_nsec = left_ms % 1000 * 1000000};
        if (sigtimedwait(&stops, NULL, &left) > 0) {
            return;
        }
    }
}

/* A node that has just become a gateway may still have a vote, or copies that the others count on. */
static bool is_needed(struct node *node)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        struct holders holders;
        members_of_partition(node, p, &holders);
        for (unsigned i = 0; i < holders.len; i++) {
            if (holders.replicas[i] == node->replica && (p > 0 || holders.roles[i] == RAFT_GROUP_VOTER)) {
                return true;
            }
        }
    }
    return false;
}

static void request_removal(struct worker *base, struct worker_message *message)
{
    struct node_worker *worker = node_worker_of(base);
    struct retire in = {0};
    FIELD_SET(retire_fields, &in, struct retire, replica,
              bytes_of(&worker->node->replica, sizeof worker->node->replica));
    forward_system(worker, SYSTEM_RETIRE, &in);
    free(message);
}

bool departure_leave(struct node *node)
{
    if (!node->config.remove_on_exit || rejoin_is_restart_wanted() || node->durable == NULL) {
        return false;
    }
    if (is_needed(node)) {
        log_text(node->log, LOG_WARN, "--remove-on-exit is ignored", "%s",
                 "this node still has a vote or a data partition; use belfry remove");
        return false;
    }
    int64_t now_ms = clock_boot_ms(node->clock), until_ms = now_ms + LEAVE_MS, resend_ms = now_ms;
    for (; !members_is_retired(node->members); now_ms = clock_boot_ms(node->clock)) {
        if (now_ms >= until_ms) {
            log_text(node->log, LOG_WARN, "--remove-on-exit failed", "%s",
                     "the cluster did not confirm the removal; if belfry nodes lists this node, use belfry remove");
            return false;
        }
        if (now_ms >= resend_ms) {
            struct worker_message *message = mem_zalloc(sizeof *message);
            message->run = request_removal;
            worker_post(&node->workers[0].worker, message);
            resend_ms = now_ms + RESEND_MS;
        }
        (void)usleep(POLL_US);
    }
    return true;
}
