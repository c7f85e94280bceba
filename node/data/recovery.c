#include "node/data/recovery.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/log.h"
#include "node/data/log_salvage.h"
#include "storage/state_overlays.h"

/* ---- how the last run ended ---- */

static enum err read_last_run(struct recovery *recovery)
{
    (void)snprintf(recovery->why, sizeof recovery->why, "the data directory %.300s cannot be read", recovery->data);
    enum err err = durable_status(disk_posix(), recovery->data, recovery->partitions, &recovery->status);
    if (err == ERR_CORRUPT) {
        if (recovery->belief == BELIEVE_THE_RUN) {
            damage_add(recovery->damage, DAMAGE_DURABLE, -1, "the checkpoint file `durable` is corrupt");
        }
        return OK;
    }
    return err;
}

/* ---- the state ---- */

static void on_fault(void *ctx, int partition, const char *text)
{
    struct recovery *recovery = ctx;
    damage_add(recovery->damage, DAMAGE_STATE, partition, text);
}

static void on_row(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value)
{
    struct recovery *recovery = ctx;
    recovery->row(recovery->ctx, partition, table, key, value);
}

/* After an orderly stop the newest transaction of the state is exactly the last durable point. If a damaged meta page
 * shows an older transaction, this check finds it. */
static void check_clean_state(struct recovery *recovery)
{
    uint64_t txn;
    struct bytes meta = bytes_of(recovery->status.meta, sizeof recovery->status.meta);
    if (recovery->status.start == DURABLE_CLEAN && recovery->status.has_point &&
        (!tree_meta_txn(meta, &txn) || txn != recovery->tree.txn)) {
        damage_add(recovery->damage, DAMAGE_STATE, -1,
                   "the node shut down gracefully, but the state's newest transaction does not match");
    }
}

/* Whether the last run neither took a durable point nor stopped in order. Then its state is not trusted, and the log
 * holds everything. */
static bool is_all_in_log(const struct recovery *recovery)
{
    const struct durable_status *seen = &recovery->status;
    bool unfinished = seen->start == DURABLE_CRASHED || seen->start == DURABLE_KILLED;
    return recovery->belief == BELIEVE_THE_LOG || (recovery->belief == BELIEVE_THE_RUN && unfinished &&
                                                   !seen->has_point && !damage_in(recovery->damage, DAMAGE_DURABLE));
}

static bool is_point_believed(const struct recovery *recovery)
{
    return recovery->status.has_point &&
           (recovery->belief == BELIEVE_THE_POINT ||
            (recovery->belief == BELIEVE_THE_RUN && recovery->status.start == DURABLE_CRASHED));
}

/* After a crash of the operating system, a disk that ignores flushes may have lost any page. */
static bool is_file_as_left(const struct durable_status *status)
{
    return status->has_point && (status->start == DURABLE_CLEAN || status->start == DURABLE_KILLED);
}

static enum err check_state(struct recovery *recovery)
{
    char path[PATH_MAX];
    const struct durable_status *seen = &recovery->status;
    disk_path(recovery->data, "state", path);
    recovery->from_log = is_all_in_log(recovery);
    if (recovery->from_log) {
        return OK;
    }
    struct state_check check = {.dir = path,
                                .partitions = recovery->partitions,
                                .meta =
                                    is_point_believed(recovery) ? bytes_of(seen->meta, sizeof seen->meta) : BYTES_NONE,
                                .is_first_layout = recovery->is_first_layout,
                                .fault = on_fault,
                                .row = recovery->row == NULL ? NULL : on_row,
                                .ctx = recovery,
                                .bytes_read = recovery->bytes_read,
                                .memory_bytes = recovery->memory_bytes,
                                .is_quick = recovery->is_deferred,
                                .books = recovery->books,
                                .sizes = recovery->sizes};
    (void)snprintf(recovery->why, sizeof recovery->why, "the state in %.300s cannot be read", path);
    enum err err = state_check_run(&check);
    recovery->tree = check.stats;
    recovery->has_state = err == OK;
    if (err == ERR_NOT_FOUND) {
        if (seen->has_point) {
            damage_add(recovery->damage, DAMAGE_STATE, -1, "the state file is missing");
        }
        return OK;
    }
    if (err == OK && recovery->belief == BELIEVE_THE_RUN) {
        check_clean_state(recovery);
    }
    if (err == OK && recovery->tree.file_bytes < seen->state_bytes) {
        damage_add(recovery->damage, DAMAGE_STATE, -1,
                   "the file is shorter than at the last checkpoint: it was truncated");
    }
    return err;
}

