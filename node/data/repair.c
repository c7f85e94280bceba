#include "node/data/repair.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "actors/versions.h"
#include "node/base/limits.h"
#include "node/data/data_lock.h"
#include "node/data/repair_inner.h"
#include "node/data/volume.h"
#include "node/partition/apply.h"
#include "node/partition/command.h"
#include "node/peers/runs.h"
#include "storage/compaction.h"
#include "storage/map_size.h"
#include "storage/partition_metadata.h"
#include "storage/state_drop.h"
#include "storage/verified_file.h"

enum { SALVAGE_BATCH = 5000 };

/* ---- common parts ---- */

static bool fail(const char *what, enum err err)
{
    if (err != OK) {
        (void)fprintf(stderr, "belfry: %s: %s\n", what, err_code(err));
    }
    return err == OK;
}

enum err repair_read_directory(const char *data, const struct identity *identity, enum recovery_belief belief,
                               struct recovery *recovery)
{
    recovery->data = data;
    recovery->partitions = identity->partitions + 1;
    recovery->belief = belief;
    recovery->damage = damage_new(recovery->partitions);
    atomic_uint_fast64_t bytes_read = 0;
    recovery->bytes_read = &bytes_read;
    enum err err = recovery_run(recovery);
    recovery->bytes_read = NULL;
    (void)fail(recovery->why, err);
    return err;
}

void repair_close_directory(struct recovery *recovery)
{
    if (recovery->damage == NULL) {
        return; /* it was not read */
    }
    recovery_close(recovery, true);
    damage_free(recovery->damage);
}

/* ---- salvage ---- */

/* Copies the good rows into a new state. */
struct salvage {
    struct state *state;
    enum err err;
    uint64_t batch;
    uint64_t replica; /* this node's */
};

static void salvage_row(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value)
{
    struct salvage *salvage = ctx;
    if (salvage->err == OK && salvage->batch == 0) {
        salvage->err = state_begin(salvage->state);
    }
    if (salvage->err != OK) {
        return;
    }
    salvage->err = rows_put(state_rows(salvage->state, partition), table, key, value);
    salvage->batch++;
    if (salvage->err != OK) {
        state_abort(salvage->state);
    } else if (salvage->batch == SALVAGE_BATCH) {
        salvage->err = state_commit(salvage->state);
        salvage->batch = 0;
    }
}

/* If the metadata is lost, a tombstone shows as a partition without rows whose log has no entry. Outside a cluster that
 * can have tombstones, that is a partition which has lost everything. */
static bool was_dropped(struct salvage *salvage, const struct recovery *old, unsigned partition)
{
    struct raft_group_members members;
    struct bytes encoded;
    uint64_t index;
    if (old->books[partition].applied_index > 0) {
        return state_is_tombstone(&old->books[partition]);
    }
    return partition != 0 && old->last[partition] > 0 && old->begin[partition] == old->last[partition] &&
           partition_metadata_rows(state_partition_edit(salvage->state, partition)) == 0 &&
           old->books[0].version >= STATE_DROP_VERSION &&
           apply_configuration(state_rows(salvage->state, 0), &encoded, &index) == OK &&
           raft_group_members_decode(encoded, &members) == OK && members.len > 1;
}

/* The entry up to which the rows of a partition without metadata were flushed; index 0: unknown. Without the hint, a
 * checkpoint of the same transaction has the index, and the log its term. */
static struct raft_group_entry find_flushed(const struct recovery *old, unsigned partition)
{
    const struct applied_position *hint = &old->positions[partition];
    const struct raft_group_start *start = &old->starts[partition];
    uint64_t txn;
    if (hint->flushed_index > 0 || !old->status.has_point ||
        !tree_meta_txn(bytes_of(old->status.meta, sizeof old->status.meta), &txn) || txn != old->tree.txn) {
        return (struct raft_group_entry){.index = hint->flushed_index, .term = hint->flushed_term};
    }
    for (size_t i = 0; i < start->entries_len; i++) {
        if (start->entries[i].index == old->status.applied[partition]) {
            return start->entries[i];
        }
    }
    if (old->begin[partition] == old->status.applied[partition]) {
        return (struct raft_group_entry){.index = old->begin[partition], .term = old->begin_term[partition]};
    }
    return (struct raft_group_entry){0};
}

