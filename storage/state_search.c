/* Moves LMDB's cursors, and checks the rows on both sides of the place where a search has ended. */
#include "storage/state_search.h"

#include <sys/param.h>

#include "storage/key_order.h"

/* ---- keys ---- */

/* The cache holds the hashes of verified keys, each combined with its row's sum. Since it goes by content and not by
 * address, it outlasts snapshots, and does not excuse a key that goes bad later. */
static uint64_t *intact_slot(struct view_owner *owner, uint64_t key_hash)
{
    return &owner->intact_keys[key_hash % STATE_INTACT_KEYS];
}

static enum err verify_sum(struct view_owner *owner, uint64_t key_hash, struct bytes value, uint64_t sum)
{
    TRY(row_sum_from(key_hash, value) == sum ? OK : ERR_CORRUPT);
    *intact_slot(owner, key_hash) = key_hash ^ sum;
    return OK;
}

enum err state_open_row(struct view_owner *owner, struct overlay_row row, struct bytes *out)
{
    uint64_t sum;
    TRY(row_split(row.key, row.value, out, &sum));
    TRY(row.key.len <= sizeof owner->last_key ? verify_sum(owner, row_key_hash(row.key), *out, sum) : ERR_CORRUPT);
    memcpy(owner->last_key, row.key.ptr, row.key.len);
    owner->last_opened = row.key;
    return OK;
}

/* A walk steps from the row that it has just opened. */
static bool is_last_opened(const struct view_owner *owner, struct bytes key)
{
    return key.ptr == owner->last_opened.ptr && bytes_eq(key, bytes_of(owner->last_key, owner->last_opened.len));
}

enum err state_verify_key(struct view_owner *owner, struct overlay_row row)
{
    struct bytes value;
    uint64_t sum;
    if (row.key.len == 0 || is_last_opened(owner, row.key)) {
        return OK;
    }
    TRY(row_split(row.key, row.value, &value, &sum));
    const uint64_t key_hash = row_key_hash(row.key);
    if (*intact_slot(owner, key_hash) == (key_hash ^ sum)) {
        return OK;
    }
    if (state_is_large(row)) {
        read_ahead_row(owner, row.key, row.value);
    } else if (value.len > STATE_META_BYTES) { /* it would reach beyond its page */
        return ERR_CORRUPT;
    }
    return verify_sum(owner, key_hash, value, sum);
}

static bool is_worth_reading(struct overlay_row neighbour, struct bytes key)
{
    return !state_is_large(neighbour) || key_is_near(neighbour.key, key);
}

/* ---- cursors ---- */

static inline enum err move_cursor(MDB_cursor *cursor, MDB_cursor_op op, struct bytes key, struct overlay_row *out)
{
    MDB_val k = state_val_of(key), v;
    int rc = mdb_cursor_get(cursor, &k, &v, op);
    if (rc != 0) {
        *out = (struct overlay_row){0};
        return rc == MDB_NOTFOUND ? OK : state_err_of(rc);
    }
    *out = (struct overlay_row){bytes_of(k.mv_data, k.mv_size), bytes_of(v.mv_data, v.mv_size)};
    return k.mv_size >= ROW_PREFIX_BYTES ? OK : ERR_CORRUPT;
}

enum err state_step(MDB_cursor *cursor, struct bytes key, bool is_backward, struct overlay_row *out)
{
    TRY(move_cursor(cursor, is_backward ? MDB_PREV : MDB_NEXT, BYTES_NONE, out));
    if (out->key.len == 0) {
        return OK;
    }
    const int order = key_order(out->key, key);
    return (is_backward ? order < 0 : order > 0) ? OK : ERR_CORRUPT;
}

/* Whether `next` is the key with a zero appended, as in a walk, or with its last byte one greater, as with numbers. */
static bool follows_closely(struct bytes key, struct bytes next)
{
    if (next.len == key.len + 1) {
        return next.ptr[key.len] == 0 && bytes_start_with(next, key);
    }
    return next.len == key.len && key.len > 0 && next.ptr[key.len - 1] == key.ptr[key.len - 1] + 1 &&
           memcmp(next.ptr, key.ptr, key.len - 1) == 0;
}

/* A cursor that rests nowhere has a row without a key. */
static inline struct overlay_row current_row(MDB_cursor *cursor)
{
    MDB_val k, v;
    if (mdb_cursor_get(cursor, &k, &v, MDB_GET_CURRENT) != 0) {
        return (struct overlay_row){0};
    }
    return (struct overlay_row){bytes_of(k.mv_data, k.mv_size), bytes_of(v.mv_data, v.mv_size)};
}

/* Most seeks want the row after the cursor's. A step there is cheaper than a search. If the cursor is elsewhere, or
 * the step does not reach the key, `after` has no key. */
static enum err try_step(MDB_cursor *cursor, struct bytes key, struct row_gap *out)
{
    out->before = current_row(cursor);
    if (follows_closely(out->before.key, key)) {
        TRY(move_cursor(cursor, MDB_NEXT, BYTES_NONE, &out->after));
        if (key_order(out->after.key, key) >= 0) {
            return OK;
        }
    }
    out->after = (struct overlay_row){0};
    return OK;
}

/* Completes a search that has ended at `after`. The cursor then rests on `before`, if there is one. */
static enum err find_before(MDB_cursor *cursor, struct bytes key, struct row_gap *gap)
{
    const bool is_at_end = gap->after.key.len == 0;
    TRY(move_cursor(cursor, is_at_end ? MDB_LAST : MDB_PREV, BYTES_NONE, &gap->before));
    if (state_share_leaf(gap->before.key, gap->after.key)) { /* only a branch can end a search beside other keys */
        return OK;
    }
    return key_order(gap->before.key, key) < 0 && (is_at_end || key_order(gap->after.key, key) >= 0) ? OK : ERR_CORRUPT;
}

