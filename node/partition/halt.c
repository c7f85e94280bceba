/* Counts the crashes at an entry, and holds the entry back after the second. */
#include "node/partition/halt.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/system/skips.h"
#include "cluster/raft_group_held.h"
#include "cluster/raft_group_position.h"
#include "node/base/activity.h"
#include "node/base/executable.h"
#include "node/core/damage.h"
#include "node/loop/job_pool.h"
#include "node/partition/command.h"

/* For the crash handler. */
static const struct node *own_node;
static uint64_t own_build;

static void count_crash(const struct activity_facts *facts)
{
    if (damage_any(own_node->damage)) {
        return;
    }
    const struct halt_record *last = &own_node->partitions[facts->partition].halt.record;
    struct halt_record record = {
        .replica = own_node->replica, .index = facts->entry, .term = facts->term, .build = own_build, .crashes = 1};
    if (last->index == record.index && last->term == record.term && last->build == record.build) {
        record.crashes += last->crashes;
    }
    (void)halt_file_write(own_node->config.data, facts->partition, &record);
}

static enum err load(struct partition *partition)
{
    const struct node *node = partition->node;
    struct halt_record *record = &partition->halt.record;
    TRY(halt_file_read(node->config.data, partition->number, record));
    const struct state_partition *metadata = state_partition(node->state, partition->number);
    atomic_store(&partition->halt.blocks, metadata->counts[TABLE_BLOCKS]);
    if (record->index == 0 || (record->replica == node->replica && record->index > metadata->applied_index)) {
        return OK;
    }
    *record = (struct halt_record){0};
    return halt_file_remove(node->config.data, partition->number);
}

enum err halts_open(struct node *node, char *why, size_t why_cap)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        enum err err = load(&node->partitions[p]);
        if (err != OK) {
            (void)snprintf(why, why_cap, "%.200s/halt-%u cannot be used: see docs/operations/halted-partitions.md",
                           node->config.data, p);
            return err;
        }
    }
    own_node = node;
    own_build = executable_build_id();
    activity_on_crash(ACTIVITY_ENTRY, count_crash);
    return OK;
}

enum err halt_guard_apply(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    enum err err = apply_entry(ctx, state, group, entry);
    /* The state reports a bad checksum or page as damage before it returns the error. */
    if (UNLIKELY(err == ERR_CORRUPT) && !damage_any(container_of(ctx, struct node, data_partitions)->damage)) {
        apply_crash(group, entry);
    }
    return err;
}

static void add_to_total(const struct partition *partition, int change)
{
    atomic_fetch_add(&partition->node->partitions[0].halt.total, change);
}

static void begin(struct partition *partition, const struct raft_group_entry *entry)
{
    const char *kind, *operation;
    bool is_promised = halt_record_names(&partition->halt.record, entry) && partition->halt.record.promised != 0;
    command_names(entry->payload, &kind, &operation);
    atomic_store(&partition->halt.kind, kind);
    atomic_store(&partition->halt.operation, operation);
    if (atomic_exchange(&partition->halt.index, entry->index) == 0) {
        add_to_total(partition, 1);
    }
    log_text(partition->node->log, LOG_ERROR, "partition halted",
             "partition %u: entry %llu (%s %s) %s; see docs/operations/halted-partitions.md", partition->number,
             (unsigned long long)entry->index, kind, operation,
             is_promised ? "awaits the end of belfry partitions skip" : "cannot be applied");
    partition_fail_proposals(partition);
}

static bool must_wait(const struct halt *halt, const struct raft_group *group, const struct raft_group_entry *entry)
{
    if (halt->is_repairing) {
        return true;
    }
    /* A start must find the skip again, so it has to be synced here too. */
    uint64_t skip_at = halt->skips.len == 0 ? 0 : pending_skips_find(&halt->skips, entry->index);
    if (skip_at != 0) {
        return skip_at > raft_group_appliable_index(group);
    }
    return halt->promised == entry->index || (halt_record_names(&halt->record, entry) &&
                                              (halt->record.promised != 0 || halt_record_is_exhausted(&halt->record)));
}

bool halt_holds(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct partition *partition = ctx;
    if (LIKELY(!must_wait(&partition->halt, group, entry))) {
        return false;
    }
    if (halt_index(partition) != entry->index) {
        begin(partition, entry);
    }
    return true;
}

