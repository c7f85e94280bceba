/* Finds where LMDB has mapped the state file, and where a snapshot's tree begins. LMDB's interface gives neither. */
#include <unistd.h>

#include "storage/lmdb_page.h"
#include "storage/state_inner.h"

enum { META_ROOT_AT = 128, META_LAST_PAGE_AT = 136 }; /* struct MDB_meta */

static bool read_page(const struct state *state, uint64_t number, uint8_t out[PAGE])
{
    return number < INT64_MAX / PAGE && pread(state_map_file(state).fd, out, PAGE, (off_t)(number * PAGE)) == PAGE;
}

/* Returns NO_PAGE if the tree is empty or corrupt. */
static uint64_t first_leaf(const struct state *state, uint64_t txn)
{
    uint8_t page[PAGE];
    if (!read_page(state, txn & 1, page)) {
        return NO_PAGE;
    }
    uint64_t number = get64(page + META_ROOT_AT);
    for (unsigned depth = 0; depth < DEPTH_MAX && read_page(state, number, page); depth++) {
        unsigned flags = get16(page + FLAGS_AT);
        if (flags == LEAF && key_count(page) > 0 && node_at(page, 0) != page) {
            return number;
        }
        if (flags != BRANCH || key_count(page) < 2 || node_at(page, 0) == page) {
            break;
        }
        number = child_at(page, 0);
    }
    return NO_PAGE;
}

/* Every page starts with its number. The file may be corrupt, so that must agree with the parent's. */
static const uint8_t *find_map(const struct state *state, MDB_txn *txn)
{
    uint64_t number = first_leaf(state, mdb_txn_id(txn));
    MDB_cursor *cursor;
    MDB_val key;
    if (number == NO_PAGE || mdb_cursor_open(txn, state->writer.dbi, &cursor) != 0) {
        return NULL;
    }
    const uint8_t *leaf = mdb_cursor_get(cursor, &key, NULL, MDB_FIRST) == 0 ? page_around(key.mv_data) : NULL;
    mdb_cursor_close(cursor);
    return leaf != NULL && get64(leaf) == number ? leaf - number * PAGE : NULL;
}

void state_map_find(struct state *state)
{
    MDB_txn *txn;
    if (state->map == NULL && mdb_txn_begin(state->env, NULL, MDB_RDONLY, &txn) == 0) {
        state->map = find_map(state, txn);
        mdb_txn_abort(txn);
    }
}

struct mapped_file state_map_file(const struct state *state)
{
    struct mapped_file file = {.map = state->map};
    CHECK(mdb_env_get_fd(state->env, &file.fd) == 0);
    return file;
}

struct state_tree state_map_tree(const struct state *state, uint64_t txn)
{
    const uint8_t *map = state->map;
    if (map == NULL) {
        return (struct state_tree){0};
    }
    const uint8_t *meta = map + (txn & 1) * PAGE;
    return (struct state_tree){get64(meta + META_ROOT_AT), get64(meta + META_LAST_PAGE_AT)};
}
