/* Starts, cancels and ends snoozes. */
#include "actors/reminders/snooze.h"

#include "actors/features.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/role.h"
#include "actors/reminders/schedule.h"

static enum err load_for_snooze(struct command_context *ctx, struct id id, struct reminder *out)
{
    TRY(reminder_load_visible(ctx, id, out));
    return reminder_require(ctx->rows, out, ctx->caller.account, REMINDER_ASSIGNEE);
}

enum err reminder_snooze(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_snooze *in = raw;
    struct reminder before = {0};
    TRY(load_for_snooze(ctx, in->id, &before));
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
    CLEAR(&after, snoozed_by);
    if (ctx->known >= SNOOZE_AUTHOR_SINCE && !id_eq(before.owner, ctx->caller.account)) {
        SET(&after, snoozed_by, ctx->caller.account);
    }
    return reminder_update(ctx, &before, &after, reply);
}

/* ---- the author leaves ---- */

static const struct id departed = {{0}};

void snooze_end_by(const struct command_context *ctx, struct reminder *r, struct id account)
{
    if (!REMINDER_HAS(r, snoozed_by) || !id_eq(r->snoozed_by, account)) {
        return;
    }
    SET(r, snoozed_by, departed);
    if (REMINDER_HAS(r, snoozed_until)) {
        schedule_end_snooze(r, ctx->wall_ms);
    }
}

void snooze_update(const struct command_context *ctx, const struct reminder *before, struct reminder *after)
{
    if (!REMINDER_HAS(after, snoozed_by)) {
        return;
    }
    if (!id_eq(before->assignee_id, after->assignee_id)) {
        snooze_end_by(ctx, after, before->assignee_id);
    }
    snooze_end_by(ctx, after, departed); /* an undo may have restored it */
    if (!REMINDER_HAS(after, snoozed_until) && !REMINDER_HAS(after, undo)) {
        CLEAR(after, snoozed_by);
    }
}

/* ---- DELETE /v1/reminders/{id}/snooze ---- */

_Static_assert(offsetof(struct snooze_cancel, id) == offsetof(struct reminder_id, id), "its ETag is found by this id");
const struct field snooze_cancel_in[] = {
    FIELD_ID(1, snooze_cancel, id, 0), FIELD_INT(2, snooze_cancel, based_on, 0, INT64_MAX, 0),
    FIELD_TIME(3, snooze_cancel, armed_at, 0), FIELD_TIME(4, snooze_cancel, next_at, 0), FIELDS_END};
#define CANCEL_SET(cancel, member, value) FIELD_SET(snooze_cancel_in, cancel, struct snooze_cancel, member, value)
#define CANCEL_HAS(cancel, member) FIELD_HAS(snooze_cancel_in, cancel, struct snooze_cancel, member)

enum { STEP_FIND, STEP_SEND, STEP_RESPOND };
enum { TRIES_MAX = 10 };

static enum err find(struct procedure *p)
{
    const struct reminder_id *in = p->in;
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, id_partition(in->id));
    return OK;
}

static enum err send_cancel(struct procedure *p)
{
    const struct reminder_id *in = p->in;
    struct write_state *state = p->state;
    struct reminder r = {0};
    struct bytes packed;
    TRY(reminder_load(procedure_rows(p, id_partition(in->id)), in->id, &r, &packed));
    if (REMINDER_HAS(&r, snoozed_until)) {
        schedule_cancel_snooze(&r, p->wall_ms);
    }
    struct snooze_cancel *cancel = arena_zalloc(p->arena, sizeof *cancel);
    CANCEL_SET(cancel, id, r.id);
    CANCEL_SET(cancel, based_on, r.version);
    if (REMINDER_HAS(&r, armed_at)) {
        CANCEL_SET(cancel, armed_at, r.armed_at);
    }
    if (REMINDER_HAS(&r, next_at)) {
        CANCEL_SET(cancel, next_at, r.next_at);
    }
    state->actor = r.owner;
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_UNSNOOZE, address_of_account(&state->actor), cancel, true);
    return OK;
}

static enum err respond(struct procedure *p)
{
    struct write_state *state = p->state;
    if (p->err == ERR_CONFLICT && ++state->tries < TRIES_MAX) {
        procedure_goto(p, STEP_FIND);
        return OK;
    }
    return p->err == OK ? procedure_answer(p) : p->err;
}

const struct step snooze_cancel_steps[] = {[STEP_FIND] = {"find", find, false},
                                           [STEP_SEND] = {"send", send_cancel, false},
                                           [STEP_RESPOND] = {"respond", respond, true},
                                           {0}};

enum err snooze_cancel_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct snooze_cancel *in = raw;
    struct reminder before = {0};
    TRY(load_for_snooze(ctx, in->id, &before));
    if (!REMINDER_HAS(&before, snoozed_until)) {
        struct bytes packed;
        TRY(rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&in->id), &packed));
        reply_record(reply, reminder_fields, packed, TABLE_REMINDER, id_bytes(&in->id));
        return OK;
    }
    if (in->based_on != before.version) {
        return ERR_CONFLICT;
    }
    struct reminder after = before;
    CLEAR(&after, snoozed_until);
    CLEAR(&after, armed_at);
    if (CANCEL_HAS(in, armed_at)) {
        SET(&after, armed_at, in->armed_at);
    }
    if (CANCEL_HAS(in, next_at)) {
        SET(&after, next_at, in->next_at);
    }
    return reminder_update(ctx, &before, &after, reply);
}