static void take_open_state(struct recovery *recovery)
{
    recovery->has_state = true;
    recovery->tree.txn = state_last_txn(recovery->open_state);
    for (unsigned g = 0; g < recovery->partitions; g++) {
        recovery->books[g] = *state_partition(recovery->open_state, g);
    }
}

/* ---- the log ---- */

static void note_term(struct recovery *recovery, const struct segment_record *record)
{
    bool has_term = record->type == RECORD_HARD_STATE || record->type == RECORD_ENTRY || record->type == RECORD_LAST;
    if (has_term && record->term > recovery->highest_term[record->group]) {
        recovery->highest_term[record->group] = record->term;
    }
    if (record->type == RECORD_HARD_STATE) {
        log_salvage_note_vote(&recovery->salvages[record->group], record);
    }
}

static uint64_t run_first(const struct raft_group_start *start, size_t run)
{
    return run == 0 ? start->first_index : start->runs[run - 1].last + 1;
}

/* Removes what the runs say about entries behind this one. */
static void cut_runs(struct raft_group_start *start, uint64_t last)
{
    while (start->runs_len > 0 && run_first(start, start->runs_len - 1) > last) {
        start->runs_len--;
    }
    if (start->runs_len > 0 && start->runs[start->runs_len - 1].last > last) {
        start->runs[start->runs_len - 1].last = last;
    }
}

/* Notes the term of every entry, applied or not. Afterwards the runs end with this entry. */
static void note_run(struct recovery *recovery, const struct segment_record *record)
{
    struct raft_group_start *start = &recovery->starts[record->group];
    size_t *cap = &recovery->run_caps[record->group];
    if (record->index == 0 || record->index - 1 > recovery->last[record->group]) {
        start->runs_len = 0; /* there is a gap */
    } else {
        cut_runs(start, record->index - 1);
    }
    if (start->runs_len == 0) {
        start->first_index = record->index;
    }
    if (start->runs_len == 0 || start->runs[start->runs_len - 1].term != record->term) {
        if (start->runs_len == *cap) {
            *cap = *cap == 0 ? 4 : *cap * 2;
            start->runs = mem_realloc(start->runs, *cap * sizeof *start->runs);
        }
        start->runs[start->runs_len++].term = record->term;
    }
    start->runs[start->runs_len - 1].last = record->index;
}

/* Cuts the runs at the applied entry. If they have a gap before it, nothing is left. */
static void end_runs(struct raft_group_start *start)
{
    cut_runs(start, start->applied_index);
    if (start->applied_index == 0 || start->runs_len == 0 ||
        start->runs[start->runs_len - 1].last != start->applied_index) {
        start->runs_len = 0;
        start->first_index = start->applied_index + 1;
    }
}

static void on_entry(struct recovery *recovery, const struct segment_record *record)
{
    struct raft_group_start *start = &recovery->starts[record->group];
    note_run(recovery, record);
    while (start->entries_len > 0 && start->entries[start->entries_len - 1].index >= record->index) {
        free((void *)(uintptr_t)start->entries[--start->entries_len].payload.ptr);
    }
    if (record->index <= start->applied_index) {
        return; /* the state has it already */
    }
    if (start->entries_len == recovery->caps[record->group]) {
        recovery->caps[record->group] = start->entries_len == 0 ? 16 : start->entries_len * 2;
        start->entries = mem_realloc(start->entries, recovery->caps[record->group] * sizeof *start->entries);
    }
    start->entries[start->entries_len++] =
        (struct raft_group_entry){record->index, record->term, record->kind,
                                  bytes_of(mem_copy(record->payload.ptr, record->payload.len), record->payload.len)};
}

