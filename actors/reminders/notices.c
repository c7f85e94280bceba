/* Decides who is notified of a reminder, and by which means. */
#include "actors/reminders/notices.h"

#include "actors/auth/email.h"
#include "actors/events/events.h"
#include "actors/features.h"
#include "actors/parcels/push_send.h"
#include "actors/parcels/script.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/notice_settings.h"
#include "actors/reminders/role.h"
#include "actors/shared/routed_event.h"

/* ---- in the recipient's partition ---- */

static enum err queue_script(struct command_context *ctx, struct id account, const struct reminder *r)
{
    struct script_waiting waiting = {0};
    struct buf values = {0};
    script_value_add(&values, BYTES_LIT("text"), SCRIPT_STRING, r->title);
    script_value_add(&values, BYTES_LIT("content"), SCRIPT_STRING, r->content);
    WAITING_SET(&waiting, event, SCRIPT_REMINDER);
    WAITING_SET(&waiting, message, buf_bytes(&values));
    enum err err = script_wait(ctx, account, &waiting);
    buf_free(&values);
    return err;
}

static enum err queue_email(struct command_context *ctx, struct id account, const struct reminder *r)
{
    bool is_wanted = false;
    TRY(email_wants_reminders(ctx->rows, account, &is_wanted));
    if (is_wanted && !id_eq(account, reminder_author(r))) {
        struct notice_settings settings;
        TRY(notice_settings_load(ctx->rows, account, &settings));
        is_wanted = settings.email_assigned;
    }
    return is_wanted ? mail_put(ctx, account, MAIL_REMINDER, r->id) : OK;
}

/* The push notification of a firing belongs to ringing_start. */
static enum err queue_all(struct command_context *ctx, struct id account, uint8_t type, const struct reminder *r)
{
    if (type == EVENT_REMINDER_UPCOMING) {
        TRY(push_notify(ctx, account, PUSH_REMINDER_UPCOMING, r->id));
    } else if (id_eq(account, reminder_author(r))) {
        TRY(queue_script(ctx, account, r));
    }
    return queue_email(ctx, account, r);
}

enum err notice_receive(struct command_context *ctx, struct id account, uint8_t type, struct bytes packed)
{
    if (ctx->known < ASSIGNMENT_NOTICES_SINCE || (type != EVENT_REMINDER_FIRED && type != EVENT_REMINDER_UPCOMING)) {
        return OK;
    }
    struct reminder r = {0};
    TRY(field_unpack(reminder_fields, packed, &r));
    return queue_all(ctx, account, type, &r);
}

/* ---- in the reminder's partition ---- */

static enum err send_event(struct command_context *ctx, const struct reminder *r, struct id account, uint8_t type,
                           struct bytes packed)
{
    return id_eq(account, r->owner) ? event_add(ctx, account, type, packed)
                                    : assignment_notify_user(ctx, r, account, type, packed);
}

/* The order of these calls decides stored ids. */
static enum err send_all(struct command_context *ctx, const struct reminder *r, uint8_t type, bool with_assignee,
                         struct bytes packed)
{
    struct id author = reminder_author(r);
    TRY(reminder_reaches_author(ctx->rows, r) ? send_event(ctx, r, author, type, packed) : OK);
    if (type == EVENT_REMINDER_FIRED) {
        TRY(route_reminder_event(ctx, ROUTED_REMINDER_FIRED, r->owner, packed));
    }
    if (with_assignee && !id_eq(r->assignee_id, author)) {
        TRY(send_event(ctx, r, r->assignee_id, type, packed));
    }
    bool is_for_owner = id_eq(author, r->owner) || (with_assignee && id_eq(r->assignee_id, r->owner));
    return is_for_owner ? queue_all(ctx, r->owner, type, r) : OK;
}

enum err notice_send(struct command_context *ctx, const struct reminder *r, uint8_t type, bool with_assignee)
{
    struct buf packed = {0};
    field_pack(&packed, reminder_fields, r);
    enum err err = send_all(ctx, r, type, with_assignee, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err notice_outcome(struct command_context *ctx, const struct reminder *r, enum push_type type)
{
    struct id author = reminder_author(r), caller = ctx->caller.account;
    if (ctx->known < ASSIGNMENT_NOTICES_SINCE || !id_eq(caller, r->assignee_id) || id_eq(caller, author)) {
        return OK;
    }
    enum err err = id_partition(author) == ctx->partition ? notice_check_outcome(ctx->rows, author, type) : OK;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct push_notification notification = push_notification_of(ctx, type, r->id);
    PUSH_SET(&notification, from, r->assignee);
    return push_send(ctx, author, &notification);
}

/* ---- before sending ---- */

enum err notice_check_recipient(struct procedure *p, const struct reminder *r, struct id account)
{
    struct procedure_context context;
    if (!id_eq(account, reminder_author(r)) && !id_eq(account, r->assignee_id)) {
        return ERR_NOT_FOUND;
    }
    return assignment_check_ringing(procedure_context(&context, p), r, account);
}

enum err notice_check_outcome(struct rows *rows, struct id account, enum push_type type)
{
    struct notice_settings settings;
    TRY(notice_settings_load(rows, account, &settings));
    bool is_wanted = type == PUSH_REMINDER_COMPLETED ? settings.push_completed : settings.push_declined;
    return is_wanted ? OK : ERR_NOT_FOUND;
}
