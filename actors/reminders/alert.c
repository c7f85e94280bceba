/* Schedules and sends early alerts. */
#include "actors/reminders/alert.h"

#include "actors/reminders/assignment.h"
#include "actors/reminders/notices.h"

#define NO_ALERT INT64_MIN

static int64_t alert_time(const struct reminder *r)
{
    if (r == NULL || !REMINDER_HAS(r, alert_before_ms) || !REMINDER_HAS(r, armed_at) ||
        REMINDER_HAS(r, snoozed_until)) {
        return NO_ALERT;
    }
    return r->armed_at - r->alert_before_ms;
}

void alert_set(struct reminder *r, const struct reminder_body *in)
{
    if (BODY_HAS(in, alert_before_ms)) {
        SET(r, alert_before_ms, in->alert_before_ms);
    } else if (BODY_IS_NULL(in, alert_before_ms)) {
        CLEAR(r, alert_before_ms);
    }
}

static enum err delete_row(struct rows *rows, const struct reminder *r)
{
    struct due_key key = due_key(alert_time(r), r->id);
    return rows_del(rows, TABLE_REMINDER_DUE, due_key_bytes(&key));
}

enum err alert_update(struct rows *rows, const struct reminder *before, const struct reminder *after, int64_t wall_ms)
{
    int64_t old_at = alert_time(before), new_at = alert_time(after);
    if (old_at == new_at) {
        return OK;
    }
    /* A reminder that is moved to the time of its alert needs that row to fire. */
    bool is_reused = after != NULL && REMINDER_HAS(after, armed_at) && after->armed_at == old_at;
    if (old_at != NO_ALERT && !is_reused) {
        enum err err = delete_row(rows, before);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    if (after == NULL || new_at <= wall_ms) {
        return OK;
    }
    struct due_key key = due_key(new_at, after->id);
    return rows_put(rows, TABLE_REMINDER_DUE, due_key_bytes(&key), BYTES_NONE);
}

bool alert_is_at(const struct reminder *r, int64_t at)
{
    return at != NO_ALERT && alert_time(r) == at;
}

bool alert_is_pending(struct rows *rows, const struct reminder *r)
{
    struct due_key key = due_key(alert_time(r), r->id);
    struct bytes value;
    return alert_time(r) != NO_ALERT && rows_get(rows, TABLE_REMINDER_DUE, due_key_bytes(&key), &value) == OK;
}

bool alert_show_upcoming(struct reminder *r, int64_t wall_ms)
{
    /* The clock of a node that sends a notification may be a little behind the one that stamped the alert. */
    enum { SKEW_MS = 5000 };
    int64_t at = alert_time(r);
    if (at == NO_ALERT || at > wall_ms + SKEW_MS || r->armed_at <= wall_ms || r->fired_at >= at) {
        return false;
    }
    if (REMINDER_HAS(r, next_at)) {
        SET(r, due_at, r->next_at);
        CLEAR(r, occurrence_at);
    }
    return true;
}

enum err alert_fire(struct command_context *ctx, const struct reminder *r)
{
    if (alert_time(r) > ctx->wall_ms) {
        return OK;
    }
    enum err err = delete_row(ctx->rows, r);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct reminder upcoming = *r;
    if (!alert_show_upcoming(&upcoming, ctx->wall_ms)) {
        return OK; /* after an outage the reminder itself is due */
    }
    bool with_assignee;
    TRY(assignment_is_active(ctx, r, &with_assignee));
    return notice_send(ctx, &upcoming, EVENT_REMINDER_UPCOMING, with_assignee);
}
