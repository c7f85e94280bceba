/* Writes, reads and checks the rows of TABLE_REMINDER_ORDER. */
#include "actors/reminders/order.h"

#include "actors/features.h"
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

int64_t reminder_rank_due(const struct reminder_rank *rank)
{
    return (int64_t)(get_be(rank->due, sizeof rank->due) ^ 1ULL << 63);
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
    struct bytes hint; /* the value of the first row; the others have none */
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

/* ---- runs ---- */

static bool is_plain(const struct reminder *r)
{
    return r != NULL && r->status == TODO && !r->public && id_is_none(r->assignee_id) && !REMINDER_HAS(r, due_at) &&
           !reminder_is_listed(r);
}

static bool is_dated_todo(const struct reminder *r)
{
    return r != NULL && r->status == TODO && REMINDER_HAS(r, due_at);
}

/* The key that a dated reminder to do needs only as the newest of its run. */
static struct order_key dated_key(const struct reminder *r)
{
    return (struct order_key){r->owner, ORDER_OWN, TODO, reminder_rank(RANK_DATED, r->id)};
}

static struct bytes run_hint(const struct reminder *r)
{
    if (is_plain(r)) {
        return BYTES_LIT("u");
    }
    return is_dated_todo(r) ? BYTES_LIT("d") : BYTES_LIT("-");
}

struct bytes order_run_hint(const struct command_context *ctx, const struct reminder *r)
{
    return ctx->known >= FEWER_ROWS_SINCE ? run_hint(r) : BYTES_NONE;
}

bool reminder_is_punctual(const struct reminder *r)
{
    return r != NULL && REMINDER_HAS(r, armed_at) && r->armed_at == schedule_due(r);
}

static struct bytes due_hint(const struct reminder *r)
{
    if (r == NULL || !REMINDER_HAS(r, due_at) || r->completed) {
        return BYTES_NONE;
    }
    return reminder_is_punctual(r) ? HINT_PUNCTUAL : HINT_NOT_PUNCTUAL;
}

static enum err find_older(struct rows *rows, struct id owner, struct id id, struct id *out, struct bytes *out_hint)
{
    struct id_pair from = id_pair(owner, id);
    struct bytes key;
    TRY(rows_seek_lt(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&from), &key, out_hint));
    TRY(key.len == sizeof from.b && bytes_start_with(key, id_bytes(&owner)) ? OK : ERR_NOT_FOUND);
    memcpy(out->b, key.ptr + sizeof owner.b, sizeof out->b);
    return OK;
}

