/* Counts the used and the reusable pages of the state file. */
#include "storage/state_space.h"

#include <stdlib.h>

#include "storage/state_inner.h"

enum { FREE_LIST_DBI = 0, META_PAGES = 2 };

uint64_t state_used_bytes(const struct state *state)
{
    MDB_stat stat;
    CHECK(mdb_env_stat(state->env, &stat) == 0);
    return (uint64_t)(META_PAGES + stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
}

/* LMDB reports its readers only as text: a heading, then "pid thread txnid" for each, with "-" for an idle one. */
static int note_reader(const char *line, void *ctx)
{
    uint64_t *oldest = ctx;
    const char *last = strrchr(line, ' ');
    if (last != NULL && last[1] >= '0' && last[1] <= '9') {
        uint64_t txn = strtoull(last + 1, NULL, 10);
        *oldest = txn < *oldest ? txn : *oldest;
    }
    return 0;
}

/* A record of the free list has the freeing transaction as its key, and begins with its number of pages. LMDB reuses
 * the pages of transactions before the oldest snapshot (mdb.c, mdb_page_alloc). */
static uint64_t sum_free_list(MDB_cursor *cursor, uint64_t oldest, uint64_t limit_bytes)
{
    MDB_val key, value;
    uint64_t bytes = 0;
    while (bytes < limit_bytes && mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
        size_t freed_by, pages;
        memcpy(&freed_by, key.mv_data, sizeof freed_by);
        if (freed_by >= oldest) {
            break;
        }
        memcpy(&pages, value.mv_data, sizeof pages);
        bytes += (uint64_t)pages * STATE_META_BYTES;
    }
    return bytes < limit_bytes ? bytes : limit_bytes;
}

uint64_t state_reusable_bytes(struct state *state, uint64_t limit_bytes)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    uint64_t bytes = 0;
    if (mdb_txn_begin(state->env, NULL, MDB_RDONLY, &txn) != 0) {
        return 0;
    }
    uint64_t oldest = mdb_txn_id(txn);
    if (mdb_reader_list(state->env, note_reader, &oldest) >= 0 && mdb_cursor_open(txn, FREE_LIST_DBI, &cursor) == 0) {
        bytes = sum_free_list(cursor, oldest, limit_bytes);
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return bytes;
}