void halt_set_down(struct partition *partition, bool is_down)
{
    if (atomic_exchange(&partition->halt.is_down, is_down) != is_down) {
        add_to_total(partition, is_down ? 1 : -1);
    }
}

void halt_update(struct partition *partition)
{
    uint64_t index = halt_index(partition);
    if (index != 0 && raft_group_committed(partition->group).index >= index) {
        atomic_store(&partition->halt.index, 0);
        add_to_total(partition, -1);
        halt_set_down(partition, false);
        log_text(partition->node->log, LOG_INFO, "partition resumed", "partition %u: after entry %llu",
                 partition->number, (unsigned long long)index);
    }
}

/* ---- skipping ---- */

bool halt_take_skip(struct partition *partition, const struct raft_group_entry *entry)
{
    pending_skips_trim(&partition->halt.skips, entry->index);
    if (pending_skips_find(&partition->halt.skips, entry->index) == 0) {
        return false;
    }
    log_text(partition->node->log, LOG_WARN, "entry skipped", "partition %u: entry %llu", partition->number,
             (unsigned long long)entry->index);
    return true;
}

/* A skip cannot be skipped: replicas that replay the log would disagree on the entry that it names. */
bool halt_may_promise(const struct partition *partition)
{
    struct raft_group_entry entry;
    return atomic_load(&partition->applied) + 1 == halt_index(partition) && partition->receiver == NULL &&
           raft_group_entries(partition->group, halt_index(partition), 1, &entry) && pending_skips_target(&entry) == 0;
}

/* Rows that include a skipped entry cannot pass the skip. So a replica keeps its own while a skip is in its log, or may
 * still be committed from an earlier leader's. */
bool halt_accepts_snapshot(const struct partition *partition, uint64_t index)
{
    uint64_t halted_at = halt_index(partition);
    return halted_at != 0 && halted_at <= index && pending_skips_find(&partition->halt.skips, halted_at) <= index &&
           raft_group_has_committed_term(partition->group);
}

struct promise_job {
    struct job job;
    struct partition *partition;
    struct halt_record record;
    enum err err;
};

/* After the checkpoint no earlier entry is replayed, so none can crash and replace the record. */
static void write_promise(struct job *job)
{
    struct promise_job *promise = container_of(job, struct promise_job, job);
    struct node *node = promise->partition->node;
    promise->err = durable_point(node->durable);
    if (promise->err == OK && durable_index(node->durable, promise->partition->number) + 1 < promise->record.index) {
        promise->err = ERR_DISK_FULL; /* the overlay could not be flushed */
    }
    if (promise->err == OK) {
        promise->err = halt_file_write(node->config.data, promise->partition->number, &promise->record);
    }
}

static void promise_written(struct job *job)
{
    struct promise_job *promise = container_of(job, struct promise_job, job);
    struct partition *partition = promise->partition;
    partition->halt.is_syncing = false;
    if (promise->err == OK) {
        partition->halt.promise_synced = promise->record.index;
    } else {
        log_text(partition->node->log, LOG_WARN, "cannot store the promise to skip an entry", "partition %u: %s",
                 partition->number, err_code(promise->err));
    }
    free(promise);
}

void halt_promise(struct partition *partition)
{
    struct halt *halt = &partition->halt;
    struct raft_group_entry entry;
    if (halt->is_syncing || halt->promise_synced == halt_index(partition)) {
        return;
    }
    CHECK(raft_group_entries(partition->group, halt_index(partition), 1, &entry));
    struct promise_job *promise = mem_zalloc(sizeof *promise);
    promise->job = (struct job){.worker = &partition->home->worker, .work = write_promise, .done = promise_written};
    promise->partition = partition;
    promise->err = ERR_SHUTTING_DOWN; /* if the job never runs */
    promise->record =
        (struct halt_record){.replica = partition->node->replica, .index = entry.index, .term = entry.term};
    if (halt_record_names(&halt->record, &entry)) {
        promise->record = halt->record;
    }
    promise->record.promised = 1;
    halt->promised = entry.index;
    halt->is_syncing = true;
    CHECK(job_submit(partition->node->io_thread, &promise->job));
}
