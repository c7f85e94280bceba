/* Copies the state into a dense file, and switches to that file crash-safely.
 *
 * Why not mdb_env_copy2(MDB_CP_COMPACT): it omits free pages but copies the others as they are, and after scattered
 * deletions LMDB leaves them as little as a quarter full. */
#include "storage/compaction.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "storage/compaction_files.h"
#include "storage/durable.h"
#include "storage/state_check.h"
#include "storage/state_inner.h"
#include "storage/state_space.h"

#define WORK_DIR "compact"

enum {
    BATCH_BYTES = 8 << 20, /* of one transaction of the copy, whose pages LMDB holds in memory */
    MARGIN_BYTES = 1 << 20,
    MARGIN_SHARE = 64,
    CHECKPOINT_BYTES_MAX = 1 << 20
};

uint64_t compaction_needed_bytes(const struct state *state)
{
    uint64_t used = state_used_bytes(state);
    return used + used / MARGIN_SHARE + MARGIN_BYTES;
}

/* ---- the copy ---- */

/* Appends the rows after the cursor in one transaction. */
static enum err copy_batch(struct view_owner *source, struct state *copy, atomic_uint_fast64_t *bytes_read,
                           bool *out_done)
{
    MDB_val key, value;
    int rc = 0;
    TRY(state_begin(copy));
    for (size_t bytes = 0; rc == 0 && bytes < BATCH_BYTES;) {
        rc = mdb_cursor_get(source->cursor, &key, &value, MDB_NEXT);
        *out_done = rc == MDB_NOTFOUND;
        if (rc == 0) {
            read_ahead_row(source, bytes_of(key.mv_data, key.mv_size), bytes_of(value.mv_data, value.mv_size));
            bytes += key.mv_size + value.mv_size;
            atomic_fetch_add_explicit(bytes_read, key.mv_size + value.mv_size, memory_order_relaxed);
            rc = mdb_put(copy->writer.txn, copy->writer.dbi, &key, &value, MDB_APPEND);
        }
    }
    if (rc != 0 && !*out_done) {
        state_abort(copy);
        return state_err_of(rc);
    }
    return state_commit(copy);
}

/* Copies the stored bytes, so metadata rows, stages and checksums stay as they are. */
static enum err copy_rows(struct state *state, struct state *copy, atomic_uint_fast64_t *bytes_read)
{
    struct state_reader *reader;
    TRY(state_reader_new(state, &reader));
    enum err err = state_reader_renew(reader);
    for (bool done = false; err == OK && !done;) {
        err = copy_batch(&reader->owner, copy, bytes_read, &done);
    }
    state_reader_free(reader);
    return err;
}

static enum err open_copy(const struct state *state, const char *work_dir, struct state **out)
{
    struct state_options options = {
        .dir = work_dir, .partitions = state->options.partitions, .map_bytes = state->options.map_bytes};
    return state_open(&options, out);
}

static enum err write_copy(struct state *state, const char *work_dir, atomic_uint_fast64_t *bytes_read)
{
    struct state *copy;
    TRY(open_copy(state, work_dir, &copy));
    enum err err = copy_rows(state, copy, bytes_read);
    state_close(copy);
    return err;
}

static void note_fault(void *ctx, int partition, const char *text)
{
    (void)partition;
    (void)text;
    *(bool *)ctx = true;
}

/* The check compares the rows with the copy's metadata, and that must equal the original's. */
static enum err check_copy(const struct state *state, const char *work_dir, atomic_uint_fast64_t *bytes_read)
{
    bool differs = false;
    size_t size = state->options.partitions * sizeof *state->committed;
    struct state_check check = {.dir = work_dir,
                                .partitions = state->options.partitions,
                                .fault = note_fault,
                                .ctx = &differs,
                                .bytes_read = bytes_read,
                                .books = mem_zalloc(size)};
    enum err err = state_check_run(&check);
    differs = differs || memcmp(check.books, state->committed, size) != 0;
    free(check.books);
    TRY(err);
    return differs ? ERR_CORRUPT : OK;
}

