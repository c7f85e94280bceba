/* Takes a replica through the steps of a drop, on the threads of the state, the checkpoints and the log. */
#include "node/partition/drop.h"

#include <stdlib.h>

#include "node/core/damage.h"
#include "node/loop/job_pool.h"
#include "node/partition/holding.h"
#include "storage/state_drop.h"

enum {
    ERASE_ROWS = 2000, /* in one transaction */
    GRACE_MS = 2000    /* longer than a read may wait, so one that began on the replica has ended */
};
_Static_assert(GRACE_MS > LIMIT_READ_MS, "reads end before the rows go");

struct drops {
    atomic_uint under_way;
    atomic_uint_fast64_t freed_bytes;
};

/* One step is under way at any time. */
struct drop {
    struct partition *partition;
    struct raft_group_position at;   /* of the tombstone */
    void (*next)(struct drop *drop); /* on the home worker, when the step has ended with `err` */
    enum err err;
    struct worker_message ended;
    struct state_job state_job;
    uint64_t freed_bytes;
    bool is_erased;
    struct job checkpoint;
    struct log_batch log_batch;
    struct segment_record records[2];
};

static struct drops *drops_of(const struct node *node)
{
    return module_state(node, &drops_module);
}

struct bytes drop_configuration(uint64_t own_replica)
{
    struct raft_group_members other = {.len = 1,
                                       .list[0] = {.replica = own_replica == 1 ? 2 : 1, .role = RAFT_GROUP_VOTER}};
    return raft_group_members_encode(&other);
}

uint64_t drop_freed_bytes(const struct node *node)
{
    return atomic_load(&drops_of(node)->freed_bytes);
}

bool drop_is_under_way(const struct node *node)
{
    return atomic_load(&drops_of(node)->under_way) > 0;
}

void drop_close(struct partition *partition)
{
    free(partition->holding->drop);
    partition->holding->drop = NULL;
}

/* ---- running a step ---- */

static void finish(struct drop *drop)
{
    atomic_fetch_sub(&drops_of(drop->partition->node)->under_way, 1);
    drop_close(drop->partition);
}

/* After a failed write the node is read-only. The drop stays, so that nothing else touches the replica, and the next
 * start continues with what is on disk. */
static void step_ended(struct drop *drop)
{
    struct node *node = drop->partition->node;
    if (drop->err == OK && !atomic_load(&node->stopping)) {
        drop->next(drop);
        return;
    }
    if (drop->err != OK && drop->err != ERR_SHUTTING_DOWN) {
        log_text(node->log, LOG_ERROR, "cannot drop a replica", "partition %u: %s; check the disk and restart the node",
                 drop->partition->number, err_code(drop->err));
    }
    atomic_fetch_sub(&drops_of(node)->under_way, 1);
}

static void run_ended(struct worker *worker, struct worker_message *message)
{
    (void)worker;
    step_ended(container_of(message, struct drop, ended));
}

static void post_ended(struct drop *drop, enum err err)
{
    drop->err = err;
    drop->ended.run = run_ended;
    worker_post(&drop->partition->home->worker, &drop->ended);
}

static void state_job_done(struct state_job *job)
{
    post_ended(job->ctx, job->err);
}

static void run_on_state(struct drop *drop, enum err (*run)(void *ctx, struct state *state),
                         void (*next)(struct drop *drop))
{
    drop->next = next;
    drop->state_job = (struct state_job){.run = run, .ctx = drop, .done = state_job_done};
    state_writer_run(drop->partition->node->state_writer, &drop->state_job);
}

/* ---- steps 1 and 5 ---- */

static enum err erase_some(void *ctx, struct state *state)
{
    struct drop *drop = ctx;
    return state_drop_erase(state, drop->partition->number, ERASE_ROWS, &drop->freed_bytes, &drop->is_erased);
}

static void some_erased(struct drop *drop)
{
    struct partition *partition = drop->partition;
    atomic_fetch_add(&drops_of(partition->node)->freed_bytes, drop->freed_bytes);
    if (!drop->is_erased) {
        run_on_state(drop, erase_some, some_erased);
        return;
    }
    partition->holding->has_staged_rows = false;
    if (partition->holding->is_dropped) {
        log_text(partition->node->log, LOG_INFO, "erased the rows of a dropped replica", "partition %u",
                 partition->number);
    }
    finish(drop);
}

/* ---- step 4 ---- */

/* Only now: the group's progress is reported to other nodes, and must be on disk by then (node/peers/runs.h). */
static void reopen_group(struct drop *drop)
{
    struct partition *partition = drop->partition;
    struct raft_group_start start = {.term = drop->records[0].term,
                                     .vote = drop->records[0].index,
                                     .applied_index = drop->at.index,
                                     .applied_term = drop->at.term,
                                     .configuration = drop_configuration(partition->node->replica),
                                     .configuration_index = drop->at.index,
                                     .first_index = drop->at.index + 1};
    CHECK(raft_group_reopen(&partition->group, &start, clock_boot_ns(partition->node->clock)) == OK);
    free((void *)(uintptr_t)start.configuration.ptr);
    partition->mark = partition->at_start = 0;
    atomic_store(&partition->answered, 0);
    partition_publish(partition);
    run_on_state(drop, erase_some, some_erased);
}

