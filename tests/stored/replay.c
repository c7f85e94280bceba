/* belfry_replay DATA SCRATCH VERSION: applies the log of the stopped node in DATA with today's reducers to an empty
 * state in SCRATCH, as far as that node had applied it. It prints, one fact a line (tests/fixtures/replay.py reads
 * them):
 *
 *   binary FORMAT VERSION     the numbers of this binary
 *   stored KEY VALUE          a row in DATA, as LMDB holds it, in hexadecimal
 *   replayed KEY VALUE        the same in SCRATCH
 *   history TABLE DIGEST      of the table's content after every entry, so also of rows that were deleted later
 *   applied KIND.OP           the log has such a command
 *   mismatch TEXT             an entry that today's code cannot apply, or encodes differently
 *   fields { ... }            a field table that the reducers pack or unpack
 *
 * and the lines of layout.h and spending.h. The linker wraps field_pack and field_unpack, because most field tables
 * are static. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "actors/versions.h"
#include "node/core/format.h"
#include "node/core/identity.h"
#include "node/partition/apply.h"
#include "node/partition/command.h"
#include "node/partition/pending_skips.h"
#include "storage/row.h"
#include "storage/segment_scan.h"
#include "storage/state_inner.h"
#include "tests/stored/layout.h"
#include "tests/stored/spending.h"

enum { FIELD_TABLES_MAX = 1024, MAP_BYTES = 1 << 30 };

static void require(enum err err, const char *what)
{
    if (err != OK) {
        (void)fprintf(stderr, "belfry_replay: cannot %s: %s\n", what, err_code(err));
        exit(1);
    }
}

/* ---- the field tables in use ---- */

static unsigned described_version;

static void note_fields(const struct field *fields)
{
    static const struct field *seen[FIELD_TABLES_MAX];
    size_t i = 0;
    while (seen[i] != NULL && seen[i] != fields) {
        i++;
    }
    CHECK(i + 1 < ARRAY_LEN(seen));
    if (seen[i] == NULL) {
        seen[i] = fields;
        layout_print_fields("fields", fields, described_version);
    }
}

void real_pack(struct buf *out, const struct field *fields, const void *in) __asm__("__real_field_pack");
void noting_pack(struct buf *out, const struct field *fields, const void *in) __asm__("__wrap_field_pack");
enum err real_unpack(const struct field *fields, struct bytes packed, void *out) __asm__("__real_field_unpack");
enum err noting_unpack(const struct field *fields, struct bytes packed, void *out) __asm__("__wrap_field_unpack");

void noting_pack(struct buf *out, const struct field *fields, const void *in)
{
    note_fields(fields);
    real_pack(out, fields, in);
}

enum err noting_unpack(const struct field *fields, struct bytes packed, void *out)
{
    note_fields(fields);
    return real_unpack(fields, packed, out);
}

/* ---- the history of each table ---- */

/* It depends on the rows between entries alone, not on the order or number of the writes within one. */
static struct {
    const struct rows_ops *real;
    uint64_t change[STATE_TABLES]; /* of the table's set hash, by the entry at hand */
    uint64_t digest[STATE_TABLES];
} history;

static uint64_t row_digest(struct bytes key, struct bytes value)
{
    return XXH3_64bits_withSeed(value.ptr, value.len, XXH3_64bits(key.ptr, key.len));
}

static void subtract_row(struct rows *rows, uint8_t table, struct bytes key)
{
    struct bytes old;
    if (history.real->get(rows, table, key, &old) == OK) {
        history.change[table] -= row_digest(key, old);
    }
}

static enum err recording_put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    subtract_row(rows, table, key);
    history.change[table] += row_digest(key, value);
    return history.real->put(rows, table, key, value);
}

static enum err recording_del(struct rows *rows, uint8_t table, struct bytes key)
{
    subtract_row(rows, table, key);
    return history.real->del(rows, table, key);
}

static enum err apply_recorded(struct state *state, unsigned data_partitions, uint16_t group, struct apply_entry *entry)
{
    struct rows *rows = state_rows(state, group);
    struct rows_ops recording = *rows->ops;
    recording.put = recording_put;
    recording.del = recording_del;
    history.real = rows->ops;
    rows->ops = &recording;
    enum err err = apply_entry(&data_partitions, state, group, entry);
    rows->ops = history.real;
    for (unsigned table = 0; table < STATE_TABLES; table++) {
        if (history.change[table] != 0) {
            const uint64_t step[] = {history.digest[table], group, entry->index, history.change[table]};
            history.digest[table] = XXH3_64bits(step, sizeof step);
            history.change[table] = 0;
        }
    }
    return err;
}