static enum err return_to_after(MDB_cursor *cursor, const struct row_gap *gap)
{
    struct overlay_row after;
    return gap->before.key.len > 0 && gap->after.key.len > 0 ? move_cursor(cursor, MDB_NEXT, BYTES_NONE, &after) : OK;
}

/* ---- seeks ---- */

/* If `behind` hides anything, its right key lies between the two others. They all agree up to the flipped byte, unless
 * that is the first one in which `behind` differs from the key. */
bool state_may_hide_rows(struct bytes behind, struct bytes key, struct bytes found)
{
    uint8_t flipped[ROW_KEY_MAX];
    const int side = key_order(behind, key);
    const size_t last = key_shared_prefix(behind, key).len, shared = key_shared_prefix(key, found).len;
    if (side == 0 || behind.len > sizeof flipped) {
        return true;
    }
    memcpy(flipped, behind.ptr, behind.len);
    for (size_t at = MIN(shared, last); at <= last && at < behind.len; at++) {
        for (unsigned bits = side < 0 ? (uint8_t)~behind.ptr[at] : behind.ptr[at]; bits != 0; bits &= bits - 1) {
            flipped[at] = (uint8_t)(behind.ptr[at] ^ (bits & -bits));
            const struct bytes right = bytes_of(flipped, behind.len);
            if (key_order(right, key) * side <= 0 && (found.len == 0 || key_order(right, found) * side >= 0)) {
                return true;
            }
        }
        flipped[at] = behind.ptr[at];
    }
    return false;
}

bool state_may_matter(struct bytes found, struct bytes key, struct bytes behind)
{
    uint8_t edge[ROW_PREFIX_BYTES]; /* of the key's table, on the side of `found` */
    const bool is_above = key_order(found, key) > 0;
    const bool is_misplaced = behind.len > 0 && is_above != (key_order(behind, key) < 0);
    if (is_misplaced || bytes_start_with(found, bytes_of(key.ptr, sizeof edge))) {
        return true;
    }
    put_be(edge, sizeof edge, get_be(key.ptr, sizeof edge) + is_above);
    return state_may_hide_rows(found, bytes_of(edge, sizeof edge), behind);
}

/* Verifies the row behind the key. A large row that need not be read loses its key. */
static inline enum err end_seek(struct view_owner *owner, struct bytes key, struct overlay_row *found,
                                struct overlay_row *behind, bool *out_is_partial)
{
    const struct bytes found_key = found->key;
    *out_is_partial = state_is_large(*found) &&
                      !atomic_load_explicit(&owner->state->is_resident, memory_order_relaxed) &&
                      !state_may_matter(found_key, key, behind->key);
    if (*out_is_partial) {
        *found = (struct overlay_row){0};
    }
    if (state_is_large(*behind) && !state_may_hide_rows(behind->key, key, found_key)) {
        *behind = (struct overlay_row){0};
    }
    return state_verify_key(owner, *behind);
}

enum err state_seek_before(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, struct row_gap *out)
{
    out->after = current_row(cursor);
    if (!bytes_eq(out->after.key, key)) {
        TRY(move_cursor(cursor, MDB_SET_RANGE, key, &out->after));
    }
    TRY(find_before(cursor, key, out));
    return end_seek(owner, key, &out->before, &out->after, &out->is_partial);
}

enum err state_seek_from(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, struct row_gap *out)
{
    TRY(try_step(cursor, key, out));
    const bool has_stepped = out->after.key.len > 0;
    if (!has_stepped) {
        TRY(move_cursor(cursor, MDB_SET_RANGE, key, &out->after));
    }
    if (bytes_eq(out->after.key, key)) {
        *out = (struct row_gap){.after = out->after};
        return OK;
    }
    if (!has_stepped) {
        TRY(find_before(cursor, key, out));
        TRY(return_to_after(cursor, out));
    }
    return end_seek(owner, key, &out->after, &out->before, &out->is_partial);
}

/* ---- gets ---- */

enum err state_find(MDB_cursor *cursor, struct bytes key, bool may_step, struct row_gap *out)
{
    if (may_step) {
        TRY(try_step(cursor, key, out));
        if (bytes_eq(out->after.key, key)) {
            return OK;
        }
    }
    TRY(move_cursor(cursor, MDB_SET_RANGE, key, &out->after));
    if (bytes_eq(out->after.key, key)) {
        return OK;
    }
    TRY(find_before(cursor, key, out));
    return ERR_NOT_FOUND;
}

/* A large neighbour that is not the wanted row itself can still have turned the search away from it. Then it is out of
 * order with the next row on that side. */
enum err state_confirm_miss(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, const struct row_gap *gap)
{
    struct overlay_row outer;
    if (is_worth_reading(gap->before, key)) {
        TRY(state_verify_key(owner, gap->before));
    } else {
        TRY(state_step(cursor, gap->before.key, true, &outer));
        TRY(outer.key.len > 0 ? state_step(cursor, outer.key, false, &outer) : OK);
    }
    if (is_worth_reading(gap->after, key)) {
        return state_verify_key(owner, gap->after);
    }
    TRY(return_to_after(cursor, gap));
    return state_step(cursor, gap->after.key, false, &outer);
}
