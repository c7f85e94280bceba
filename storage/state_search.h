/* Searches LMDB, and confirms that no corrupt key has misled the search.
 *
 * LMDB trusts its keys. After a bit has flipped in a key of a leaf or a branch, a search can end in the wrong place,
 * and report that a row is missing. But the leaves still have their rows in the right order. So the invariant: a key
 * counts as absent only if the two adjacent rows where the search has ended lie on either side of it, and their keys
 * are intact. Otherwise the result is ERR_CORRUPT.
 *
 * The row's checksum shows that its key is intact. A large value has pages of its own, and may be on the disk, so it is
 * read only if a flip of one bit of its key could explain the gap. page_guard.c predicts these reads. */
#ifndef BELFRY_STORAGE_STATE_SEARCH_H
#define BELFRY_STORAGE_STATE_SEARCH_H

#include "storage/state_inner.h"

/* Adjacent rows. Past either end of the state, a row has no key. */
struct row_gap {
    struct overlay_row before, after;
    bool is_partial; /* a seek has left out the row that it found, since that is of another table */
};

/* Verifies a row of either layer, and returns its value without the checksum. Copies its key to `last_key`. */
enum err state_open_row(struct view_owner *owner, struct overlay_row row, struct bytes *out);
/* Verifies the key of one of LMDB's rows. That costs only a hash of the key if the row was verified recently. */
enum err state_verify_key(struct view_owner *owner, struct overlay_row row);
/* LMDB stores any other value directly after its key. */
static inline bool state_is_large(struct overlay_row row)
{
    return row.key.len > 0 && row.value.ptr != row.key.ptr + row.key.len;
}

static inline bool state_share_leaf(struct bytes key, struct bytes other)
{
    return (uintptr_t)key.ptr / STATE_META_BYTES == (uintptr_t)other.ptr / STATE_META_BYTES;
}

/* After a step or a seek, the cursor rests on the row that was found. The caller verifies that row's key, also if it
 * does not use the row. The other row of a seek's gap is verified, or has no key. */

/* Whether a flip of one bit in `behind`, the row on the other side of a seek's key, could have hidden rows between that
 * key and the one that was found. `found` has no bytes at either end of the state. */
bool state_may_hide_rows(struct bytes behind, struct bytes key, struct bytes found);
/* Whether the row that a seek has found is of the key's table, or could have hidden rows of that table. */
bool state_may_matter(struct bytes found, struct bytes key, struct bytes behind);
/* Steps from the cursor's row, which has this key. */
enum err state_step(MDB_cursor *cursor, struct bytes key, bool is_backward, struct overlay_row *out);
/* Finds the first row from the key on, as `after`. */
enum err state_seek_from(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, struct row_gap *out);
/* Finds the last row before the key, as `before`. */
enum err state_seek_before(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, struct row_gap *out);

/* Finds the row with this key, as `after`. `may_step`: the cursor may rest on the row before. After ERR_NOT_FOUND, the
 * caller either calls state_confirm_miss, or verifies both keys, which confirms the whole gap. */
enum err state_find(MDB_cursor *cursor, struct bytes key, bool may_step, struct row_gap *out);
enum err state_confirm_miss(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, const struct row_gap *gap);

#endif
