/* Writes and checks the rows of TABLE_REMINDER_ORDER. */
#include "actors/reminders/order.h"

#include "actors/reminders/schedule.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

_Static_assert(sizeof(struct order_key) == 42, "a key has no padding");

/* ---- keys ---- */

struct reminder_rank reminder_rank(int64_t due, struct id id)
{
    struct reminder_rank rank;
    put_be(rank.due, sizeof rank.due, (uint64_t)due ^ 1ULL << 63);
    for (size_t i = 0; i < sizeof id.b; i++) {
        rank.id[i] = (uint8_t)~id.b[i];
    }
    return rank;
}

struct reminder_rank reminder_rank_of(const struct reminder *r, enum reminder_sort sort)
{
    if (sort == SORT_COMPLETED) {
        return reminder_rank(REMINDER_HAS(r, completed_at) ? -r->completed_at : RANK_UNDATED, r->id);
    }
    return reminder_rank(REMINDER_HAS(r, due_at) ? schedule_due(r) : RANK_UNDATED, r->id);
}

struct id reminder_rank_id(const struct reminder_rank *rank)
{
    struct id id;
    for (size_t i = 0; i < sizeof id.b; i++) {
        id.b[i] = (uint8_t)~rank->id[i];
    }
    return id;
}

struct order_keys {
    struct order_key list[3 * (ORDER_LIST + 1)];
    size_t len;
};

static void add_keys(struct order_keys *keys, const struct reminder *r, struct id account, uint8_t scope)
{
    struct order_key key = {account, scope, (uint8_t)r->status, reminder_rank_of(r, SORT_DUE)};
    keys->list[keys->len++] = key;
    if (REMINDER_HAS(r, due_at)) {
        key.rank = reminder_rank(RANK_DATED, r->id);
        keys->list[keys->len++] = key;
    }
    if (REMINDER_HAS(r, completed_at)) {
        key.status |= ORDER_BY_COMPLETION;
        key.rank = reminder_rank_of(r, SORT_COMPLETED);
        keys->list[keys->len++] = key;
    }
}

static struct order_keys keys_of(const struct reminder *r)
{
    struct order_keys keys = {.len = 0};
    if (r == NULL) {
        return keys;
    }
    add_keys(&keys, r, r->owner, ORDER_OWN);
    if (!id_is_none(r->assignee_id)) {
        add_keys(&keys, r, r->assignee_id, ORDER_ASSIGNED);
    }
    if (reminder_is_listed(r)) {
        add_keys(&keys, r, r->list, ORDER_LIST);
    }
    if (r->public) {
        add_keys(&keys, r, (struct id){{0}}, ORDER_PUBLIC);
    }
    return keys;
}

static struct bytes key_at(const struct order_keys *keys, size_t i)
{
    return bytes_of(&keys->list[i], sizeof *keys->list);
}

static bool contains(const struct order_keys *keys, struct bytes key)
{
    for (size_t i = 0; i < keys->len; i++) {
        if (bytes_eq(key_at(keys, i), key)) {
            return true;
        }
    }
    return false;
}

/* ---- plain reminders ---- */

bool reminder_is_plain(const struct reminder *r)
{
    return r->status == TODO && !r->public && id_is_none(r->assignee_id) && !REMINDER_HAS(r, due_at) &&
           !reminder_is_listed(r);
}

enum err reminder_find_older(struct rows *rows, struct id owner, struct id id, struct id *out)
{
    struct id_pair from = id_pair(owner, id);
    struct bytes key, value;
    TRY(rows_seek_lt(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&from), &key, &value));
    TRY(key.len == sizeof from.b && bytes_start_with(key, id_bytes(&owner)) ? OK : ERR_NOT_FOUND);
    memcpy(out->b, key.ptr + sizeof owner.b, sizeof out->b);
    return OK;
}

/* The key of the next older reminder if that is plain, else none. */
static enum err older_plain_keys(struct rows *rows, const struct reminder *r, struct order_keys *out)
{
    struct reminder older = {0};
    struct bytes packed;
    struct id id;
    enum err err = reminder_find_older(rows, r->owner, r->id, &id);
    if (err == OK) {
        err = reminder_load(rows, id, &older, &packed);
    }
    *out = keys_of(err == OK && reminder_is_plain(&older) ? &older : NULL);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- writing ---- */

/* `present` may be NULL. */
static enum err put_keys(struct rows *rows, const struct order_keys *keys, const struct order_keys *present)
{
    for (size_t i = 0; i < keys->len; i++) {
        if (present == NULL || !contains(present, key_at(keys, i))) {
            TRY(rows_put(rows, TABLE_REMINDER_ORDER, key_at(keys, i), BYTES_NONE));
        }
    }
    return OK;
}

static enum err update(struct rows *rows, const struct reminder *before, const struct reminder *after)
{
    bool had_rows = before != NULL && !reminder_is_plain(before), is_begun = false;
    TRY(index_is_begun(rows, &reminder_order, &is_begun));
    if (!is_begun) {
        return OK;
    }
    struct order_keys old = keys_of(before), new = keys_of(after);
    for (size_t i = 0; i < old.len; i++) {
        enum err err = contains(&new, key_at(&old, i)) ? OK : rows_del(rows, TABLE_REMINDER_ORDER, key_at(&old, i));
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    TRY(put_keys(rows, &new, had_rows ? &old : NULL));
    if (had_rows) {
        return OK;
    }
    const struct reminder *r = after != NULL ? after : before;
    CHECK(r != NULL);
    TRY(older_plain_keys(rows, r, &new));
    return put_keys(rows, &new, NULL);
}

enum err order_add(struct rows *rows, const struct reminder *r, bool is_newest)
{
    return is_newest && reminder_is_plain(r) ? OK : update(rows, NULL, r);
}

enum err order_update(struct rows *rows, const struct reminder *before, const struct reminder *after)
{
    return after != NULL && reminder_is_plain(before) && reminder_is_plain(after) ? OK : update(rows, before, after);
}

static enum err backfill(struct rows *rows, struct bytes key, struct bytes value)
{
    struct reminder r = {0};
    (void)key;
    TRY(field_unpack(reminder_fields, value, &r));
    struct order_keys keys = keys_of(&r);
    return put_keys(rows, &keys, NULL);
}

const struct late_index reminder_order = {TABLE_REMINDER_ORDER, TABLE_REMINDER, backfill};

/* ---- invariants ---- */

static size_t count_present(struct rows *rows, const struct order_keys *keys)
{
    struct bytes value;
    size_t count = 0;
    for (size_t i = 0; i < keys->len; i++) {
        count += rows_get(rows, TABLE_REMINDER_ORDER, key_at(keys, i), &value) == OK;
    }
    return count;
}

enum err order_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_REMINDER, BYTES_NONE);
    struct bytes key, value;
    uint64_t justified = 0, all = 0;
    bool is_complete = false;
    enum err err;
    TRY(index_is_complete(rows, &reminder_order, &is_complete));
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct reminder r = {0};
        TRY(field_unpack(reminder_fields, value, &r));
        struct order_keys keys = keys_of(&r), older;
        size_t present = count_present(rows, &keys);
        justified += present;
        if (is_complete && !reminder_is_plain(&r)) {
            TRY(older_plain_keys(rows, &r, &older));
            TRY(present == keys.len && count_present(rows, &older) == older.len ? OK : ERR_CORRUPT);
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_count(rows, TABLE_REMINDER_ORDER, BYTES_NONE, &all));
    return all == justified ? OK : ERR_CORRUPT;
}
