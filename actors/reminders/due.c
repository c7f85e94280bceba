/* Writes, reads and checks the sparse index of firing times. */
#include "actors/reminders/due.h"

#include "actors/reminders/alert.h"
#include "actors/reminders/order.h"
#include "actors/reminders/schedule.h"
#include "node/base/walk.h"

/* ---- neighbours in the index by status ---- */

static bool is_armed(const struct reminder *r)
{
    return r != NULL && REMINDER_HAS(r, armed_at);
}

static struct order_key position_of(const struct reminder *r)
{
    return (struct order_key){r->owner, ORDER_OWN, (uint8_t)r->status, reminder_rank_of(r, SORT_DUE)};
}

static struct due_key key_at(const struct order_key *position)
{
    return due_key(reminder_rank_due(&position->rank), reminder_rank_id(&position->rank));
}

/* Returns the time of the predecessor if that is punctual, and else INT64_MAX. */
static enum err find_predecessor(struct rows *rows, const struct reminder *r, int64_t *out_ms)
{
    struct order_key position = position_of(r);
    struct reminder predecessor = {0};
    struct bytes packed, hint;
    enum err err = order_previous_row(rows, &position, &hint);
    if (err == OK && hint.len > 0) {
        *out_ms = bytes_eq(hint, HINT_PUNCTUAL) ? reminder_rank_due(&position.rank) : INT64_MAX;
        return OK;
    }
    if (err == OK && reminder_rank_due(&position.rank) != RANK_DATED) {
        err = reminder_load(rows, reminder_rank_id(&position.rank), &predecessor, &packed);
    }
    *out_ms = reminder_is_punctual(&predecessor) ? predecessor.armed_at : INT64_MAX;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Moves to the successor. Errors: ERR_NOT_FOUND, unless that is deferred, and due from `min_ms` to `max_ms`. */
static enum err next_deferred(struct rows *rows, struct order_key *position, int64_t min_ms, int64_t max_ms)
{
    TRY(order_next_row(rows, position));
    int64_t due_ms = reminder_rank_due(&position->rank);
    if (due_ms < min_ms || due_ms > max_ms || due_ms == RANK_UNDATED) {
        return ERR_NOT_FOUND;
    }
    struct due_key key = key_at(position);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_REMINDER_DUE, due_key_bytes(&key), &value);
    if (err != ERR_NOT_FOUND) {
        return err == OK ? ERR_NOT_FOUND : err;
    }
    struct reminder successor = {0};
    err = reminder_load(rows, reminder_rank_id(&position->rank), &successor, &value);
    if (err == ERR_NOT_FOUND && rows_often_miss(rows)) { /* go on, so that all misses share one wait */
        return OK;
    }
    TRY(err);
    return reminder_is_punctual(&successor) ? OK : ERR_NOT_FOUND;
}

/* ---- writing ---- */

static enum err put_row(struct rows *rows, struct due_key key)
{
    return rows_put(rows, TABLE_REMINDER_DUE, due_key_bytes(&key), BYTES_NONE);
}

/* Gives the successor its row, if it is deferred, and due from `min_ms` to `max_ms`. No version gates this: in data of
 * earlier releases nothing is deferred. */
static enum err promote_successor(struct rows *rows, const struct reminder *r, int64_t min_ms, int64_t max_ms)
{
    struct order_key position = position_of(r);
    enum err err = next_deferred(rows, &position, min_ms, max_ms);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return put_row(rows, key_at(&position));
}

/* Call it before the index by status changes. */
static enum err disarm(struct rows *rows, const struct reminder *r, bool keeps_position)
{
    if (!is_armed(r)) {
        return OK;
    }
    struct due_key key = due_key(r->armed_at, r->id);
    enum err err = rows_del(rows, TABLE_REMINDER_DUE, due_key_bytes(&key));
    bool was_deferred = err == ERR_NOT_FOUND;
    TRY(was_deferred ? OK : err);
    if (!reminder_is_punctual(r) ||
        (was_deferred && !keeps_position)) { /* its predecessor then leads to its successor */
        return OK;
    }
    return promote_successor(rows, r, r->armed_at + 1, INT64_MAX);
}

/* The reminder has just got a new position in the index by status, perhaps before a deferred one. */
static enum err insert(struct command_context *ctx, const struct reminder *r)
{
    if (r == NULL || !REMINDER_HAS(r, due_at) || r->completed) {
        return OK;
    }
    int64_t predecessor_ms, due_ms = schedule_due(r);
    bool is_deferred = false;
    TRY(find_predecessor(ctx->rows, r, &predecessor_ms));
    if (predecessor_ms != INT64_MAX) {
        TRY(promote_successor(ctx->rows, r, due_ms, reminder_is_punctual(r) ? due_ms : INT64_MAX));
    }
    if (reminder_is_punctual(r) && predecessor_ms < due_ms) {
        TRY(order_may_omit_rows(ctx, &is_deferred));
    }
    return is_armed(r) && !is_deferred ? put_row(ctx->rows, due_key(r->armed_at, r->id)) : OK;
}

enum err due_add(struct command_context *ctx, const struct reminder *r, bool is_newest)
{
    TRY(order_add(ctx, r, is_newest));
    TRY(insert(ctx, r));
    return alert_update(ctx->rows, NULL, r, ctx->wall_ms);
}

static bool have_same_position(const struct reminder *a, const struct reminder *b)
{
    bool is_dated = REMINDER_HAS(a, due_at);
    return a->status == b->status && is_dated == REMINDER_HAS(b, due_at) &&
           (!is_dated || schedule_due(a) == schedule_due(b));
}

