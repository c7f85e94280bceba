/* Rewrites DIR/state/verified around each commit of the state. */
#include "storage/kill_hint.h"

#include <stdlib.h>
#include <unistd.h>

#include "storage/disk.h"
#include "storage/state_inner.h"
#include "storage/tree.h"
#include "storage/verified_file.h"

enum { FREE_LIST_DBI = 0 };

/* A record of LMDB's free list. Pages are copied on write, so one that stays at its address in a commit is the same. */
struct free_record {
    uint64_t key;
    struct bytes value;
    uint32_t crc;
};

struct kill_hint {
    /* The state writer's. */
    struct state *state;
    uint64_t checked_first_bytes;
    bool has_fingerprint;
    struct run_fingerprint fingerprint; /* of the newest commit */
    struct buf records, old_records;    /* struct free_record, in key order */

    pthread_mutex_t mutex; /* for the rest */
    bool is_allowed;
    struct buf content; /* empty: there must be no file */
    struct disk_file *file;
};

/* Static, for the handler of fatal signals. */
static char path[PATH_MAX];
static atomic_bool has_path, is_revoked;

void kill_hint_revoke(void)
{
    if (atomic_load(&has_path)) {
        atomic_store(&is_revoked, true);
        (void)unlink(path);
    }
}

/* ---- the fingerprint ---- */

/* The list can have many megabytes, so only the records that the last commit has written are read. */
static enum err sum_free_records(struct kill_hint *hint, MDB_cursor *cursor)
{
    const struct free_record *old = (const void *)hint->old_records.ptr;
    size_t old_len = hint->old_records.len / sizeof *old, at = 0;
    MDB_val key, value;
    int rc;
    hint->fingerprint.free_list_sum = 0;
    while ((rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        struct free_record record = {.value = bytes_of(value.mv_data, value.mv_size)};
        memcpy(&record.key, key.mv_data, sizeof record.key);
        while (at < old_len && old[at].key < record.key) {
            at++;
        }
        bool is_known = at < old_len && old[at].key == record.key && old[at].value.ptr == record.value.ptr &&
                        old[at].value.len == record.value.len;
        record.crc = is_known ? old[at].crc : tree_free_record_crc(bytes_of(key.mv_data, key.mv_size), record.value);
        buf_add(&hint->records, &record, sizeof record);
        hint->fingerprint.free_list_sum += record.crc;
    }
    return rc == MDB_NOTFOUND ? OK : state_err_of(rc);
}

static enum err take_fingerprint(struct kill_hint *hint)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    int fd;
    CHECK(mdb_env_get_fd(hint->state->env, &fd) == 0);
    TRY(verified_file_identify(fd, &hint->fingerprint));
    TRY(reader_table_begin(hint->state, &txn));
    hint->fingerprint.txn = mdb_txn_id(txn);
    enum err err = state_err_of(mdb_cursor_open(txn, FREE_LIST_DBI, &cursor));
    if (err == OK) {
        err = sum_free_records(hint, cursor);
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return err;
}

/* ---- the file ---- */

/* With the mutex held. A revocation may come between the test of its flag and the file's creation, so the flag is
 * tested again before the file gets any content. After a failure there is no file, and the next commit tries again. */
static void save(struct kill_hint *hint)
{
    struct disk *disk = disk_posix();
    bool is_wanted = hint->is_allowed && hint->content.len > 0;
    if (hint->file == NULL && (!is_wanted || atomic_load(&is_revoked))) {
        return;
    }
    if (hint->file == NULL && disk->open(disk, path, true, &hint->file) != OK) {
        hint->file = NULL;
        return;
    }
    if (!is_wanted || atomic_load(&is_revoked) ||
        disk->write(hint->file, hint->content.ptr, hint->content.len, 0) != OK) {
        disk->close(hint->file);
        hint->file = NULL;
        (void)disk->remove(disk, path);
    }
}

static void update(struct kill_hint *hint, const struct state_size *next_sizes)
{
    const struct state *state = hint->state;
    CHECK(pthread_mutex_lock(&hint->mutex) == 0);
    hint->content.len = 0;
    if (hint->has_fingerprint) {
        verified_file_encode_run(&hint->fingerprint, state_stored_sizes(state), next_sizes, state->options.partitions,
                                 &hint->content);
    }
    save(hint);
    CHECK(pthread_mutex_unlock(&hint->mutex) == 0);
}

void kill_hint_before_commit(struct kill_hint *hint)
{
    if (hint != NULL) {
        update(hint, hint->state->next_sizes);
    }
}

void kill_hint_after_commit(struct kill_hint *hint, enum err result)
{
    if (hint == NULL) {
        return;
    }
    if (result != OK && result != ERR_DISK_FULL) {
        kill_hint_revoke();
    }
    struct buf spare = hint->old_records;
    hint->old_records = hint->records;
    hint->records = spare;
    hint->records.len = 0;
    hint->has_fingerprint = !atomic_load(&is_revoked) && state_file_bytes(hint->state) > hint->checked_first_bytes &&
                            take_fingerprint(hint) == OK;
    update(hint, NULL);
}

void kill_hint_allow(struct kill_hint *hint)
{
    CHECK(pthread_mutex_lock(&hint->mutex) == 0);
    hint->is_allowed = true;
    save(hint);
    CHECK(pthread_mutex_unlock(&hint->mutex) == 0);
}

struct kill_hint *kill_hint_new(const char *data, struct state *state, uint64_t checked_first_bytes)
{
    struct kill_hint *hint = mem_zalloc(sizeof *hint);
    CHECK(state->kill_hint == NULL && !atomic_load(&has_path));
    CHECK(pthread_mutex_init(&hint->mutex, NULL) == 0);
    hint->state = state;
    hint->checked_first_bytes = checked_first_bytes;
    disk_path(data, VERIFIED_FILE, path);
    atomic_store(&is_revoked, verified_file_boot_crc(data, &hint->fingerprint.boot_crc) != OK);
    atomic_store(&has_path, true);
    kill_hint_after_commit(hint, OK);
    state->kill_hint = hint;
    return hint;
}

void kill_hint_free(struct kill_hint *hint)
{
    if (hint == NULL) {
        return;
    }
    atomic_store(&has_path, false);
    if (hint->file != NULL) {
        disk_posix()->close(hint->file);
    }
    (void)pthread_mutex_destroy(&hint->mutex);
    buf_free(&hint->records);
    buf_free(&hint->old_records);
    buf_free(&hint->content);
    free(hint);
}
