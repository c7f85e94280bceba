/* Maintains completed_at and completed_by. */
#include "actors/reminders/completion.h"

#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/reminders/notices.h"
#include "actors/reminders/schedule.h"

/* The name is empty if the account is gone. */
static enum err find_name(struct rows *rows, struct id id, struct arena *arena, struct bytes *out)
{
    struct account account = {0};
    enum err err = account_find(rows, id, &account);
    *out = err == OK ? arena_copy(arena, account.username) : BYTES_NONE;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err completion_add_name(struct procedure *p, const struct reminder *before, struct reminder_body *body)
{
    struct id caller = p->caller.account;
    struct bytes name;
    if (!schedule_says_done(body) || id_is_none(caller) || id_eq(caller, before->owner)) {
        return OK;
    }
    TRY(find_name(procedure_rows(p, id_partition(caller)), caller, p->arena, &name));
    BODY_SET(body, completed_by, name);
    return OK;
}

static void clear(struct reminder *r)
{
    CLEAR(r, completed_at);
    CLEAR(r, completed_by);
    CLEAR(r, completed_by_id);
    r->completed_by_id = (struct id){{0}};
}

enum err completion_set(struct command_context *ctx, const struct reminder_body *in, struct reminder *r)
{
    struct bytes name = in->completed_by;
    if (ctx->known < COMPLETION_SINCE) {
        return OK;
    }
    if (!BODY_HAS(in, completed_by)) {
        TRY(find_name(ctx->rows, ctx->caller.account, ctx->arena, &name));
    }
    clear(r);
    bool is_late = BODY_HAS(in, entered_at) && in->entered_at < ctx->wall_ms;
    SET(r, completed_at, is_late ? in->entered_at : ctx->wall_ms);
    if (name.len > 0) {
        SET(r, completed_by, name);
        if (!id_eq(ctx->caller.account, r->owner)) {
            SET(r, completed_by_id, ctx->caller.account);
        }
    }
    return OK;
}

enum err completion_update(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                           struct reminder *after)
{
    bool has_moved_on = BODY_HAS(in, times) && REMINDER_HAS(after, finished_ms);
    if (!before->completed && (after->completed || has_moved_on)) {
        TRY(completion_set(ctx, in, after));
        return notice_outcome(ctx, before, PUSH_REMINDER_COMPLETED);
    }
    if (!after->completed &&
        (before->completed || !REMINDER_HAS(after, recurrence) || schedule_went_back(before, after))) {
        clear(after);
    }
    return OK;
}

void completion_copy(struct reminder *to, const struct reminder *from)
{
    clear(to);
    if (REMINDER_HAS(from, completed_at)) {
        SET(to, completed_at, from->completed_at);
    }
    if (REMINDER_HAS(from, completed_by)) {
        SET(to, completed_by, from->completed_by);
    }
    if (!id_is_none(from->completed_by_id)) {
        SET(to, completed_by_id, from->completed_by_id);
    }
}
