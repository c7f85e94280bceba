/* Keeps and restores a reminder's times of before `done`. They are a packed struct reminder without rule and zone,
 * whose finished_ms is the time of that `done`. */
#include "actors/reminders/undo.h"

#include "actors/features.h"
#include "actors/reminders/body.h"
#include "actors/reminders/checklist.h"
#include "actors/reminders/completion.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/role.h"
#include "actors/reminders/schedule.h"

/* `ticked` has the steps whose ticks are kept too, or is NULL. */
static struct bytes pack_times(struct command_context *ctx, const struct reminder *r, const struct reminder *ticked)
{
    struct reminder times = {0};
    struct buf packed = {0};
    schedule_copy(&times, r);
    completion_copy(&times, r);
    if (ticked != NULL) {
        checklist_save_ticks(ctx->arena, ticked, &times);
    }
    CLEAR(&times, recurrence);
    CLEAR(&times, time_zone);
    SET(&times, finished_ms, ctx->now_ms);
    field_pack(&packed, reminder_fields, &times);
    struct bytes copy = arena_copy(ctx->arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

void undo_record(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                 struct reminder *after)
{
    if (ctx->known < UNDO_SINCE || (!BODY_HAS(in, times) && before->status == after->status)) {
        return;
    }
    struct bytes times = pack_times(ctx, before, NULL);
    bool is_same_rule =
        bytes_eq(before->recurrence, after->recurrence) && bytes_eq(before->time_zone, after->time_zone);
    if (is_same_rule && bytes_eq(times, pack_times(ctx, after, NULL))) {
        return; /* such as a repeated `done` */
    }
    /* The assignee may undo too, so a `done` that also moves the reminder is not recorded. */
    bool moves = BODY_HAS(in, due_at) ? in->due_at != before->due_at
                                      : REMINDER_HAS(before, due_at) && !REMINDER_HAS(after, due_at);
    if (is_same_rule && !moves && schedule_says_done(in) && !before->completed) {
        SET(after, undo, after->steps.len > 0 ? pack_times(ctx, before, after) : times);
    } else {
        CLEAR(after, undo);
    }
}

enum err reminder_undo(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_id *in = raw;
    struct reminder before = {0}, times = {0};
    TRY(reminder_load_visible(ctx, in->id, &before));
    TRY(reminder_require(ctx->rows, &before, ctx->caller.account, REMINDER_ASSIGNEE));
    if (!REMINDER_HAS(&before, undo)) {
        return context_limit(ctx, ERR_CONFLICT,
                             "Nothing to undo: the reminder was not completed, or has changed or fired since");
    }
    TRY(field_unpack(reminder_fields, before.undo, &times));
    if (ctx->now_ms - times.finished_ms > LIMIT_UNDO_MS) {
        return context_limit(ctx, ERR_CONFLICT,
                             "A completion can be undone for one hour: set completed to false instead");
    }
    if (REMINDER_HAS(&before, recurrence)) {
        SET(&times, recurrence, before.recurrence);
    }
    if (REMINDER_HAS(&before, time_zone)) {
        SET(&times, time_zone, before.time_zone);
    }
    struct reminder after = before;
    schedule_copy(&after, &times);
    completion_copy(&after, &times);
    checklist_restore_ticks(ctx->arena, &times, &after);
    CLEAR(&after, undo);
    CLEAR(&after, finished_ms);
    return reminder_update(ctx, &before, &after, reply);
}