/* Replaces what is missing in a partition, as far as possible: its metadata, its configuration, and rows that the kinds
 * can derive from others. */
static enum err repair_partition(struct salvage *salvage, const struct recovery *old, unsigned partition)
{
    struct state_partition *metadata = state_partition_edit(salvage->state, partition);
    const struct state_partition *before = &old->books[partition];
    struct rows *rows = state_rows(salvage->state, partition);
    struct bytes encoded;
    uint64_t index;
    bool known = before->applied_index > 0;
    metadata->applied_index = known ? before->applied_index : old->last[partition];
    metadata->applied_term = known ? before->applied_term : old->last_term[partition];
    const struct raft_group_entry flushed = find_flushed(old, partition);
    if (!known && flushed.index > 0) { /* the rows lack the entries after it */
        metadata->applied_index = flushed.index;
        metadata->applied_term = flushed.term;
    }
    if (was_dropped(salvage, old, partition)) { /* with a configuration, the node would lead an empty partition */
        *metadata = state_tombstone(metadata->applied_index, metadata->applied_term);
        return OK;
    }
    metadata->now_ms = before->now_ms;
    metadata->order_ms = before->order_ms;
    metadata->order_index = before->order_index;
    metadata->version = before->version;
    metadata->terms = before->terms;
    if (metadata->applied_index > 0 && apply_configuration(rows, &encoded, &index) != OK) {
        struct raft_group_members sole = {.len = 1, .list[0] = {.replica = salvage->replica, .role = RAFT_GROUP_VOTER}};
        encoded = raft_group_members_encode(&sole);
        enum err err = apply_put_configuration(rows, 1, encoded);
        free((void *)(uintptr_t)encoded.ptr);
        TRY(err);
    }
    for (size_t k = 0; kinds[k] != NULL; k++) {
        if (kinds[k]->repair != NULL) {
            TRY(kinds[k]->repair(rows));
        }
    }
    uint64_t had = partition_metadata_rows(before), has = partition_metadata_rows(metadata);
    if (known && had == has) {
        return OK;
    }
    (void)printf("partition %u: %llu rows of %llu kept\n", partition, (unsigned long long)has, (unsigned long long)had);
    if (!known && flushed.index == 0 && metadata->applied_index > 0) {
        (void)printf("partition %u: the applied index is lost; assuming the end of the log, %llu\n", partition,
                     (unsigned long long)metadata->applied_index);
    }
    return OK;
}

static enum err repair(struct salvage *salvage, const struct recovery *old)
{
    enum err err = salvage->batch == 0 ? state_begin(salvage->state) : OK;
    for (unsigned p = 0; p < old->partitions && err == OK; p++) {
        err = repair_partition(salvage, old, p);
    }
    if (err != OK) {
        state_abort(salvage->state);
        return err;
    }
    return state_commit(salvage->state);
}

static enum err save_point_of_file(const char *data, const char *point_name, unsigned partitions)
{
    char path[PATH_MAX];
    struct state *state;
    disk_path(data, "state", path);
    struct state_options options = {.dir = path, .partitions = partitions, .map_bytes = map_size_bytes()};
    TRY(state_open(&options, &state));
    enum err err = durable_save_state(disk_posix(), data, "state", point_name, partitions, state);
    state_close(state);
    return err;
}

