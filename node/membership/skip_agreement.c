/* Decides from the members' reports when to promise, and when to propose the skip. */
#include "node/membership/skip_agreement.h"

#include "actors/system/skips.h"
#include "actors/system/system.h"
#include "actors/window.h"
#include "node/core/upgrade.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/command.h"
#include "node/partition/forward.h"
#include "node/partition/halt.h"
#include "node/partition/propose.h"

enum { REQUEST_MS = 1000 };

struct skip_request {
    uint64_t index;
    int64_t expires_ms;
    bool accepts_loss;
};

/* Its state is the request for each partition, under this lock. */
struct module skip_agreement_module = {.size = (ID_PARTITION_MAX + 1) * sizeof(struct skip_request)};
static pthread_mutex_t requests_mutex = PTHREAD_MUTEX_INITIALIZER;

static struct skip_request *request_of(const struct partition *partition)
{
    return (struct skip_request *)module_state(partition->node, &skip_agreement_module) + partition->number;
}

void skip_agreement_request(const struct partition *partition, uint64_t index, bool accepts_loss)
{
    CHECK(pthread_mutex_lock(&requests_mutex) == 0);
    *request_of(partition) =
        (struct skip_request){index, clock_boot_ms(partition->node->clock) + REQUEST_MS, accepts_loss};
    CHECK(pthread_mutex_unlock(&requests_mutex) == 0);
}

static enum skip_stage stage_of(const struct partition *partition, uint64_t replica, uint64_t index)
{
    const struct halt_report report = halt_reports_find(partition, replica);
    if ((uint64_t)report.index == index && report.may_promise) {
        return report.has_promised ? SKIP_AGREED : SKIP_PROMISING;
    }
    bool is_up = report.index != 0 || replica == partition->node->replica || statuses_hears(partition->node, replica);
    return is_up ? SKIP_NOT_READY : SKIP_UNREACHABLE;
}

static struct skip_progress progress_of(const struct partition *partition, const struct holders *members,
                                        uint64_t index, bool accepts_loss)
{
    uint64_t ahead = halt_reports_find_ahead(partition, index);
    if (ahead != 0) {
        return (struct skip_progress){SKIP_APPLIED, ahead};
    }
    struct skip_progress least = {SKIP_AGREED, 0};
    for (unsigned i = 0; i < members->len; i++) {
        enum skip_stage stage = stage_of(partition, members->replicas[i], index);
        if (stage < least.stage && (stage != SKIP_UNREACHABLE || !accepts_loss)) {
            least = (struct skip_progress){stage, members->replicas[i]};
        }
    }
    return least;
}

struct skip_progress skip_agreement_progress(const struct partition *partition, uint64_t index, bool accepts_loss)
{
    struct holders members;
    members_of_partition(partition->node, partition->number, &members);
    return progress_of(partition, &members, index, accepts_loss);
}

/* By the group's own membership: the published one may be a tick behind. */
static enum skip_stage requested_stage(const struct partition *partition, uint64_t index)
{
    struct raft_group_members current;
    struct holders members = {0};
    bool is_requested = false, accepts_loss = false;
    raft_group_members(partition->group, &current);
    for (unsigned i = 0; i < current.len; i++) {
        const struct halt_report report = halt_reports_find(partition, current.list[i].replica);
        members.replicas[members.len++] = current.list[i].replica;
        if ((uint64_t)report.index == index && report.requests_skip) {
            is_requested = true;
            accepts_loss = accepts_loss || report.accepts_loss;
        }
    }
    return is_requested ? progress_of(partition, &members, index, accepts_loss).stage : SKIP_NOT_READY;
}

struct submission *skip_agreement_command(struct node_worker *worker, unsigned partition, uint8_t op, uint64_t index)
{
    struct command command = {.kind = KIND_SYSTEM, .op = op, .key = system_address.key};
    const struct skipped_entry in = {.set.has = field_bit(0), .index = (int64_t)index};
    return submission_make(worker, partition, &command, &in);
}

static void advance(struct partition *partition, uint64_t index)
{
    enum skip_stage stage = requested_stage(partition, index);
    if (stage >= SKIP_PROMISING) {
        halt_promise(partition);
    }
    if (stage == SKIP_AGREED && raft_group_is_leader(partition->group) && !raft_group_is_changing(partition->group) &&
        pending_skips_find(&partition->halt.skips, index) == 0) {
        struct submission *skip = skip_agreement_command(partition->home, partition->number, SYSTEM_SKIP, index);
        (void)partition_propose_forced(partition, skip->payload); /* the next tick tries again */
        submission_free(skip);
    }
}

void skip_agreement_tick(struct partition *partition, struct halt_report *report)
{
    uint64_t index = halt_index(partition);
    CHECK(pthread_mutex_lock(&requests_mutex) == 0);
    const struct skip_request request = *request_of(partition);
    CHECK(pthread_mutex_unlock(&requests_mutex) == 0);
    report->requests_skip = request.index == index && clock_boot_ms(partition->node->clock) < request.expires_ms;
    report->accepts_loss = request.accepts_loss;
    report->may_promise = halt_may_promise(partition) && upgrade_check(partition->node, WINDOW_VERSION) == OK;
    report->has_promised = partition->halt.promise_synced == index;
    if (report->may_promise && raft_group_leader(partition->group) != 0) {
        advance(partition, index);
    }
}
