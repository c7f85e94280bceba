/* Pins a snapshot of the state, and verifies a slice of its pages and rows. */
#include "storage/state_scrub.h"

#include <stdio.h>
#include <unistd.h>

#include "storage/disk.h"
#include "storage/partition_metadata.h"
#include "storage/state_inner.h"
#include "storage/tree.h"

enum { PIN_ATTEMPTS = 100, NO_PREFIX = 0x10000 };
_Static_assert((int)SCRUB_KEY_BYTES == (int)ROW_KEY_MAX, "a slice can end at any key");

struct slice_run {
    struct state_slice *slice;
    unsigned partitions;
    struct tree_range range;
    struct scrub_key next;
    /* The slot that is being read. Its metadata row comes first, so that is zero if the slice began within the slot. */
    unsigned prefix;
    struct state_partition metadata, seen;
};

/* ---- the snapshot ---- */

static enum err newest_txn_id(struct state *state, size_t *out)
{
    MDB_txn *txn;
    TRY(state_err_of(mdb_txn_begin(state->env, NULL, MDB_RDONLY, &txn)));
    *out = mdb_txn_id(txn);
    mdb_txn_abort(txn);
    return OK;
}

/* The second commit after `txn` overwrites its meta page. If not even the first has ended after the read, the copy is
 * not torn. Errors: ERR_OVERLOADED (one has ended), ERR_IO. */
static enum err copy_meta(struct state *state, MDB_txn *txn, uint8_t *out_meta)
{
    size_t id = mdb_txn_id(txn), newest;
    uint64_t stored;
    int fd;
    CHECK(mdb_env_get_fd(state->env, &fd) == 0);
    if (pread(fd, out_meta, STATE_META_BYTES, (off_t)((id & 1) * STATE_META_BYTES)) != STATE_META_BYTES) {
        return ERR_IO;
    }
    TRY(newest_txn_id(state, &newest));
    if (newest != id) {
        return ERR_OVERLOADED;
    }
    /* The walk reports a page that is no meta page. That of another transaction would name pages that nothing pins. */
    return !tree_meta_txn(bytes_of(out_meta, STATE_META_BYTES), &stored) || stored == id ? OK : ERR_IO;
}

static enum err pin_snapshot(struct state *state, MDB_txn **out_txn, uint8_t *out_meta)
{
    enum err err = ERR_OVERLOADED;
    for (int i = 0; i < PIN_ATTEMPTS && err == ERR_OVERLOADED; i++) {
        TRY(state_err_of(mdb_txn_begin(state->env, NULL, MDB_RDONLY, out_txn)));
        err = copy_meta(state, *out_txn, out_meta);
        if (err != OK) {
            mdb_txn_abort(*out_txn);
        }
    }
    return err;
}

enum err state_scrub_pin(struct state *state, struct state_pin **out)
{
    struct state_pin pin = {.state = state};
    TRY(pin_snapshot(state, &pin.txn, pin.meta));
    *out = mem_copy(&pin, sizeof pin);
    return OK;
}

/* ---- rows ---- */

static void fault(struct slice_run *run, int partition, const char *text)
{
    struct state_slice *slice = run->slice;
    if (slice->fault[0] == 0 && partition >= 0) {
        (void)snprintf(slice->fault, sizeof slice->fault, "partition %d: %s", partition, text);
        slice->fault_partition = partition;
    } else if (slice->fault[0] == 0) {
        (void)snprintf(slice->fault, sizeof slice->fault, "%s", text);
    }
    run->range.stop = true;
}

static void on_tree_fault(void *ctx, const char *text)
{
    fault(ctx, -1, text);
}

static void on_read(void *ctx, size_t bytes)
{
    const struct slice_run *run = ctx;
    run->slice->did_read(run->slice->ctx, bytes);
}

/* Only a live slot has an applied index; the totals of a stage do not count (state_check.h). */
static void end_slot(struct slice_run *run)
{
    if (run->metadata.applied_index != 0 &&
        (run->seen.set_hash != run->metadata.set_hash ||
         memcmp(run->seen.counts, run->metadata.counts, sizeof run->seen.counts) != 0)) {
        fault(run, (int)(run->prefix & ~(unsigned)ROW_SLOT), "its rows differ from the counts or hash in its metadata");
    }
    run->metadata = run->seen = (struct state_partition){0};
}

static void verify_row(struct slice_run *run, struct bytes key, struct bytes stored)
{
    unsigned partition = run->prefix & ~(unsigned)ROW_SLOT;
    uint8_t table = key.ptr[2];
    struct bytes value;
    uint64_t sum;
    if (row_open(key, stored, &value, &sum) != OK || table >= STATE_TABLES) {
        char text[64];
        (void)snprintf(text, sizeof text, "a row of table %u has a wrong checksum", table);
        fault(run, partition < run->partitions ? (int)partition : -1, text);
    } else if (table != ROW_TABLE_METADATA) {
        run->seen.set_hash += sum;
        run->seen.counts[table]++;
    } else if (partition < run->partitions && partition_metadata_unpack(value, &run->metadata) != OK) {
        fault(run, (int)partition, "its metadata cannot be decoded");
    }
}

static void on_row(void *ctx, unsigned thread, struct bytes key, struct bytes stored)
{
    struct slice_run *run = ctx;
    (void)thread;
    if (key.len < ROW_PREFIX_BYTES) {
        fault(run, -1, "a row belongs to no partition");
        return;
    }
    bool is_first = run->prefix == NO_PREFIX, begins_slot = row_prefix(key) != run->prefix;
    if (begins_slot) {
        end_slot(run);
        run->prefix = row_prefix(key);
    }
    verify_row(run, key, stored); /* also if the slice ends here: a corrupt key must not become the next position */
    if (!is_first && run->slice->should_end(run->slice->ctx, begins_slot)) {
        run->next.len = key.len;
        memcpy(run->next.bytes, key.ptr, key.len);
        run->range.stop = true;
    }
}

static enum err walk_slice(struct slice_run *run, const char *path, struct bytes meta)
{
    struct tree_visit visit = {.meta = meta, .row = on_row, .fault = on_tree_fault, .ctx = run, .range = &run->range};
    struct tree_stats stats;
    TRY(tree_walk(path, &visit, &stats));
    if (!run->range.stop) {
        end_slot(run);
    }
    run->slice->is_last = !run->range.stop;
    if (run->slice->fault[0] == 0) {
        run->slice->from = run->next;
    }
    return OK;
}

enum err state_scrub_slice(struct state *state, struct state_slice *slice)
{
    struct uncached_file file;
    struct slice_run run = {
        .slice = slice,
        .partitions = state->options.partitions,
        .range = {.from = bytes_of(slice->from.bytes, slice->from.len), .file = &file, .did_read = on_read},
        .prefix = NO_PREFIX};
    uint8_t meta[STATE_META_BYTES];
    char path[PATH_MAX];
    MDB_txn *txn;
    slice->is_last = false;
    slice->fault[0] = 0;
    slice->fault_partition = -1;
    disk_path(state->dir, "data.mdb", path);
    TRY(uncached_open(path, &file));
    enum err err = pin_snapshot(state, &txn, meta);
    if (err == OK) {
        err = walk_slice(&run, path, bytes_of(meta, sizeof meta));
        mdb_txn_abort(txn);
    }
    uncached_close(&file);
    return err;
}