static void on_beyond(void *ctx, const struct segment_record *record)
{
    struct recovery *recovery = ctx;
    struct raft_group_start *start = &recovery->starts[record->group];
    note_term(recovery, record);
    if (record->type == RECORD_ENTRY &&
        log_salvage_admit(&recovery->salvages[record->group], start, record, recovery->scan.gaps)) {
        on_entry(recovery, record);
    }
}

static void drop_entries(struct raft_group_start *start)
{
    while (start->entries_len > 0) {
        free((void *)(uintptr_t)start->entries[--start->entries_len].payload.ptr);
    }
}

/* A group's log begins here, because of an install, or because older segments were dropped. But if the record only
 * repeats what was read already, nothing changes. */
static void on_last(struct recovery *recovery, const struct segment_record *record)
{
    struct raft_group_start *start = &recovery->starts[record->group];
    bool anew = record->kind == RECORD_LAST_ANEW;
    if (!anew && record->index == recovery->last[record->group]) {
        return;
    }
    start->runs_len = 0;
    recovery->begin[record->group] = record->index;
    recovery->begin_term[record->group] = record->term;
    if (anew) {
        drop_entries(start);
    }
}

static void on_record(void *ctx, const struct segment_record *record)
{
    struct recovery *recovery = ctx;
    struct raft_group_start *start = &recovery->starts[record->group];
    note_term(recovery, record);
    recovery->records++;
    if (recovery->bytes_read != NULL) {
        atomic_fetch_add_explicit(recovery->bytes_read, record->payload.len, memory_order_relaxed);
    }
    recovery->clean = record->type == RECORD_CLEAN;
    switch ((enum segment_record_type)record->type) {
    case RECORD_HARD_STATE:
        start->term = record->term;
        start->vote = record->index;
        return;
    case RECORD_ENTRY: on_entry(recovery, record); break;
    case RECORD_LAST: on_last(recovery, record); break;
    case RECORD_SEGMENT:
    case RECORD_CLEAN:
    case RECORD_SEAL: return;
    }
    recovery->last[record->group] = record->index;
    recovery->last_term[record->group] = record->term;
}

static enum err read_log(struct recovery *recovery)
{
    disk_path(recovery->data, "log", recovery->log_dir);
    recovery->scan = (struct segment_scan){.disk = disk_posix(),
                                           .dir = recovery->log_dir,
                                           .groups = recovery->partitions,
                                           .each = on_record,
                                           .beyond = on_beyond,
                                           .ctx = recovery};
    enum err err = segment_scan_run(&recovery->scan);
    (void)snprintf(recovery->why, sizeof recovery->why, "%s", recovery->scan.why);
    if (err == ERR_CORRUPT) {
        damage_add(recovery->damage, DAMAGE_LOG, -1, recovery->why);
        return OK;
    }
    return err;
}

/* Finds the term of the newest applied entry in the log. Returns false if the log does not have it. */
static bool logged_term(const struct recovery *recovery, unsigned group, uint64_t *out)
{
    const struct raft_group_start *start = &recovery->starts[group];
    if (start->runs_len > 0) {
        *out = start->runs[start->runs_len - 1].term;
        return true;
    }
    *out = recovery->begin_term[group];
    return recovery->begin[group] == start->applied_index;
}

/* If the state was installed from another replica, and nothing was applied since, finds out whether the log knows.
 * First comes the switch of the state, then the record of it in the log, and entries follow the record. So if the log
 * ends before the installed entry, or has another entry there, it does not know yet. If it has the very same entry, it
 * can continue in either case. */