static enum err move(const char *from_dir, const char *from_name, const char *to_dir, const char *to_name)
{
    char from[PATH_MAX], to[PATH_MAX];
    disk_path(from_dir, from_name, from);
    disk_path(to_dir, to_name, to);
    return disk_posix()->rename(disk_posix(), from, to);
}

/* durable_save_state syncs the copy and its name before it writes the checkpoint. */
static enum err stage_copy(const struct state *state, const char *work_dir, const char *state_dir)
{
    struct state *copy;
    TRY(open_copy(state, work_dir, &copy));
    enum err err = move(work_dir, "data.mdb", state_dir, COMPACTION_COPY);
    if (err == OK) {
        err = disk_posix()->sync_dir(disk_posix(), work_dir);
    }
    if (err == OK) {
        err = durable_save_state(disk_posix(), state_dir, ".", COMPACTION_CHECKPOINT, state->options.partitions, copy);
    }
    state_close(copy);
    return err;
}

enum err compaction_prepare(const char *data, struct state *state, atomic_uint_fast64_t *bytes_read)
{
    char state_dir[PATH_MAX], work_dir[PATH_MAX];
    disk_path(data, "state", state_dir);
    disk_path(state_dir, WORK_DIR, work_dir);
    TRY(write_copy(state, work_dir, bytes_read));
    TRY(check_copy(state, work_dir, bytes_read));
    return stage_copy(state, work_dir, state_dir);
}

/* ---- the switch ---- */

static enum err find(const char *dir, const char *name, bool *out_exists)
{
    char path[PATH_MAX];
    disk_path(dir, name, path);
    *out_exists = access(path, F_OK) == 0;
    return *out_exists || errno == ENOENT || errno == ENOTDIR ? OK : ERR_IO;
}

static enum err remove_synced(const char *dir, const char *name)
{
    char path[PATH_MAX];
    bool exists;
    TRY(find(dir, name, &exists));
    if (!exists) {
        return OK;
    }
    disk_path(dir, name, path);
    TRY(disk_posix()->remove(disk_posix(), path));
    return disk_posix()->sync_dir(disk_posix(), dir);
}

/* LMDB's lock file holds the newest transaction id of the old file, and a running backup would keep that alive. It goes
 * after the rename, so that whoever creates the next one has the new data.mdb. */
static enum err finish(const char *data, const char *state_dir)
{
    struct disk *disk = disk_posix();
    struct buf checkpoint = {0};
    char path[PATH_MAX];
    TRY(disk->sync_dir(disk, state_dir));
    TRY(remove_synced(state_dir, "lock.mdb"));
    disk_path(state_dir, COMPACTION_CHECKPOINT, path);
    enum err err = disk_load(disk, path, CHECKPOINT_BYTES_MAX, &checkpoint);
    if (err == OK) {
        err = disk_replace(disk, data, "durable", buf_bytes(&checkpoint));
    }
    buf_free(&checkpoint);
    return err;
}

enum err compaction_recover(const char *data)
{
    char state_dir[PATH_MAX];
    bool has_checkpoint, has_copy, has_work_dir;
    disk_path(data, "state", state_dir);
    TRY(find(state_dir, COMPACTION_CHECKPOINT, &has_checkpoint));
    TRY(find(state_dir, COMPACTION_COPY, &has_copy));
    TRY(find(state_dir, WORK_DIR, &has_work_dir));
    if (has_checkpoint && !has_copy) {
        TRY(finish(data, state_dir));
    }
    TRY(remove_synced(state_dir, COMPACTION_CHECKPOINT)); /* before the copy: alone it would mean "committed" */
    TRY(remove_synced(state_dir, COMPACTION_CHECKPOINT ".tmp"));
    TRY(remove_synced(state_dir, COMPACTION_COPY));
    return has_work_dir ? disk_remove_dir(state_dir, WORK_DIR) : OK;
}

enum err compaction_commit(const char *data)
{
    char state_dir[PATH_MAX];
    disk_path(data, "state", state_dir);
    TRY(move(state_dir, COMPACTION_COPY, state_dir, "data.mdb"));
    return compaction_recover(data);
}