/* Makes a new state with every row whose checksum is right. */
static enum err salvage_state(const char *data, const struct identity *identity, struct recovery *out)
{
    char path[PATH_MAX];
    unsigned partitions = identity->partitions + 1;
    struct salvage salvage = {.replica = replica_of(identity->node)};
    disk_path(data, "state.new", path);
    struct state_options options = {.dir = path, .partitions = partitions, .map_bytes = map_size_bytes()};
    enum err err = state_open(&options, &salvage.state);
    if (err == OK) {
        out->row = salvage_row;
        out->ctx = &salvage;
        err = repair_read_directory(data, identity, BELIEVE_THE_FILE, out);
    }
    if (err == OK) {
        err = salvage.err == OK ? repair(&salvage, out) : salvage.err;
    }
    err =
        err == OK ? durable_save_state(disk_posix(), data, "state.new", "durable.new", partitions, salvage.state) : err;
    for (unsigned p = 0; p < partitions && err == OK; p++) {
        out->starts[p].applied_index = state_partition(salvage.state, p)->applied_index;
        out->starts[p].applied_term = state_partition(salvage.state, p)->applied_term;
    }
    state_close(salvage.state);
    return err;
}

/* Keeps the entries behind the applied ones, as far as they can be read without a gap. */
static enum err log_group(struct segments *log, const struct recovery *old, uint16_t group)
{
    const struct raft_group_start *start = &old->starts[group];
    uint64_t index = start->applied_index, kept = 0;
    TRY(segments_begin_group(log, group, old->highest_term[group] + 1, index, start->applied_term));
    for (size_t i = 0; i < start->entries_len; i++) {
        const struct raft_group_entry *entry = &start->entries[i];
        if (entry->index != index + 1) {
            continue; /* applied already, or behind a gap */
        }
        TRY(segments_add(log, &(struct segment_record){.type = RECORD_ENTRY,
                                                       .kind = entry->kind,
                                                       .group = group,
                                                       .index = ++index,
                                                       .term = entry->term,
                                                       .payload = entry->payload}));
        kept++;
    }
    (void)printf("partition %u: %llu entries are applied, %llu more kept; any later entries are lost\n", group,
                 (unsigned long long)start->applied_index, (unsigned long long)kept);
    return OK;
}

static enum err rewrite_log(const char *data, const struct recovery *old)
{
    char path[PATH_MAX], why[256];
    struct segments *log;
    disk_path(data, "log.new", path);
    struct segments_options options = {disk_posix(), path, old->partitions, (uint64_t)LIMIT_SEGMENT_MIB_MIN << 20};
    TRY(segments_open(&options, NULL, NULL, &log, why, sizeof why));
    enum err err = OK;
    for (uint16_t g = 0; g < old->partitions && err == OK; g++) {
        err = log_group(log, old, g);
    }
    err = err == OK ? segments_commit(log) : err;
    segments_close(log);
    return err;
}

/* ---- putting the new files in place ----
 * The mark is written when all new files are on the disk. Its text goes into the names of the damaged files. After that
 * every step can be repeated. */

static enum err set_aside(const char *data, const char *name, const char *stamp)
{
    struct disk *disk = disk_posix();
    char present[PATH_MAX], kept[PATH_MAX];
    disk_path(data, name, present);
    (void)snprintf(kept, sizeof kept, "%s/%s.damaged-%s", data, name, stamp);
    if (access(present, F_OK) != 0 || access(kept, F_OK) == 0) {
        return OK;
    }
    (void)printf("the corrupt %s is kept as %s\n", name, kept);
    return disk->rename(disk, present, kept);
}

static enum err put_in_place(const char *data, const char *name, const char *stamp)
{
    struct disk *disk = disk_posix();
    char fresh[PATH_MAX], present[PATH_MAX], fresh_name[64];
    (void)snprintf(fresh_name, sizeof fresh_name, "%s.new", name);
    disk_path(data, fresh_name, fresh);
    disk_path(data, name, present);
    if (!disk_exists(data, fresh_name)) {
        return OK;
    }
    TRY(set_aside(data, name, stamp));
    return disk->rename(disk, fresh, present);
}