static void settle_install(struct recovery *recovery, unsigned group)
{
    struct raft_group_start *start = &recovery->starts[group];
    uint64_t installed = recovery->books[group].installed_index, term;
    if (installed > 0 && start->term < start->applied_term) {
        start->term = start->applied_term; /* this node had not heard of that term, so it has voted for nobody in it */
        start->vote = 0;
    }
    if (installed == 0 || installed != start->applied_index) {
        return;
    }
    bool known = logged_term(recovery, group, &term);
    if (recovery->last[group] < installed || (known && term != start->applied_term)) {
        drop_entries(start);
        start->runs_len = 0;
        start->first_index = installed + 1;
        recovery->last[group] = installed;
        recovery->last_term[group] = start->applied_term;
        recovery->restart_log[group] = true;
    }
}

/* Everything in the state must also be in the log, because entries are synced before they are flushed. */
static void check_log_fits(struct recovery *recovery)
{
    char text[256];
    if (damage_in(recovery->damage, DAMAGE_LOG)) {
        return;
    }
    if (recovery->status.start == DURABLE_CLEAN && !recovery->clean && recovery->belief == BELIEVE_THE_RUN) {
        damage_add(recovery->damage, DAMAGE_LOG, -1,
                   "the node shut down gracefully, but the log's last record is missing");
    }
    for (unsigned g = 0; g < recovery->partitions; g++) {
        const struct raft_group_start *start = &recovery->starts[g];
        if (damage_spares(recovery->damage, g) && recovery->last[g] != start->applied_index + start->entries_len) {
            (void)snprintf(
                text, sizeof text, "partition %u: the log ends at entry %llu, but %llu are applied and %zu are pending",
                g, (unsigned long long)recovery->last[g], (unsigned long long)start->applied_index, start->entries_len);
            damage_add(recovery->damage, DAMAGE_LOG, -1, text);
        } else if (damage_spares(recovery->damage, g) && recovery->last[g] < recovery->positions[g].synced_index) {
            (void)snprintf(text, sizeof text, "partition %u: the log ends at entry %llu, but %llu were synced", g,
                           (unsigned long long)recovery->last[g],
                           (unsigned long long)recovery->positions[g].synced_index);
            damage_add(recovery->damage, DAMAGE_LOG, -1, text);
        }
    }
}

/* Call it before the log is read, to which a running node may be adding. The synced indexes extend the state's newest
 * transaction, so they count only where that one does. */
static void read_positions(struct recovery *recovery)
{
    uint64_t txn;
    recovery->positions = applied_file_read(recovery->data, recovery->partitions, &txn);
    for (unsigned g = 0; g < recovery->partitions; g++) {
        struct applied_position *position = &recovery->positions[g];
        if (txn != recovery->tree.txn) {
            position->flushed_index = position->flushed_term = 0;
        }
        if (txn != recovery->tree.txn || is_point_believed(recovery)) {
            position->synced_index = 0;
        }
    }
}

/* An entry with the term of an applied one, and no higher index, comes from the same leader's log. So it is committed,
 * with all before it (Raft's Log Matching). */
static void find_committed(struct recovery *recovery)
{
    for (unsigned g = 0; g < recovery->partitions; g++) {
        struct raft_group_start *start = &recovery->starts[g];
        struct applied_position *position = &recovery->positions[g];
        for (size_t i = 0; i < start->entries_len && start->entries[i].index <= position->index; i++) {
            if (start->entries[i].term == position->term) {
                start->commit_index = start->entries[i].index;
            }
        }
        position->index = start->commit_index;
    }
}

