/* Counts the used and the reusable pages of the state file. */
#include "storage/state_space.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storage/state_inner.h"

enum { FREE_LIST_DBI = 0, META_PAGES = 2, EXTENT_PAGES = 8, WORD_BITS = 64 };

uint64_t state_used_bytes(const struct state *state)
{
    MDB_stat stat;
    CHECK(mdb_env_stat(state->env, &stat) == 0);
    return (uint64_t)(META_PAGES + stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
}

uint64_t state_quota_room(const struct state *state)
{
    uint64_t quota = state->options.quota_bytes, used = state_used_bytes(state);
    return quota == 0 ? UINT64_MAX : quota - MIN(quota, used);
}

/* LMDB reports its readers only as text: a heading, then "pid thread txnid" for each, with "-" for an idle one. */
static int note_reader(const char *line, void *ctx)
{
    struct state_snapshots *open = ctx;
    const char *last = strrchr(line, ' ');
    if (last != NULL && last[1] >= '0' && last[1] <= '9' && open->len < READER_SLOTS) {
        uint64_t txn = strtoull(last + 1, NULL, 10);
        open->txns[open->len++] = txn;
        open->oldest_txn = MIN(open->oldest_txn, txn);
    }
    return 0;
}

void state_list_snapshots(const struct state *state, struct state_snapshots *out)
{
    MDB_envinfo info;
    CHECK(mdb_env_info(state->env, &info) == 0);
    *out = (struct state_snapshots){.newest_txn = info.me_last_txnid, .oldest_txn = info.me_last_txnid};
    (void)mdb_reader_list(state->env, note_reader, out);
}

uint64_t state_reader_txn(const struct state_reader *reader)
{
    CHECK(reader->open);
    return mdb_txn_id(reader->owner.txn);
}

/* A record of the free list has the freeing transaction as its key. Its value is the number of its pages, and then
 * their numbers. LMDB reuses the pages of transactions before the oldest snapshot (mdb.c, mdb_page_alloc). Marks those
 * in the bitmap, and returns the number of later ones that were freed before the checkpoint. */
static uint64_t mark_free_pages(MDB_cursor *cursor, uint64_t oldest_txn, uint64_t checkpoint_txn, uint64_t *bitmap,
                                size_t words)
{
    MDB_val key, value;
    uint64_t retained = 0;
    while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
        size_t freed_by, count, page;
        memcpy(&freed_by, key.mv_data, sizeof freed_by);
        memcpy(&count, value.mv_data, sizeof count);
        if (freed_by >= MAX(oldest_txn, checkpoint_txn) || count >= value.mv_size / sizeof page) {
            break;
        }
        if (freed_by >= oldest_txn) {
            retained += count;
            continue;
        }
        for (size_t i = 1; i <= count; i++) {
            memcpy(&page, (const uint8_t *)value.mv_data + i * sizeof page, sizeof page);
            if (page / WORD_BITS < words) {
                bitmap[page / WORD_BITS] |= UINT64_C(1) << page % WORD_BITS;
            }
        }
    }
    return retained;
}

static void count_extents(const uint64_t *bitmap, size_t words, struct state_free_pages *out)
{
    uint64_t pages = 0, extents = 0, adjacent = 0, next = 0;
    for (size_t word = 0; word < words; word++) {
        for (uint64_t bits = bitmap[word]; bits != 0; bits &= bits - 1) {
            uint64_t page = word * WORD_BITS + (unsigned)__builtin_ctzll(bits);
            adjacent = page == next ? adjacent + 1 : 1;
            next = page + 1;
            extents += adjacent % EXTENT_PAGES == 0;
            pages++;
        }
    }
    out->reusable_bytes = extents * EXTENT_PAGES * STATE_META_BYTES;
    out->scattered_bytes = pages * STATE_META_BYTES - out->reusable_bytes;
}

struct state_free_pages state_free_pages(struct state *state, uint64_t checkpoint_txn)
{
    struct state_free_pages found = {0};
    struct state_snapshots open;
    MDB_txn *txn;
    MDB_cursor *cursor;
    if (mdb_txn_begin(state->env, NULL, MDB_RDONLY, &txn) != 0) {
        return found;
    }
    state_list_snapshots(state, &open);
    found.oldest_txn = open.oldest_txn;
    size_t words = (size_t)(state_file_bytes(state) / STATE_META_BYTES / WORD_BITS) + 1;
    uint64_t *bitmap = mem_zalloc(words * sizeof *bitmap);
    if (mdb_cursor_open(txn, FREE_LIST_DBI, &cursor) == 0) {
        found.retained_bytes =
            mark_free_pages(cursor, open.oldest_txn, checkpoint_txn, bitmap, words) * STATE_META_BYTES;
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    count_extents(bitmap, words, &found);
    free(bitmap);
    return found;
}