/* ---- entries ---- */

/* Decodes the entry and encodes it again, as the leader would. Returns malloc'd bytes; none if it cannot be decoded. */
static struct bytes encode_again(const struct apply_entry *entry)
{
    struct raft_group_members members;
    struct command command;
    struct buf params = {0};
    if (entry->kind == ENTRY_CHANGE) {
        return raft_group_members_decode(entry->payload, &members) == OK ? raft_group_members_encode(&members)
                                                                         : BYTES_NONE;
    }
    if (command_check(entry->payload) != OK || command_decode(entry->payload, &command) != OK) {
        return BYTES_NONE;
    }
    (void)printf("applied %u.%u\n", command.kind, command.op);
    const struct op *op = command_op(entry->payload);
    if (op->in != NULL) {
        void *in = mem_zalloc(op->in_size);
        require(field_unpack(op->in, command.params, in), "unpack a checked command");
        field_pack(&params, op->in, in);
        command.params = buf_bytes(&params);
        free(in);
    }
    struct bytes encoded = command_encode(&command);
    command_stamp(encoded, command.stamp, command.order_ms);
    buf_free(&params);
    return encoded;
}

static const char *operation_of(const struct apply_entry *entry)
{
    const struct op *op = entry->kind == ENTRY_COMMAND ? command_op(entry->payload) : NULL;
    return op != NULL ? op->name : "no known command";
}

static void print_mismatch(uint16_t group, const struct apply_entry *entry, const char *what)
{
    (void)printf("mismatch entry %llu of partition %u (%s): %s\n", (unsigned long long)entry->index, group,
                 operation_of(entry), what);
}

static void check_encoding(uint16_t group, const struct apply_entry *entry)
{
    if (entry->kind == ENTRY_BARRIER) {
        return;
    }
    struct bytes again = encode_again(entry);
    if (!bytes_eq(again, entry->payload)) {
        print_mismatch(group, entry, again.len == 0 ? "cannot be decoded" : "is encoded differently");
    }
    free((void *)(uintptr_t)again.ptr);
}

/* ---- the log ---- */

struct group_log {
    struct apply_entry *entries; /* from index 1 on; payloads are in the arena */
    size_t len, cap;
};

struct loader {
    struct group_log *groups;
    struct arena arena;
};

static void load_record(void *ctx, const struct segment_record *record)
{
    struct loader *loader = ctx;
    if (record->type != RECORD_ENTRY) {
        return;
    }
    struct group_log *log = &loader->groups[record->group];
    require(record->index >= 1 && record->index <= log->len + 1 ? OK : ERR_NOT_FOUND, "find the log's first entries");
    if (log->len == log->cap) {
        log->cap = 2 * log->cap + 64;
        log->entries = mem_realloc(log->entries, log->cap * sizeof *log->entries);
    }
    log->len = record->index; /* it replaces any entries from there on */
    log->entries[log->len - 1] = (struct apply_entry){.kind = record->kind,
                                                      .index = record->index,
                                                      .term = record->term,
                                                      .payload = arena_copy(&loader->arena, record->payload)};
}

static void load_log(const char *data, unsigned groups, struct loader *loader)
{
    char path[PATH_MAX];
    disk_path(data, "log", path);
    struct segment_scan scan = {
        .disk = disk_posix(), .dir = path, .groups = groups, .each = load_record, .ctx = loader};
    loader->groups = mem_zalloc(groups * sizeof *loader->groups);
    require(segment_scan_run(&scan), "read the log");
    segment_scan_close(&scan);
}

static void mark_skipped(const struct group_log *log)
{
    for (size_t i = 0; i < log->len; i++) {
        const struct apply_entry *entry = &log->entries[i];
        uint64_t target =
            pending_skips_target(&(struct raft_group_entry){.kind = entry->kind, .payload = entry->payload});
        if (target != 0 && target <= i) {
            log->entries[target - 1].is_skipped = true;
        }
    }
}