enum err recovery_run(struct recovery *recovery)
{
    unsigned count = recovery->partitions;
    recovery->sizes = mem_zalloc(count * sizeof *recovery->sizes);
    recovery->books = mem_zalloc(count * sizeof *recovery->books);
    recovery->starts = mem_zalloc(count * sizeof *recovery->starts);
    recovery->salvages = mem_zalloc(count * sizeof *recovery->salvages);
    recovery->caps = mem_zalloc(count * sizeof *recovery->caps);
    recovery->run_caps = mem_zalloc(count * sizeof *recovery->run_caps);
    recovery->last = mem_zalloc(count * sizeof *recovery->last);
    recovery->last_term = mem_zalloc(count * sizeof *recovery->last_term);
    recovery->highest_term = mem_zalloc(count * sizeof *recovery->highest_term);
    recovery->begin = mem_zalloc(count * sizeof *recovery->begin);
    recovery->begin_term = mem_zalloc(count * sizeof *recovery->begin_term);
    recovery->restart_log = mem_zalloc(count * sizeof *recovery->restart_log);
    TRY(read_last_run(recovery));
    recovery->is_deferred = recovery->hinted_sizes != NULL && is_file_as_left(&recovery->status);
    if (recovery->is_deferred) {
        memcpy(recovery->sizes, recovery->hinted_sizes, count * sizeof *recovery->sizes);
    }
    if (recovery->open_state != NULL) {
        take_open_state(recovery);
    } else {
        TRY(check_state(recovery));
    }
    for (unsigned g = 0; g < count; g++) {
        recovery->starts[g].applied_index = recovery->books[g].applied_index;
        recovery->starts[g].applied_term = recovery->books[g].applied_term;
        recovery->highest_term[g] = recovery->books[g].applied_term;
    }
    read_positions(recovery);
    TRY(read_log(recovery));
    for (unsigned g = 0; g < count; g++) {
        end_runs(&recovery->starts[g]);
        settle_install(recovery, g);
    }
    check_log_fits(recovery);
    find_committed(recovery);
    if (recovery->is_deferred && damage_any(recovery->damage)) { /* a read-only node must know what it can serve */
        recovery->is_deferred = false;
        TRY(check_state(recovery));
    }
    return OK;
}

static bool is_any_restarted(const struct recovery *recovery)
{
    for (unsigned g = 0; g < recovery->partitions; g++) {
        if (recovery->restart_log[g]) {
            return true;
        }
    }
    return false;
}

static enum err log_restarts(const struct recovery *recovery, struct segments *log)
{
    for (uint16_t g = 0; g < recovery->partitions; g++) {
        const struct raft_group_start *start = &recovery->starts[g];
        struct segment_record state = {
            .type = RECORD_HARD_STATE, .group = g, .term = start->term, .index = start->vote};
        struct segment_record last = {
            .type = RECORD_LAST, .group = g, .term = start->applied_term, .index = start->applied_index};
        if (recovery->restart_log[g]) {
            TRY(segments_add(log, &state));
            TRY(segments_add(log, &last));
        }
    }
    return segments_commit(log);
}

enum err recovery_restart_logs(struct recovery *recovery, struct state *state, struct segments *log)
{
    if (!is_any_restarted(recovery)) {
        return OK;
    }
    /* A log that begins anew must never meet a state from before the switch, but the last run may have been killed when
     * its last durable point was older than the switch. The state is not written to before this run takes its own
     * point, so this one need not be pinned. */
    TRY(durable_save_state(disk_posix(), recovery->data, "state", "durable", recovery->partitions, state));
    return log_restarts(recovery, log);
}

void recovery_close(struct recovery *recovery, bool payloads)
{
    for (unsigned g = 0; recovery->starts != NULL && g < recovery->partitions; g++) {
        struct raft_group_start *start = &recovery->starts[g];
        for (size_t i = 0; i < start->entries_len && payloads; i++) {
            free((void *)(uintptr_t)start->entries[i].payload.ptr);
        }
        free(start->entries);
        free(start->runs);
        free((void *)(uintptr_t)start->configuration.ptr);
    }
    segment_scan_close(&recovery->scan);
    free(recovery->status.applied);
    free(recovery->positions);
    free(recovery->sizes);
    free(recovery->books);
    free(recovery->starts);
    free(recovery->salvages);
    free(recovery->caps);
    free(recovery->run_caps);
    free(recovery->last);
    free(recovery->last_term);
    free(recovery->highest_term);
    free(recovery->begin);
    free(recovery->begin_term);
    free(recovery->restart_log);
}
