/* Samples this node's threads and storage ten times a second, and compares them with the peers' reports. */
#include "node/membership/health.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/core/damage.h"
#include "node/membership/health_pace.h"
#include "node/membership/health_text.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

enum {
    STALL_MS_MIN = 500,   /* the log's limit, unless the election timeout is longer */
    STAND_IN_MS = 150,    /* if the first worker has not sampled for so long, another one does */
    ELAPSED_MS_MAX = 200, /* of a longer gap between two samples, the whole process may have been paused */
    FILE_ERROR_MS = 5000, /* a fault for so long; the node fetches the missing file meanwhile, which tests the disk */
    HUNG_MS = LIMIT_COMMIT_MS / 2,
    BEHIND_ENTRIES = 2 * LIMIT_INFLIGHT_ENTRIES
};

struct health {
    struct thread_progress files[HEALTH_FILE_QUEUES];
    atomic_int_fast64_t stall_ms[HEALTH_STALLS];
    atomic_int_fast64_t file_error_ends_ms;
    atomic_uint_fast64_t exclusions, slowdowns;
    pthread_mutex_t mutex; /* held by the worker that samples, over the rest and the workers' timers */
    int64_t sampled_ms;
    struct stall_timer log_timer, state_timer, file_timers[HEALTH_FILE_QUEUES];
    struct health_judge judge;
    struct health_pace pace;
    struct health_report report; /* of both */
};

struct worker_health {
    struct thread_progress progress; /* a step lasts from one tick to the next */
    struct stall_timer timer;
};

static struct health *health_of_node(const struct node *node)
{
    return module_state(node, &health_module);
}

struct thread_progress *health_file_progress(const struct node *node, unsigned queue)
{
    return &health_of_node(node)->files[queue];
}

void health_note_file_error(const struct node *node)
{
    atomic_store(&health_of_node(node)->file_error_ends_ms, clock_boot_ms(node->clock) + FILE_ERROR_MS);
}

int64_t health_stall_ms(const struct node *node, enum health_reason stall)
{
    return atomic_load(&health_of_node(node)->stall_ms[stall]);
}

uint64_t health_exclusions(const struct node *node)
{
    return atomic_load(&health_of_node(node)->exclusions);
}

uint64_t health_slowdowns(const struct node *node)
{
    return atomic_load(&health_of_node(node)->slowdowns);
}

bool health_can_replicate(const struct health_report *report)
{
    return !report->has_failed && (report->stall_ms < HUNG_MS || report->reason == HEALTH_FILES_STALLED);
}

/* ---- this node ---- */

static void measure_stalls(struct node *node, int64_t elapsed_ms, int64_t out[HEALTH_STALLS])
{
    struct health *health = health_of_node(node);
    out[HEALTH_LOG_STALLED] =
        stall_timer_poll(&health->log_timer, &log_writer_stats(node->log_writer)->progress, elapsed_ms);
    out[HEALTH_STATE_STALLED] =
        stall_timer_poll(&health->state_timer, &state_writer_stats(node->state_writer)->progress, elapsed_ms);
    for (unsigned i = 0; i < HEALTH_FILE_QUEUES; i++) {
        int64_t ms = stall_timer_poll(&health->file_timers[i], &health->files[i], elapsed_ms);
        out[HEALTH_FILES_STALLED] = MAX(out[HEALTH_FILES_STALLED], ms);
    }
    for (unsigned i = 0; i < node->workers_len; i++) {
        struct worker_health *worker = module_worker_state(&node->workers[i], &health_module);
        int64_t ms = stall_timer_poll(&worker->timer, &worker->progress, elapsed_ms);
        out[HEALTH_WORKER_STALLED] = MAX(out[HEALTH_WORKER_STALLED], ms);
    }
}

static bool is_behind(const struct node *node)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (!partition_is_remote(&node->partitions[p]) && partition_lag(&node->partitions[p]) > BEHIND_ENTRIES) {
            return true;
        }
    }
    return false;
}

static struct health_sample measure(struct node *node, int64_t elapsed_ms)
{
    int log = atomic_load(&log_writer_stats(node->log_writer)->err);
    int state = atomic_load(&state_writer_stats(node->state_writer)->err);
    struct health_sample sample = {.is_full = log == ERR_DISK_FULL || state == ERR_DISK_FULL ||
                                              node_disk_is_low(node) || atomic_load(&node->state_full),
                                   .has_failed = (log != OK && log != ERR_DISK_FULL) ||
                                                 state_writer_has_failed(node->state_writer) ||
                                                 damage_any(node->damage),
                                   .is_behind = is_behind(node)};
    sample.has_checkpoint_error = node->durable != NULL && durable_failed(node->durable);
    sample.has_file_error = clock_boot_ms(node->clock) < atomic_load(&health_of_node(node)->file_error_ends_ms);
    measure_stalls(node, elapsed_ms, sample.stall_ms);
    return sample;
}

static void add_syncs(struct sync_totals *totals, const struct histogram *syncs)
{
    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        uint64_t count = atomic_load(&syncs->buckets[i]);
        totals->count += count;
        if (i > 0 && histogram_bounds_us[i - 1] >= HEALTH_SLOW_SYNC_US) {
            totals->slow_count += count;
        }
    }
    totals->sum_us += atomic_load(&syncs->sum_ns) / 1000;
}

/* The writer's state costs a read of /proc, so it is sampled only after a slow period. */
static struct pace_sample measure_pace(struct node *node)
{
    const struct health *health = health_of_node(node);
    const struct log_writer_stats *log = log_writer_stats(node->log_writer);
    struct pace_sample sample = {.writer = health->pace.slow_periods > 0 ? thread_progress_state(&log->progress)
                                                                         : THREAD_IDLE,
                                 .has_other_fault = health->judge.report.state != HEALTH_HEALTHY};
    add_syncs(&sample.syncs, &log->syncs);
    add_syncs(&sample.syncs, &log->seals);
    return sample;
}

