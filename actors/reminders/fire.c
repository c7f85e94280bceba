/* Ringing: what is due, what comes after it, and putting it off. */
#include "actors/auth/email.h"
#include "actors/events/relay.h"
#include "actors/parcels/script.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/body.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/order.h"
#include "actors/reminders/ringing.h"
#include "actors/reminders/schedule.h"
#include "actors/shared/routed_event.h"
#include "actors/shared/steps.h"

_Static_assert(4 * LIMIT_FIRE_BATCH <= RELAY_SENDS, "owners and assignees can all be told");

int64_t reminders_due(struct rows *rows)
{
    struct bytes key, value;
    return rows_seek_ge(rows, TABLE_REMINDER_DUE, BYTES_NONE, &key, &value) == OK ? due_key_time(key) : INT64_MAX;
}

/* What comes after a row of the index. */
static struct bytes behind(struct bytes key, struct due_key *out)
{
    *out = due_key(due_key_time(key), due_key_id(key));
    out->b[sizeof out->b - 1] = 1;
    return bytes_of(out->b, sizeof out->b);
}

unsigned reminders_count_due(struct rows *rows, int64_t after_ms, int64_t until_ms, unsigned most)
{
    unsigned count = 0;
    struct due_key at = due_key(after_ms + 1, (struct id){0});
    struct bytes from = due_key_bytes(&at), key, value;
    while (count < most && rows_seek_ge(rows, TABLE_REMINDER_DUE, from, &key, &value) == OK &&
           due_key_time(key) <= until_ms) {
        from = behind(key, &at);
        count++;
    }
    return count;
}

/* ---- the alarm's procedure, on the partition's leader ---- */

/* What is due and where it goes on; *series is how many more may be computed. */
static enum err add_item(struct rows *rows, struct bytes key, int64_t wall_ms, unsigned *series, struct buf *out)
{
    struct due_item item = {.at = due_key_time(key), .id = due_key_id(key)};
    struct reminder r = {0};
    struct bytes packed;
    enum err err = reminder_load(rows, item.id, &r, &packed);
    if (err == OK) {
        *series -= schedule_costs(&r);
        if (!schedule_ring(&r, wall_ms, &item)) {
            return OK; /* another leader may know */
        }
    }
    item.version = r.version;
    buf_add(out, &item, sizeof item);
    return err == ERR_NOT_FOUND ? OK : err; /* an index row without a record: damage, which the reducer clears away */
}

static enum err gather(struct rows *rows, int64_t wall_ms, struct buf *out)
{
    struct bytes key, value, from = BYTES_NONE;
    struct due_key next;
    unsigned series = LIMIT_FIRE_SERIES;
    for (unsigned n = 0; n < LIMIT_FIRE_BATCH && series > 0; n++) {
        enum err err = rows_seek_ge(rows, TABLE_REMINDER_DUE, from, &key, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (due_key_time(key) > wall_ms) {
            return OK;
        }
        from = behind(key, &next);
        TRY(add_item(rows, key, wall_ms, &series, out));
    }
    return OK;
}

static enum err command(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    struct fire_state *st = p->state;
    struct buf items = {0};
    enum err err = gather(procedure_rows(p, in->partition), p->wall_ms, &items);
    FIELD_SET(reminder_fire_in, &st->fire, struct reminder_fire, items, arena_copy(p->arena, buf_bytes(&items)));
    buf_free(&items);
    TRY(err);
    if (st->fire.items.len == 0) { /* or is there something due that this node cannot tell the next time of? */
        bool waits = reminders_due(procedure_rows(p, in->partition)) <= p->wall_ms;
        return waits ? ERR_CONFLICT : procedure_done(p);
    }
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_FIRE, (struct address){in->partition, BYTES_LIT("due")}, &st->fire,
                      false);
    return OK;
}

const struct step reminder_fire_steps[] = {
    {"look", step_read_alarm_partition, false}, {"command", command, false}, {0}};

/* ---- reducers ---- */

