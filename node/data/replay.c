/* Applies committed log entries to the overlays of a state that is not written to. */
#include "node/data/replay.h"

#include "actors/versions.h"
#include "node/partition/apply.h"
#include "node/partition/command.h"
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

static enum err replay_partition(const struct recovery *recovery, struct state *state, uint16_t partition)
{
    const struct raft_group_start *start = &recovery->starts[partition];
    struct pending_skips skips = {0};
    enum err err = OK;
    for (size_t i = 0; i < start->entries_len; i++) {
        pending_skips_note(&skips, &start->entries[i]);
    }
    for (size_t i = 0; i < start->entries_len && start->entries[i].index <= start->commit_index && err == OK; i++) {
        if (start->entries[i].index == state_applied_index(state, partition) + 1) {
            err = replay_entry(state, partition, recovery->partitions - 1, &start->entries[i], &skips);
        }
    }
    pending_skips_close(&skips);
    return err;
}

static bool is_replayable(const struct recovery *recovery, unsigned partition)
{
    const struct raft_group_start *start = &recovery->starts[partition];
    uint64_t index;
    return start->commit_index > start->applied_index && damage_spares(recovery->damage, partition) &&
           recovery->books[partition].version <= version_own() &&
           command_beyond(start->entries, start->entries_len, &index) == 0;
}

enum err replay_committed(const struct recovery *recovery, struct state *state)
{
    for (unsigned p = 0; p < recovery->partitions; p++) {
        if (is_replayable(recovery, p)) {
            TRY(state_begin_overlays(state));
            TRY(replay_partition(recovery, state, (uint16_t)p));
        }
    }
    state_show(state);
    state_end_overlays(state);
    return OK;
}

enum err replay_directory(const char *data, unsigned partitions, struct state *state)
{
    if (!disk_exists(data, APPLIED_FILE)) {
        return OK;
    }
    struct recovery recovery = {.data = data, .partitions = partitions, .damage = damage_new(partitions)};
    enum err err = recovery_run(&recovery);
    if (err == OK) {
        err = replay_committed(&recovery, state);
    }
    recovery_close(&recovery, true);
    damage_free(recovery.damage);
    return err;
}