static void log_written(struct log_batch *batch, enum err err)
{
    post_ended(container_of(batch, struct drop, log_batch), err);
}

static void restart_log(struct drop *drop)
{
    const struct partition *partition = drop->partition;
    uint16_t group = (uint16_t)partition->number;
    uint64_t term = raft_group_term(partition->group);
    bool is_later_term = drop->at.term > term; /* the replica has voted for nobody in it */
    drop->records[0] = (struct segment_record){.type = RECORD_HARD_STATE,
                                               .group = group,
                                               .term = is_later_term ? drop->at.term : term,
                                               .index = is_later_term ? 0 : raft_group_vote(partition->group)};
    drop->records[1] =
        (struct segment_record){.type = RECORD_LAST, .group = group, .index = drop->at.index, .term = drop->at.term};
    drop->log_batch =
        (struct log_batch){.records = drop->records, .len = ARRAY_LEN(drop->records), .done = log_written};
    drop->next = reopen_group;
    log_writer_submit(partition->node->log_writer, &drop->log_batch);
}

/* ---- step 3 ---- */

static void take_checkpoint(struct job *job)
{
    struct drop *drop = container_of(job, struct drop, checkpoint);
    drop->err = durable_point(drop->partition->node->durable);
}

static void checkpoint_taken(struct job *job)
{
    struct drop *drop = container_of(job, struct drop, checkpoint);
    struct node *node = drop->partition->node;
    if (durable_is_postponed(drop->err) && !atomic_load(&node->stopping)) { /* waits for room, like all writes */
        CHECK(job_submit(node->io_thread, job));
    } else {
        step_ended(drop);
    }
}

/* ---- step 2 ---- */

static enum err write_tombstone(void *ctx, struct state *state)
{
    const struct drop *drop = ctx;
    return state_drop(state, drop->partition->number, drop->at.index, drop->at.term);
}

static void tombstone_written(struct drop *drop)
{
    struct partition *partition = drop->partition;
    log_text(partition->node->log, LOG_INFO, "dropped a replica", "partition %u: other nodes hold it as of entry %llu",
             partition->number, (unsigned long long)drop->at.index);
    partition->holding->has_staged_rows = true;
    partition->node->listener->replaced(partition);
    drop->next = restart_log;
    drop->checkpoint =
        (struct job){.worker = &partition->home->worker, .work = take_checkpoint, .done = checkpoint_taken};
    CHECK(job_submit(partition->node->io_thread, &drop->checkpoint));
}

/* ---- when ---- */

static struct drop *drop_new(struct partition *partition)
{
    struct drop *drop = mem_zalloc(sizeof *drop);
    drop->partition = partition;
    partition->holding->drop = drop;
    atomic_fetch_add(&drops_of(partition->node)->under_way, 1);
    return drop;
}

static bool is_due(const struct partition *partition)
{
    const struct holding *holding = partition->holding;
    const struct raft_group *group = partition->group;
    return holding->is_unwanted && !holding->is_dropped && raft_group_last_index(group) > 0 &&
           holding_is_evicted(partition) && raft_group_committed(group).index <= holding->eviction.index &&
           raft_group_leader(group) == 0 && raft_group_is_at_rest(group) && partition->loads == 0 &&
           list_empty(&partition->senders) && clock_boot_ms(partition->node->clock) - holding->remote_ms >= GRACE_MS;
}

static void tend(struct partition *partition)
{
    struct holding *holding = partition->holding;
    if (!partition_is_outside(partition) || partition->stopped || holding->drop != NULL ||
        partition->receiver != NULL) {
        return;
    }
    if (holding->has_staged_rows) {
        run_on_state(drop_new(partition), erase_some, some_erased);
    } else if (is_due(partition)) {
        struct drop *drop = drop_new(partition);
        drop->at = holding->eviction;
        holding->is_dropped = true;
        run_on_state(drop, write_tombstone, tombstone_written);
    }
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    if (!partitions_any_remote(node) || damage_any(node->damage) || atomic_load(&node->log_failed) ||
        atomic_load(&node->stopping)) {
        return;
    }
    list_each(link, &worker->partitions)
    {
        tend(container_of(link, struct partition, link));
    }
}

/* The last checkpoint must come after the last step. */
static bool is_busy(struct node *node)
{
    return atomic_load(&node->stopping) && drop_is_under_way(node);
}

struct module drops_module = {
    .size = sizeof(struct drops), .worker_tick = tick, .needs_storage = true, .is_busy = is_busy};