enum err repair_finish(const char *data)
{
    struct disk *disk = disk_posix();
    struct buf mark = {0};
    char path[PATH_MAX], stamp[64] = "";
    disk_path(data, REPAIR_MARK, path);
    enum err err = disk_load(disk, path, sizeof stamp - 1, &mark);
    if (err == OK && mark.len > 0) {
        memcpy(stamp, mark.ptr, mark.len);
    }
    buf_free(&mark);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (!disk_exists(data, "durable.new") && disk_exists(data, "state.none")) {
        TRY(set_aside(data, "state", stamp)); /* the log holds everything */
        TRY(set_aside(data, "durable", stamp));
        disk_path(data, "running", path);
        err = disk->remove(disk, path);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    TRY(put_in_place(data, "state", stamp));
    TRY(put_in_place(data, "log", stamp));
    TRY(put_in_place(data, "durable", stamp));
    applied_file_remove(data); /* it may name entries that are lost */
    TRY(disk->sync_dir(disk, data));
    disk_path(data, "state.none", path);
    (void)disk->remove(disk, path);
    disk_path(data, REPAIR_MARK, path);
    TRY(disk->remove(disk, path));
    return disk->sync_dir(disk, data);
}

/* ---- recover ---- */

struct verdict {
    bool is_whole;
    bool is_state_ahead; /* it has applied entries that the log lacks */
    bool is_log_short;   /* it is empty, or ends before the checkpoint */
};

/* Reads the directory with another belief. A log without its last segments looks whole by itself. */
static struct verdict judge(const char *data, const struct identity *identity, enum recovery_belief belief)
{
    struct recovery recovery = {0};
    struct verdict verdict = {0};
    if (repair_read_directory(data, identity, belief, &recovery) == OK) {
        const struct durable_status *status = &recovery.status;
        verdict.is_whole = !damage_any(recovery.damage) && (belief != BELIEVE_THE_POINT || status->has_point);
        verdict.is_log_short = recovery.records == 0;
        for (unsigned p = 0; p < recovery.partitions; p++) {
            verdict.is_state_ahead = verdict.is_state_ahead || recovery.books[p].applied_index > recovery.last[p] ||
                                     recovery.positions[p].synced_index > recovery.last[p];
            verdict.is_log_short = verdict.is_log_short || (status->has_point && status->applied[p] > recovery.last[p]);
        }
    }
    repair_close_directory(&recovery);
    return verdict;
}

static enum err mark_crashed(const char *data)
{
    return disk_replace(disk_posix(), data, "running", BYTES_LIT("recovered\n"));
}

static enum err commit(const char *data)
{
    struct buf stamp = {0};
    buf_printf(&stamp, "%lld-%d", (long long)time(NULL), (int)getpid());
    enum err err = disk_posix()->sync_dir(disk_posix(), data);
    err = err == OK ? disk_replace(disk_posix(), data, REPAIR_MARK, buf_bytes(&stamp)) : err;
    buf_free(&stamp);
    return err == OK ? repair_finish(data) : err;
}

/* Something is lost. Takes the state's file if it is whole; otherwise its durable point; otherwise the good rows. Of
 * the log it keeps the entries that follow. */
static enum err recover_rest(const char *data, const struct identity *identity)
{
    struct recovery file = {0}, point = {0}, salvaged = {0};
    unsigned partitions = identity->partitions + 1;
    struct recovery *old = &file;
    enum err err = repair_read_directory(data, identity, BELIEVE_THE_FILE, &file);
    if (err == OK && !damage_in(file.damage, DAMAGE_STATE) && file.has_state) {
        err = save_point_of_file(data, "durable.new", partitions);
    } else if (err == OK) {
        old = &point;
        err = repair_read_directory(data, identity, BELIEVE_THE_POINT, &point);
        if (err == OK && (damage_in(point.damage, DAMAGE_STATE) || !point.status.has_point)) {
            old = &salvaged;
            err = salvage_state(data, identity, &salvaged);
        }
    }
    err = err == OK ? rewrite_log(data, old) : err;
    repair_close_directory(&file);
    repair_close_directory(&point);
    repair_close_directory(&salvaged);
    err = err == OK ? mark_crashed(data) : err; /* the next start goes back to the durable point, and replays the log */
    return err == OK ? commit(data) : err;
}

static enum err forget(const char *data, const char *name)
{
    char path[PATH_MAX];
    disk_path(data, name, path);
    enum err err = disk_posix()->remove(disk_posix(), path);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err recover(const char *data, const struct identity *identity)
{
    unsigned partitions = identity->partitions + 1;
    TRY(disk_remove_dir(data, "state.new")); /* from an interrupted recovery */
    TRY(disk_remove_dir(data, "log.new"));
    TRY(forget(data, "durable.new"));
    TRY(forget(data, "state.none"));
    const struct verdict point = judge(data, identity, BELIEVE_THE_POINT);
    const struct verdict file = judge(data, identity, BELIEVE_THE_FILE);
    if (point.is_whole && !point.is_log_short && !file.is_state_ahead) {
        (void)puts("nothing is lost: the state is rolled back to its checkpoint, and the log holds the rest");
        return mark_crashed(data);
    }
    if (file.is_whole && !file.is_log_short) {
        (void)puts("nothing is lost: the state and the log are intact");
        TRY(save_point_of_file(data, "durable", partitions));
        return mark_crashed(data);
    }
    const struct verdict log = judge(data, identity, BELIEVE_THE_LOG);
    bool is_log_best = log.is_whole && !point.is_state_ahead && !file.is_state_ahead;
    if (!is_log_best || log.is_log_short) {
        TRY(disk_replace(disk_posix(), data, RUNS_RECOVERED, BYTES_NONE));
        TRY(disk_replace(disk_posix(), data, REPAIR_NEEDS_BACKUP, BYTES_NONE));
    }
    if (!is_log_best) {
        return recover_rest(data, identity);
    }
    (void)puts(log.is_log_short ? "the state is lost, and the log is missing or incomplete: only what it holds is kept"
                                : "nothing is lost: the log holds everything");
    TRY(disk_replace(disk_posix(), data, "state.none", BYTES_NONE));
    return commit(data);
}

/* Whether a later release wrote some of the data. */
static bool is_later(const struct recovery *recovery)
{
    uint64_t index;
    for (unsigned p = 0; p < recovery->partitions; p++) {
        const struct raft_group_start *start = &recovery->starts[p];
        if (recovery->books[p].version > version_own() ||
            command_beyond(start->entries, start->entries_len, &index) != 0) {
            return true;
        }
    }
    return false;
}

static bool is_whole(const char *data, const struct identity *identity, bool *out_later)
{
    struct recovery recovery = {0};
    struct buf text = {0};
    bool whole =
        repair_read_directory(data, identity, BELIEVE_THE_RUN, &recovery) == OK && !damage_any(recovery.damage);
    if (recovery.damage != NULL) {
        *out_later = is_later(&recovery);
        damage_write(recovery.damage, "", &text);
        (void)printf("%.*s", (int)text.len, text.len > 0 ? (const char *)text.ptr : "");
    }
    buf_free(&text);
    repair_close_directory(&recovery);
    return whole;
}

static int recover_locked(const char *data)
{
    struct identity identity;
    bool later = false;
    if (disk_exists(data, RESTORE_MARK)) {
        (void)fprintf(stderr, "belfry: a restore was interrupted: run it again\n");
        return 1;
    }
    if (!fail("an interrupted recovery cannot be finished", repair_finish(data)) ||
        !fail("an interrupted compaction cannot be finished", compaction_recover(data)) ||
        !fail("the file identity is corrupt or missing, restore a backup",
              identity_read(disk_posix(), data, "identity", &identity))) {
        return 1;
    }
    if (is_whole(data, &identity, &later)) {
        (void)puts("no corruption found, nothing was changed");
        return 0;
    }
    if (later) {
        (void)fprintf(stderr,
                      "belfry: a later release than %s wrote this: recover with that one; nothing was changed\n",
                      version_release());
        return 1;
    }
    if (!fail("the file " VERIFIED_FILE " cannot be deleted", verified_file_remove(data)) ||
        !fail("the recovery is incomplete", recover(data, &identity))) {
        return 1;
    }
    bool whole = is_whole(data, &identity, &later);
    (void)puts(whole ? "recovered" : "still corrupt: restore a backup");
    return whole ? 0 : 1;
}

int repair_recover(const char *data)
{
    int lock = data_lock(data, LOCK_EX), code = 1;
    if (lock >= 0) {
        code = recover_locked(data);
        (void)close(lock);
    }
    return code;
}