static enum err put(struct command_context *ctx, const struct reminder *r)
{
    struct buf packed = {0};
    field_pack(&packed, reminder_fields, r);
    enum err err = rows_put(ctx->rows, TABLE_REMINDER, id_bytes(&r->id), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

static enum err tell_program(struct command_context *ctx, const struct reminder *r)
{
    struct script_waiting waiting = {0};
    struct buf values = {0};
    script_value_add(&values, BYTES_LIT("text"), SCRIPT_STRING, r->title);
    script_value_add(&values, BYTES_LIT("content"), SCRIPT_STRING, r->content);
    WAITING_SET(&waiting, event, SCRIPT_REMINDER);
    WAITING_SET(&waiting, message, buf_bytes(&values));
    enum err err = script_wait(ctx, r->owner, &waiting);
    buf_free(&values);
    return err;
}

/* The events show the reminder as it is from now on: due_at is the occurrence that rings. */
static enum err tell(struct command_context *ctx, const struct reminder *r, bool with_assignee)
{
    struct buf packed = {0};
    field_pack(&packed, reminder_fields, r);
    enum err err = event_add(ctx, r->owner, EVENT_REMINDER_FIRED, buf_bytes(&packed));
    if (err == OK) {
        err = route_reminder_event(ctx, ROUTED_REMINDER_FIRED, r->owner, buf_bytes(&packed));
    }
    if (err == OK && with_assignee) {
        err = assignment_notify(ctx, r, EVENT_REMINDER_FIRED, buf_bytes(&packed));
    }
    buf_free(&packed);
    bool by_mail = false;
    err = err == OK ? tell_program(ctx, r) : err;
    err = err == OK ? email_wants_reminders(ctx->rows, r->owner, &by_mail) : err;
    return err == OK && by_mail ? mail_put(ctx, r->owner, MAIL_REMINDER, r->id) : err;
}

/* There is no such row, but for damage. */
static enum err forget_due(struct command_context *ctx, const struct due_item *item)
{
    struct due_key key = due_key(item->at, item->id);
    enum err err = rows_del(ctx->rows, TABLE_REMINDER_DUE, due_key_bytes(&key));
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err ring(struct command_context *ctx, const struct due_item *item)
{
    struct reminder r = {0};
    struct bytes packed;
    enum err err = rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&item->id), &packed);
    if (err == OK) {
        err = field_unpack(reminder_fields, arena_copy(ctx->arena, packed), &r);
    }
    if (err != OK && err != ERR_NOT_FOUND) {
        return err;
    }
    if (!REMINDER_HAS(&r, armed_at) || r.armed_at != item->at) {
        return forget_due(ctx, item); /* it has rung, or is gone */
    }
    if (r.version != item->version || item->at > ctx->wall_ms) {
        return OK; /* it was changed since the leader looked: it looks again */
    }
    struct due_key old = due_key(r.armed_at, r.id);
    TRY(rows_del(ctx->rows, TABLE_REMINDER_DUE, due_key_bytes(&old)));
    SET(&r, fired_at, ctx->wall_ms);
    SET(&r, version, (int64_t)ctx->version);
    struct reminder before = r;
    schedule_rang(&r, item);
    TRY(order_update(ctx->rows, &before, &r));
    bool with_assignee;
    TRY(assignment_is_active(ctx, &r, &with_assignee));
    TRY(tell(ctx, &r, with_assignee));
    TRY(ringing_start(ctx, &r, with_assignee));
    if (REMINDER_HAS(&r, armed_at)) {
        struct due_key key = due_key(r.armed_at, r.id);
        TRY(rows_put(ctx->rows, TABLE_REMINDER_DUE, due_key_bytes(&key), BYTES_NONE));
    }
    return put(ctx, &r);
}

enum err reminder_fire(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_fire *in = raw;
    (void)reply;
    if (in->items.len % sizeof(struct due_item) != 0) {
        return ERR_BAD_REQUEST; /* of another version */
    }
    for (size_t at = 0; at < in->items.len; at += sizeof(struct due_item)) {
        struct due_item item;
        memcpy(&item, in->items.ptr + at, sizeof item);
        TRY(ring(ctx, &item));
    }
    return OK;
}

enum err reminder_snooze(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_snooze *in = raw;
    struct reminder before = {0};
    TRY(reminder_load_visible(ctx, in->id, &before));
    if (!id_eq(before.owner, ctx->caller.account) && !id_eq(before.assignee_id, ctx->caller.account)) {
        return ERR_FORBIDDEN;
    }
    bool has_until = FIELD_HAS(reminder_snooze_in, in, struct reminder_snooze, until);
    int64_t until = has_until ? in->until : ctx->wall_ms + in->for_ms;
    if (!REMINDER_HAS(&before, due_at) || before.completed) {
        return context_limit(ctx, ERR_CONFLICT, "Only an open reminder with a due date can be snoozed");
    }
    if (until <= ctx->wall_ms || until > ctx->wall_ms + LIMIT_SNOOZE_MS) {
        return reply_invalid(reply, has_until ? "/until" : "/for_ms", "out_of_range",
                             "A snooze must end in the future, at most 366 days from now");
    }
    struct reminder after = before;
    schedule_snooze(&after, until);
    return reminder_update(ctx, &before, &after, reply);
}

enum err reminder_dismiss(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_id *in = raw;
    struct reminder r = {0};
    (void)reply;
    TRY(reminder_load_visible(ctx, in->id, &r));
    return ringing_dismiss(ctx, &r, ctx->caller.account);
}