/* ---- its peers ---- */

static bool includes(const struct holders *holders, uint64_t replica)
{
    for (unsigned i = 0; i < holders->len; i++) {
        if (holders->replicas[i] == replica) {
            return true;
        }
    }
    return false;
}

static void add_voters(struct holders *voters, const struct holders *group)
{
    for (unsigned i = 0; i < group->len && voters->len < RAFT_GROUP_MEMBERS_MAX; i++) {
        if (group->roles[i] == RAFT_GROUP_VOTER && !includes(voters, group->replicas[i])) {
            voters->replicas[voters->len++] = group->replicas[i];
        }
    }
}

/* Only nodes that store the same entries are comparable: the voters of this node's data partitions, or else those of
 * the system partition. */
static void list_voters(struct node *node, const struct holders *members, struct holders *out)
{
    out->len = 0;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        struct holders group;
        members_of_partition(node, p, &group);
        if (includes(&group, node->replica)) {
            add_voters(out, &group);
        }
    }
    if (out->len == 0) {
        add_voters(out, members);
    }
}

/* Statuses arrive at the first worker. Another one that stands in for it goes by its own links. */
static bool is_heard(struct node_worker *worker, uint64_t replica)
{
    return statuses_hears(worker->node, replica) || (worker->worker.index != 0 && peers_reach(worker, replica));
}

static struct health_peers list_peers(struct node_worker *worker, struct health_peer list[RAFT_GROUP_MEMBERS_MAX])
{
    struct node *node = worker->node;
    struct holders members, voters;
    members_of_partition(node, 0, &members);
    list_voters(node, &members, &voters);
    struct health_peers peers = {.list = list, .quorum = voters.len / 2 + 1};
    for (unsigned i = 0; i < voters.len; i++) {
        uint64_t replica = voters.replicas[i];
        if (replica != node->replica) {
            list[peers.len++] = (struct health_peer){.is_heard = is_heard(worker, replica),
                                                     .is_draining = statuses_is_draining(node->statuses, replica),
                                                     .report = statuses_health(node, replica)};
        }
    }
    return peers;
}

/* ---- the module ---- */

/* Any other fault is graver than a slow log. */
static void publish_report(struct node *node)
{
    struct health *health = health_of_node(node);
    struct health_report report = health->judge.report;
    bool was_slow = health_is_slow(&health->report);
    report.sync_us = health->pace.sync_us;
    if (report.state == HEALTH_HEALTHY && health->pace.is_slow) {
        report.state = HEALTH_DEGRADED;
        report.reason = HEALTH_LOG_SLOW;
    } else if (report.state == HEALTH_HEALTHY && was_slow) {
        report.reason = HEALTH_LOG_SLOW;
    }
    statuses_set_health(node->statuses, &report);
    if (report.state != health->report.state) {
        atomic_fetch_add(&health->exclusions, report.state == HEALTH_UNHEALTHY);
        atomic_fetch_add(&health->slowdowns, health_is_slow(&report));
        health_log_own(node->log, &report);
    }
    health->report = report;
}

static void update(struct node_worker *worker, int64_t now_ms)
{
    struct node *node = worker->node;
    struct health *health = health_of_node(node);
    struct health_judge *judge = &health->judge;
    struct health_peer list[RAFT_GROUP_MEMBERS_MAX];
    const struct health_peers peers = list_peers(worker, list);
    const struct health_sample sample = measure(node, MIN(now_ms - health->sampled_ms, ELAPSED_MS_MAX));
    health->sampled_ms = now_ms;
    health_judge_update(judge, &sample, &peers, now_ms);
    const struct pace_sample pace = measure_pace(node);
    health_pace_update(&health->pace, &pace, &peers, now_ms);

    for (unsigned i = 0; i < HEALTH_STALLS; i++) {
        atomic_store(&health->stall_ms[i], sample.stall_ms[i]);
    }
    atomic_store(&node->is_excluded, health_is_excluded(&judge->report));
    atomic_store(&node->is_lagging, judge->is_lagging);
    atomic_store(&node->has_successor, judge->has_successor);
    publish_report(node);
    /* Without writes, a slow disk would seem to have recovered. */
    if (health->pace.wants_probe ||
        (health_is_excluded(&judge->report) && judge->report.reason == HEALTH_LOG_STALLED)) {
        log_writer_probe(node->log_writer);
    }
}

static void worker_tick(struct node_worker *worker)
{
    struct health *health = health_of_node(worker->node);
    struct worker_health *own = module_worker_state(worker, &health_module);
    thread_progress_step(&own->progress);
    if (atomic_load(&worker->node->stopping) || pthread_mutex_trylock(&health->mutex) != 0) {
        return;
    }
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    if (worker->worker.index == 0 || now_ms - health->sampled_ms >= STAND_IN_MS) {
        update(worker, now_ms);
    }
    CHECK(pthread_mutex_unlock(&health->mutex) == 0);
}

static void *create(struct node *node)
{
    struct health *health = mem_zalloc(sizeof *health);
    health->judge.limit_ms = MAX(STALL_MS_MIN, node->config.election_timeout_ms);
    CHECK(pthread_mutex_init(&health->mutex, NULL) == 0);
    return health;
}

static void destroy(void *state)
{
    struct health *health = state;
    (void)pthread_mutex_destroy(&health->mutex);
    free(health);
}

struct module health_module = {.create = create,
                               .destroy = destroy,
                               .worker_size = sizeof(struct worker_health),
                               .worker_tick = worker_tick,
                               .needs_storage = true};
