/* Applies committed log entries to the overlays of a state that is not written to. */
#include "node/data/replay.h"

#include <stdio.h>
#include <sys/param.h>

#include "actors/versions.h"
#include "node/core/crash_file.h"
#include "node/core/identity.h"
#include "node/partition/apply.h"
#include "node/partition/command.h"
#include "node/partition/halt_file.h"
#include "node/partition/pending_skips.h"
#include "storage/state_overlays.h"

static enum err replay_entry(struct state *state, uint16_t partition, unsigned data_partitions,
                             const struct raft_group_entry *logged, const struct pending_skips *skips)
{
    struct apply_entry entry = {.kind = logged->kind,
                                .index = logged->index,
                                .term = logged->term,
                                .payload = logged->payload,
                                .is_skipped = pending_skips_find(skips, logged->index) != 0};
    return apply_offline(state, partition, data_partitions, &entry);
}

struct replay {
    const struct recovery *recovery;
    struct state *state;
    uint64_t replica;
    bool is_sole_voter; /* of the partition under way, at the end of its log */
    struct replay_report *report;
};

static void report_shortfall(const struct replay *replay, unsigned partition, const char *reason)
{
    if (replay->is_sole_voter && replay->report->shortfall[0] == 0) {
        (void)snprintf(replay->report->shortfall, REPLAY_REASON_BYTES, "partition %u: %s", partition, reason);
    }
}

static bool has_sole_voter(struct bytes configuration, uint64_t replica)
{
    struct raft_group_members members;
    if (raft_group_members_decode(configuration, &members) != OK) {
        return false;
    }
    for (unsigned i = 0; i < members.len; i++) {
        if ((members.list[i].role == RAFT_GROUP_VOTER) != (members.list[i].replica == replica)) {
            return false;
        }
    }
    return members.len > 0;
}

/* A membership is in force from its own entry on. */
static uint64_t find_commit_index(struct replay *replay, unsigned partition)
{
    const struct raft_group_start *start = &replay->recovery->starts[partition];
    uint64_t commit_index = start->commit_index;
    struct bytes stored;
    uint64_t stored_index;
    replay->is_sole_voter = apply_configuration(state_rows(replay->state, partition), &stored, &stored_index) == OK &&
                            has_sole_voter(stored, replay->replica);
    for (size_t i = 0; i < start->entries_len; i++) {
        if (start->entries[i].kind == ENTRY_CHANGE) {
            replay->is_sole_voter = has_sole_voter(start->entries[i].payload, replay->replica);
        }
        if (replay->is_sole_voter) {
            commit_index = MAX(commit_index, start->entries[i].index);
        }
    }
    return commit_index;
}

static enum err replay_entries(const struct replay *replay, uint16_t partition, uint64_t commit_index,
                               const struct pending_skips *skips)
{
    const struct raft_group_start *start = &replay->recovery->starts[partition];
    struct halt_record halt;
    if (halt_file_read(replay->recovery->data, partition, &halt) != OK) {
        report_shortfall(replay, partition, "its halt file cannot be read. See docs/operations/halted-partitions.md");
        halt = (struct halt_record){0};
        commit_index = start->commit_index;
    }
    for (size_t i = 0; i < start->entries_len && start->entries[i].index <= commit_index; i++) {
        const struct raft_group_entry *entry = &start->entries[i];
        bool was_applied = entry->index <= start->commit_index;
        if (halt_record_names(&halt, entry) && !was_applied && pending_skips_find(skips, entry->index) == 0) {
            if (halt.crashes < CRASHES_MAX && halt.promised == 0) {
                report_shortfall(replay, partition, "an entry has crashed the node once. Start the node first");
            }
            break;
        }
        if (entry->index == state_applied_index(replay->state, partition) + 1) {
            TRY(replay_entry(replay->state, partition, replay->recovery->partitions - 1, entry, skips));
        }
    }
    return OK;
}

static enum err replay_partition(struct replay *replay, uint16_t partition)
{
    const struct recovery *recovery = replay->recovery;
    const struct raft_group_start *start = &recovery->starts[partition];
    uint64_t commit_index = find_commit_index(replay, partition);
    uint64_t index;
    if (damage_in(recovery->damage, DAMAGE_LOG)) {
        report_shortfall(replay, partition, "the log is corrupt or unreadable. `belfry verify` shows details");
    }
    if (commit_index <= start->applied_index) {
        return OK;
    }
    if (recovery->books[partition].version > version_own() ||
        command_beyond(start->entries, start->entries_len, &index) != 0) {
        report_shortfall(replay, partition, "a later release wrote its log. Use that release");
        return OK;
    }
    struct pending_skips skips = {0};
    for (size_t i = 0; i < start->entries_len; i++) {
        pending_skips_note(&skips, &start->entries[i]);
    }
    enum err err = replay_entries(replay, partition, commit_index, &skips);
    pending_skips_close(&skips);
    if (err != OK) {
        report_shortfall(replay, partition, "its log cannot be applied. `belfry verify` shows details");
    }
    return err;
}

enum err replay_committed(const struct recovery *recovery, struct state *state, struct replay_report *report)
{
    struct identity identity;
    struct replay replay = {.recovery = recovery, .state = state, .report = report};
    if (identity_read(disk_posix(), recovery->data, "identity", &identity) == OK) {
        replay.replica = replica_of(identity.node);
    }
    TRY(state_begin_overlays(state));
    /* Until its first start, a restored node has acknowledged nothing, and its state equals the backup. */
    for (unsigned p = 0; p < recovery->partitions && !recovery->status.restored; p++) {
        if (damage_spares(recovery->damage, p)) {
            TRY(replay_partition(&replay, (uint16_t)p));
        }
    }
    state_show(state);
    state_end_overlays(state);
    return OK;
}

enum err replay_directory(const char *data, unsigned partitions, struct state *state, struct replay_report *report)
{
    TRY(state_begin_overlays(state));
    struct recovery recovery = {
        .data = data, .partitions = partitions, .damage = damage_new(partitions), .open_state = state};
    enum err read_err = recovery_run(&recovery);
    if (read_err != OK) {
        damage_add(recovery.damage, DAMAGE_LOG, -1, recovery.why);
    }
    enum err err = replay_committed(&recovery, state, report);
    recovery_close(&recovery, true);
    damage_free(recovery.damage);
    return read_err != OK ? read_err : err;
}