/* Does what the state writer does, and stops at the first entry that fails. */
static void replay_group(struct state *state, unsigned data_partitions, uint16_t group, const struct group_log *log,
                         uint64_t until)
{
    require(until <= log->len ? OK : ERR_NOT_FOUND, "find all applied entries in the log");
    mark_skipped(log);
    for (size_t i = 0; i < until; i++) {
        struct apply_entry *entry = &log->entries[i];
        struct state_partition *metadata = state_partition_edit(state, group);
        check_encoding(group, entry);
        enum err err = apply_recorded(state, data_partitions, group, entry);
        apply_drop(NULL, entry);
        spending_print_entry(group, entry->index, operation_of(entry));
        if (err != OK) {
            print_mismatch(group, entry, "cannot be applied");
            return;
        }
        metadata->applied_index = entry->index;
        metadata->applied_term = entry->term;
    }
}

/* The notes of terms are compared like rows, except for what the log does not tell: that a release up to 0.8.0 has
 * applied entries, and the bit of an id that says which process has proposed the term. */
static void adopt_terms(struct term_history *replayed, const struct term_history *stored)
{
    enum { ID_IS_SOLE = 1 };
    if (stored->len == 0 || stored->first_term != 0) {
        *replayed = *stored;
    }
    for (unsigned i = 0; i < stored->len; i++) {
        replayed->notes[i].id |= stored->notes[i].id & ID_IS_SOLE;
    }
}

/* ---- states ---- */

static struct state *open_state(const char *dir, unsigned groups, bool read_only)
{
    char path[PATH_MAX];
    struct state *state;
    disk_path(dir, "state", path);
    struct state_options options = {.dir = path, .partitions = groups, .map_bytes = MAP_BYTES, .read_only = read_only};
    require(state_open(&options, &state), "open a state");
    return state;
}

static void print_hex(const MDB_val *bytes, char end)
{
    for (size_t i = 0; i < bytes->mv_size; i++) {
        const uint8_t byte = ((const uint8_t *)bytes->mv_data)[i];
        (void)putchar_unlocked("0123456789abcdef"[byte >> 4]);
        (void)putchar_unlocked("0123456789abcdef"[byte & 15]);
    }
    (void)putchar_unlocked(end);
}

/* Past state.h, so that prefixes, checksums and metadata rows are compared too. */
static void print_rows(const char *label, const struct state *state)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    MDB_dbi dbi;
    MDB_val key, value;
    CHECK(mdb_txn_begin(state->env, NULL, MDB_RDONLY, &txn) == 0);
    CHECK(mdb_dbi_open(txn, NULL, 0, &dbi) == 0 && mdb_cursor_open(txn, dbi, &cursor) == 0);
    while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
        (void)printf("%s ", label);
        print_hex(&key, ' ');
        print_hex(&value, '\n');
    }
    mdb_cursor_close(cursor);
    mdb_txn_abort(txn);
}

int main(int argc, char **argv)
{
    struct identity identity;
    struct loader loader = {0};
    if (argc != 4) {
        (void)fprintf(stderr, "usage: belfry_replay DATA SCRATCH VERSION\n");
        return 2;
    }
    described_version = (unsigned)strtoul(argv[3], NULL, 10);
    (void)printf("binary %d %u\n", FORMAT, version_own());
    layout_print(described_version);

    require(identity_read(disk_posix(), argv[1], "identity", &identity), "read the identity");
    unsigned groups = identity.partitions + 1;
    struct state *stored = open_state(argv[1], groups, true), *replayed = open_state(argv[2], groups, false);
    load_log(argv[1], groups, &loader);
    require(state_begin(replayed), "begin a transaction");
    for (unsigned group = 0; group < groups; group++) {
        replay_group(replayed, identity.partitions, (uint16_t)group, &loader.groups[group],
                     state_partition(stored, group)->applied_index);
        adopt_terms(&state_partition_edit(replayed, group)->terms, &state_partition(stored, group)->terms);
        free(loader.groups[group].entries);
    }
    require(state_commit(replayed), "commit");

    spending_print_summary();
    print_rows("stored", stored);
    print_rows("replayed", replayed);
    for (unsigned table = 0; table < STATE_TABLES; table++) {
        if (history.digest[table] != 0) {
            (void)printf("history %u %016llx\n", table, (unsigned long long)history.digest[table]);
        }
    }
    state_close(stored);
    state_close(replayed);
    free(loader.groups);
    arena_close(&loader.arena);
    return 0;
}