enum err due_update(struct command_context *ctx, const struct reminder *before, const struct reminder *after)
{
    bool keeps_position = after != NULL && have_same_position(before, after);
    bool is_unchanged = keeps_position && is_armed(before) && is_armed(after) && before->armed_at == after->armed_at;
    if (!is_unchanged) {
        TRY(disarm(ctx->rows, before, keeps_position));
    }
    TRY(order_update(ctx, before, after));
    if (!keeps_position) {
        TRY(insert(ctx, after));
    } else if (!is_unchanged && is_armed(after)) {
        TRY(put_row(ctx->rows, due_key(after->armed_at, after->id)));
    }
    return alert_update(ctx->rows, before, after, ctx->wall_ms);
}

/* ---- reading ---- */

/* Takes the lowest of the next row's key and the deferred keys. */
static enum err take_key(struct due_walk *walk, struct due_key *out)
{
    struct bytes key, value;
    enum err err = rows_seek_ge(walk->rows, TABLE_REMINDER_DUE, bytes_of(&walk->from, sizeof walk->from), &key, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    *out = err == OK ? due_key(due_key_time(key), due_key_id(key)) : due_key(INT64_MAX, (struct id){{0}});
    struct due_key *lowest = out;
    for (size_t i = 0; i < walk->deferred_len; i++) {
        if (memcmp(&walk->deferred[i], lowest, sizeof *lowest) < 0) {
            lowest = &walk->deferred[i];
        }
    }
    if (lowest != out) {
        *out = *lowest;
        *lowest = walk->deferred[--walk->deferred_len];
    }
    walk->from = *out;
    walk->from.b[sizeof walk->from.b - 1] = 1;
    return due_key_time(due_key_bytes(out)) <= walk->until_ms ? OK : ERR_NOT_FOUND;
}

/* Errors: ERR_NOT_FOUND, unless the key is that of a punctual firing, which may have deferred successors. */
static enum err load_punctual(struct rows *rows, struct bytes key, struct reminder *out)
{
    struct bytes packed;
    *out = (struct reminder){0};
    TRY(reminder_load(rows, due_key_id(key), out, &packed));
    return reminder_is_punctual(out) && out->armed_at == due_key_time(key) ? OK : ERR_NOT_FOUND;
}

enum err due_walk_next(struct due_walk *walk, struct due_key *out_key, struct reminder *out)
{
    TRY(take_key(walk, out_key));
    enum err err = load_punctual(walk->rows, due_key_bytes(out_key), out);
    struct order_key position = position_of(out);
    if (err == OK) {
        err = next_deferred(walk->rows, &position, out->armed_at + 1, walk->until_ms);
    }
    if (err == OK) {
        CHECK(walk->deferred_len < ARRAY_LEN(walk->deferred));
        walk->deferred[walk->deferred_len++] = key_at(&position);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

struct due_count {
    int64_t after_ms, until_ms;
    unsigned found, max;
    unsigned overdue; /* were read, but are not after `after_ms` */
};

/* Counts the firings of the rows from `min_ms` to `max_ms`, and their deferred successors. */
static void count_rows(struct rows *rows, int64_t min_ms, int64_t max_ms, struct due_count *count)
{
    enum { OVERDUE_MAX = 10000 }; /* behind a larger backlog, the count may be too low */
    struct walk walk = walk_of(rows, TABLE_REMINDER_DUE, BYTES_NONE);
    struct due_key from = due_key(min_ms, (struct id){{0}});
    struct order_key position;
    bool is_in_run = false;
    int64_t at_ms = 0;
    walk_begin(&walk, due_key_bytes(&from));
    while (count->found < count->max && count->overdue < OVERDUE_MAX) {
        struct bytes key, value;
        if (is_in_run && next_deferred(rows, &position, at_ms + 1, count->until_ms) == OK) {
            at_ms = reminder_rank_due(&position.rank);
        } else if (walk_next(&walk, &key, &value) == OK && due_key_time(key) <= max_ms) {
            struct reminder r;
            at_ms = due_key_time(key);
            is_in_run = load_punctual(rows, key, &r) == OK;
            position = position_of(&r);
        } else {
            return;
        }
        count->found += at_ms > count->after_ms;
        count->overdue += at_ms <= count->after_ms;
    }
}

unsigned reminders_count_due(struct rows *rows, int64_t after_ms, int64_t until_ms, unsigned most)
{
    struct due_count count = {.after_ms = after_ms, .until_ms = until_ms, .max = most};
    if (after_ms < until_ms) {
        count_rows(rows, after_ms + 1, until_ms, &count);
        count_rows(rows, INT64_MIN, after_ms, &count);
    }
    return count.found;
}

/* ---- invariants ---- */

enum err due_check(struct rows *rows, const struct reminder *r, uint64_t *count)
{
    if (!is_armed(r)) {
        return OK;
    }
    struct due_key key = due_key(r->armed_at, r->id);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_REMINDER_DUE, due_key_bytes(&key), &value);
    if (err != ERR_NOT_FOUND) {
        (*count)++;
        return err;
    }
    bool is_complete = false;
    int64_t predecessor_ms;
    TRY(index_is_complete(rows, &reminder_order, &is_complete));
    TRY(find_predecessor(rows, r, &predecessor_ms));
    return is_complete && reminder_is_punctual(r) && predecessor_ms < r->armed_at ? OK : ERR_CORRUPT;
}

enum err due_repair(struct rows *rows, const struct reminder *r)
{
    TRY(is_armed(r) ? put_row(rows, due_key(r->armed_at, r->id)) : OK);
    return alert_update(rows, NULL, r, r->updated_at);
}
