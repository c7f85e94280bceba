/* Finds the pages that were written between two snapshots, and writes them back in batches.
 *
 * LMDB never overwrites a page in use, and reuses none that an open snapshot needs. So the pages written since such a
 * snapshot are those that have left its free list, and those by which the file has grown.
 *
 * Why not cachestat(2): it needs Linux 6.5, and visits every cached page, dirty or not. */
#include "storage/write_back.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>

#include "storage/page_numbers.h"
#include "storage/state_inner.h"

enum { FREE_LIST_DBI = 0, PASSES_MAX = 3 };
enum { CHUNK_PAGES = WRITE_BACK_CHUNK_PAGES, CHUNK_BYTES = CHUNK_PAGES * STATE_META_BYTES };

struct file_snapshot {
    MDB_txn *txn; /* NULL: an empty file */
    uint64_t pages;
};

/* The number of dirty pages in each chunk of the file. */
struct dirty_chunks {
    uint8_t *pages;
    size_t len;
};

/* A record of the free list holds the number of its pages, and then their numbers. */
static void count_record(struct dirty_chunks *dirty, MDB_val record, int change)
{
    const uint8_t *words = record.mv_data;
    for (size_t i = 1; i < record.mv_size / sizeof(uint64_t) && i <= get64(words); i++) {
        uint64_t chunk = get64(words + i * sizeof(uint64_t)) / CHUNK_PAGES;
        if (chunk < dirty->len) {
            dirty->pages[chunk] = (uint8_t)(dirty->pages[chunk] + change);
        }
    }
}

/* Counts the pages in `list` that were freed up to `last_txn`. LMDB consumes the records in order, so the walk ends at
 * the first one that both snapshots have at the same address: it costs what has changed, however long the list is. */
static void count_free_pages(struct dirty_chunks *dirty, MDB_cursor *list, MDB_cursor *other, uint64_t last_txn,
                             int change)
{
    MDB_val key, record, other_record;
    for (MDB_cursor_op op = MDB_FIRST; mdb_cursor_get(list, &key, &record, op) == 0; op = MDB_NEXT) {
        if (get64(key.mv_data) > last_txn ||
            (mdb_cursor_get(other, &key, &other_record, MDB_SET) == 0 && other_record.mv_data == record.mv_data)) {
            break;
        }
        count_record(dirty, record, change);
    }
}

static void count_reused_pages(struct dirty_chunks *dirty, MDB_txn *older, MDB_txn *newer)
{
    MDB_cursor *before = NULL, *after = NULL;
    if (mdb_cursor_open(older, FREE_LIST_DBI, &before) == 0 && mdb_cursor_open(newer, FREE_LIST_DBI, &after) == 0) {
        count_free_pages(dirty, before, after, mdb_txn_id(older), 1);
        count_free_pages(dirty, after, before, mdb_txn_id(older), -1);
    }
    mdb_cursor_close(before);
    mdb_cursor_close(after);
}

/* The caller frees `pages`. */
static struct dirty_chunks find_dirty_chunks(struct file_snapshot older, struct file_snapshot newer)
{
    struct dirty_chunks dirty = {.len = newer.pages / CHUNK_PAGES + 1};
    dirty.pages = mem_zalloc(dirty.len);
    for (uint64_t chunk = older.pages / CHUNK_PAGES; chunk < dirty.len; chunk++) {
        uint64_t first = chunk * CHUNK_PAGES;
        dirty.pages[chunk] = (uint8_t)(MIN(first + CHUNK_PAGES, newer.pages) - MAX(first, older.pages));
    }
    if (older.txn != NULL) {
        count_reused_pages(&dirty, older.txn, newer.txn);
    }
    return dirty;
}

static enum err write_batches(int fd, struct dirty_chunks dirty, bool *out_has_written)
{
    const unsigned how = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    off_t begin = 0;
    unsigned pages = 0;
    for (size_t chunk = 0; chunk < dirty.len; chunk++) {
        pages += dirty.pages[chunk];
        if (pages >= WRITE_BACK_BATCH_PAGES_MIN) {
            off_t end = (off_t)(chunk + 1) * CHUNK_BYTES;
            if (sync_file_range(fd, begin, end - begin, how) != 0) {
                return ERR_IO;
            }
            begin = end;
            pages = 0;
        }
    }
    *out_has_written = begin > 0;
    return OK;
}

/* Commits go on meanwhile, and the sync would have to write their pages too. So each further pass writes what was
 * committed during the one before. */
enum err state_write_back(struct state *state, const struct state_pin *synced)
{
    struct file_snapshot older = {0}, newer;
    if (synced != NULL) {
        older = (struct file_snapshot){synced->txn, synced->pages};
    }
    int fd;
    CHECK(mdb_env_get_fd(state->env, &fd) == 0);
    MDB_txn *own_txn = NULL;
    enum err err = OK;
    bool has_written = true;
    for (int pass = 0; pass < PASSES_MAX && has_written && err == OK; pass++) {
        if (mdb_txn_begin(state->env, NULL, MDB_RDONLY, &newer.txn) != 0) {
            break; /* all reader slots are taken: the sync does the rest */
        }
        newer.pages = state_file_bytes(state) / STATE_META_BYTES;
        struct dirty_chunks dirty = find_dirty_chunks(older, newer);
        mdb_txn_abort(own_txn);
        own_txn = newer.txn;
        older = newer;
        err = write_batches(fd, dirty, &has_written);
        free(dirty.pages);
    }
    mdb_txn_abort(own_txn);
    return err;
}