/* Loads the owner's next older reminder into `record`. `*out` is that, or NULL if there is none. */
static enum err load_older(struct rows *rows, const struct reminder *r, struct reminder *record,
                           const struct reminder **out)
{
    struct bytes packed, hint;
    struct id id;
    *record = (struct reminder){0};
    enum err err = find_older(rows, r->owner, r->id, &id, &hint);
    if (err == OK) {
        err = reminder_load(rows, id, record, &packed);
    }
    *out = err == OK ? record : NULL;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reading ---- */

static enum err move_to(struct order_key *at, struct bytes key)
{
    TRY(bytes_start_with(key, bytes_of(at, offsetof(struct order_key, rank))) ? OK : ERR_NOT_FOUND);
    TRY(key.len == sizeof *at ? OK : ERR_CORRUPT);
    memcpy(at, key.ptr, key.len);
    return OK;
}

enum err order_next_row(struct rows *rows, struct order_key *at)
{
    uint8_t from[sizeof *at + 1] = {0};
    struct bytes key, value;
    memcpy(from, at, sizeof *at);
    TRY(rows_seek_ge(rows, TABLE_REMINDER_ORDER, bytes_of(from, sizeof from), &key, &value));
    return move_to(at, key);
}

enum err order_previous_row(struct rows *rows, struct order_key *at, struct bytes *out_hint)
{
    struct bytes key;
    TRY(rows_seek_lt(rows, TABLE_REMINDER_ORDER, bytes_of(at, sizeof *at), &key, out_hint));
    return move_to(at, key);
}

enum err order_next_sparse(struct rows *rows, struct order_key *at, struct reminder *out, struct bytes *out_packed)
{
    int64_t due = reminder_rank_due(&at->rank);
    struct bytes packed, hint;
    struct id id;
    *out = (struct reminder){0};
    *out_packed = BYTES_NONE;
    TRY(find_older(rows, at->account, reminder_rank_id(&at->rank), &id, &hint));
    enum err err = reminder_load(rows, id, out, &packed);
    if (err == OK && !(due == RANK_DATED ? is_dated_todo(out) : is_plain(out))) {
        return order_next_row(rows, at);
    }
    at->rank = reminder_rank(due, id);
    if (err == OK) {
        *out_packed = packed;
    }
    return err == ERR_NOT_FOUND ? OK : err; /* the caller meets the miss again */
}

/* ---- writing ---- */

/* `present` may be NULL. */
static enum err put_keys(struct rows *rows, const struct order_keys *keys, const struct order_keys *present)
{
    for (size_t i = 0; i < keys->len; i++) {
        if (present == NULL || !contains(present, key_at(keys, i)) ||
            (i == 0 && !bytes_eq(keys->hint, present->hint))) {
            TRY(rows_put(rows, TABLE_REMINDER_ORDER, key_at(keys, i), i == 0 ? keys->hint : BYTES_NONE));
        }
    }
    return OK;
}

static enum err delete_row(struct rows *rows, struct bytes key)
{
    enum err err = rows_del(rows, TABLE_REMINDER_ORDER, key);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Makes `r` the newest of its run. Old log entries write nothing here, because their complete index has all rows. */
static enum err end_dated_run(struct rows *rows, const struct reminder *r)
{
    struct order_key key = dated_key(r);
    bool is_complete = false;
    TRY(index_is_complete(rows, &reminder_order, &is_complete));
    return is_complete ? rows_put(rows, TABLE_REMINDER_ORDER, bytes_of(&key, sizeof key), BYTES_NONE) : OK;
}

/* `extends_run`: it is a new dated reminder to do, and its row may replace that of the next older one. */
static enum err update(struct command_context *ctx, const struct reminder *before, const struct reminder *after,
                       bool extends_run)
{
    struct rows *rows = ctx->rows;
    bool had_rows = before != NULL && !is_plain(before), is_begun = false;
    TRY(index_is_begun(rows, &reminder_order, &is_begun));
    if (!is_begun) {
        return OK;
    }
    struct order_keys old = keys_of(before), new = keys_of(after);
    if (ctx->known >= FEWER_ROWS_SINCE) {
        old.hint = due_hint(before);
        new.hint = due_hint(after);
    }
    for (size_t i = 0; i < old.len; i++) {
        TRY(contains(&new, key_at(&old, i)) ? OK : delete_row(rows, key_at(&old, i)));
    }
    TRY(put_keys(rows, &new, had_rows ? &old : NULL));
    bool splits_run = (before == NULL || is_dated_todo(before)) && !is_dated_todo(after);
    if (had_rows && !splits_run) {
        return OK;
    }
    const struct reminder *r = after != NULL ? after : before, *older;
    struct reminder record;
    CHECK(r != NULL);
    TRY(load_older(rows, r, &record, &older));
    if (is_plain(older) && !had_rows) {
        new = keys_of(older);
        return put_keys(rows, &new, NULL);
    }
    if (is_dated_todo(older) && extends_run) {
        struct order_key key = dated_key(older);
        return delete_row(rows, bytes_of(&key, sizeof key));
    }
    return is_dated_todo(older) && splits_run ? end_dated_run(rows, older) : OK;
}

enum err order_may_omit_rows(const struct command_context *ctx, bool *out)
{
    *out = false;
    return ctx->known >= SHORT_INDEX_SINCE ? index_is_complete(ctx->rows, &reminder_order, out) : OK;
}

/* `r` is the owner's newest now. If it ends the run of the next older one, that gets the row which it has not needed.
 */
static enum err end_older_run(struct rows *rows, const struct reminder *r)
{
    struct reminder older = {0};
    struct bytes hint, packed;
    struct id id;
    TRY(find_older(rows, r->owner, r->id, &id, &hint));
    if (bytes_eq(hint, run_hint(r))) {
        return OK;
    }
    TRY(reminder_load(rows, id, &older, &packed));
    if (is_plain(&older) && !is_plain(r)) {
        const struct order_keys keys = keys_of(&older);
        return put_keys(rows, &keys, NULL);
    }
    return is_dated_todo(&older) && !is_dated_todo(r) ? end_dated_run(rows, &older) : OK;
}

/* Errors: ERR_NOT_FOUND, there is no index yet, or no older reminder. */
static enum err add_newest(struct rows *rows, const struct reminder *r)
{
    if (!is_plain(r)) {
        struct index_state index;
        TRY(index_state_load(rows, &reminder_order, &index));
        struct order_keys keys = keys_of(r);
        keys.hint = due_hint(r);
        const struct order_keys omitted = {.list = {dated_key(r)}, .len = 1};
        const bool is_complete = index.last.len == 0;
        TRY(put_keys(rows, &keys, is_complete ? &omitted : NULL));
    }
    return end_older_run(rows, r);
}

enum err order_add(struct command_context *ctx, const struct reminder *r, bool is_newest)
{
    if (is_newest && ctx->known >= FEWER_ROWS_SINCE) {
        const enum err err = add_newest(ctx->rows, r);
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (is_newest && is_plain(r)) {
        return OK;
    }
    bool extends_run = false;
    TRY(is_dated_todo(r) ? order_may_omit_rows(ctx, &extends_run) : OK);
    return update(ctx, NULL, r, extends_run);
}

enum err order_update(struct command_context *ctx, const struct reminder *before, const struct reminder *after)
{
    return is_plain(before) && is_plain(after) ? OK : update(ctx, before, after, false);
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

/* Errors: ERR_NOT_FOUND, `r` is its owner's newest. */
static enum err load_newer(struct rows *rows, const struct reminder *r, struct reminder *out)
{
    struct walk walk = walk_of(rows, TABLE_REMINDER_BY_OWNER, id_bytes(&r->owner));
    uint8_t from[sizeof r->id + 1] = {0};
    struct bytes id, value;
    memcpy(from, &r->id, sizeof r->id);
    walk_begin(&walk, bytes_of(from, sizeof from));
    TRY(walk_next(&walk, &id, &value));
    TRY(rows_get(rows, TABLE_REMINDER, id, &value));
    return field_unpack(reminder_fields, value, out);
}

/* Whether the reminder may do without the row of its run: the owner's next newer one continues that run, or it is the
 * newest, and its hint does not hide it from the next one. */
static bool may_omit_run_row(struct rows *rows, const struct reminder *r)
{
    const struct id_pair mine = id_pair(r->owner, r->id);
    struct reminder newer = {0};
    struct bytes hint;
    const enum err err = load_newer(rows, r, &newer);
    if (err != ERR_NOT_FOUND) {
        return err == OK && bytes_eq(run_hint(&newer), run_hint(r));
    }
    return rows_get(rows, TABLE_REMINDER_BY_OWNER, id_pair_bytes(&mine), &hint) == OK &&
           (hint.len == 0 || bytes_eq(hint, run_hint(r)));
}

static bool lacks_run_row(struct rows *rows, const struct reminder *r)
{
    const struct order_keys own = is_plain(r) ? keys_of(r) : (struct order_keys){.list = {dated_key(r)}, .len = 1};
    return (is_plain(r) || is_dated_todo(r)) && count_present(rows, &own) == 0;
}

static bool has_wrong_due_hint(struct rows *rows, const struct reminder *r, const struct order_keys *keys)
{
    struct bytes hint;
    return rows_get(rows, TABLE_REMINDER_ORDER, key_at(keys, 0), &hint) == OK && hint.len > 0 &&
           !bytes_eq(hint, due_hint(r));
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
        struct order_keys keys = keys_of(&r);
        size_t present = count_present(rows, &keys);
        justified += present;
        if (is_complete && present < keys.len &&
            !(present + 1 == keys.len && lacks_run_row(rows, &r) && may_omit_run_row(rows, &r))) {
            return ERR_CORRUPT;
        }
        TRY(has_wrong_due_hint(rows, &r, &keys) ? ERR_CORRUPT : OK);
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_count(rows, TABLE_REMINDER_ORDER, BYTES_NONE, &all));
    return all == justified ? OK : ERR_CORRUPT;
}
