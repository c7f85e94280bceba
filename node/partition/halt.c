/* Counts the crashes at an entry, and holds the entry back after the second. */
#include "node/partition/halt.h"

#include <stdio.h>

#include "cluster/raft_group_position.h"
#include "node/base/activity.h"
#include "node/base/executable.h"
#include "node/core/damage.h"
#include "node/partition/command.h"

/* For the crash handler. */
static const struct node *own_node;
static uint64_t own_build;

static void count_crash(const struct activity_facts *facts)
{
    if (facts->entry == 0 || damage_any(own_node->damage)) {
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
    uint64_t applied = state_partition(node->state, partition->number)->applied_index;
    if (record->index == 0 || (record->replica == node->replica && record->index > applied)) {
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
    activity_on_crash(count_crash);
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
    command_names(entry->payload, &kind, &operation);
    if (atomic_exchange(&partition->halt.index, entry->index) == 0) {
        add_to_total(partition, 1);
    }
    log_text(partition->node->log, LOG_ERROR, "partition halted",
             "partition %u: entry %llu (%s %s) cannot be applied; see docs/operations/halted-partitions.md",
             partition->number, (unsigned long long)entry->index, kind, operation);
    partition_fail_proposals(partition);
}

static bool must_wait(const struct halt *halt, const struct raft_group_entry *entry)
{
    return halt_record_names(&halt->record, entry) && halt_record_is_exhausted(&halt->record);
}

bool halt_holds(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct partition *partition = ctx;
    (void)group;
    if (LIKELY(!must_wait(&partition->halt, entry))) {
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
