/* What a notification says. It is read when it is sent, so it follows the account's permissions and settings of that
 * moment, and what has been handled meanwhile is not sent. */
#include "actors/files/files.h"
#include "actors/messages/activity_stream.h"
#include "actors/messages/channel_tag.h"
#include "actors/people/people.h"
#include "actors/push/inner.h"
#include "actors/push/limits.h"
#include "actors/reminders/alert.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/notices.h"
#include "actors/reminders/ringing.h"
#include "actors/spaces/received_invitation.h"
#include "actors/spaces/record.h"

static const struct field payload_fields[] = {FIELD_ENUM(1, push_payload, type, push_types, 0),
                                              FIELD_ID(2, push_payload, id, 0),
                                              FIELD_STRING(3, push_payload, title, 0, 0, 0),
                                              FIELD_STRING(4, push_payload, body, 0, 0, FIELD_TEXT),
                                              FIELD_WHEN(5, push_payload, due_at, all_day, 0),
                                              FIELD_ID(6, push_payload, channel, 0),
                                              FIELD_ID(7, push_payload, space, 0),
                                              FIELD_STRING(8, push_payload, from, 0, 0, 0),
                                              FIELD_STRING(9, push_payload, channel_name, 0, 0, 0),
                                              FIELD_ID(10, push_payload, webhook, 0),
                                              FIELDS_END};
#define PAYLOAD_SET(member, value) FIELD_SET(payload_fields, out, struct push_payload, member, value)

/* JSON takes at most six bytes for a character, and RFC 8291 leaves 3993 for all. A payload has one name. */
enum { NAME_CHARS = 100 };
_Static_assert(6 * (2 * LIMIT_PUSH_TEXT_CHARS + NAME_CHARS) + 512 <= 3993, "a payload fits");

/* The first characters of a UTF-8 text. */
static struct bytes cut(struct bytes text, size_t chars)
{
    size_t len = 0;
    for (; len < text.len; len++) {
        bool begins_char = (text.ptr[len] & 0xc0) != 0x80;
        if (begins_char && chars == 0) {
            break;
        }
        chars -= begins_char;
    }
    return bytes_of(text.ptr, len);
}

static void set_texts(struct arena *arena, struct bytes title, struct bytes body, struct push_payload *out)
{
    PAYLOAD_SET(title, arena_copy(arena, cut(title, LIMIT_PUSH_TEXT_CHARS)));
    if (body.len > 0) {
        PAYLOAD_SET(body, arena_copy(arena, cut(body, LIMIT_PUSH_TEXT_CHARS)));
    }
}

static void set_reminder(struct arena *arena, const struct reminder *reminder, struct push_payload *out)
{
    set_texts(arena, reminder->title, reminder->content, out);
    if (REMINDER_HAS(reminder, due_at)) {
        PAYLOAD_SET(due_at, reminder->due_at);
        out->all_day = reminder->all_day;
    }
}

static enum err read_reminder(struct procedure *p, struct id account, const struct push_notification *notification,
                              struct push_payload *out)
{
    struct id id = notification->about;
    struct rows *rows = procedure_rows(p, id_partition(id));
    struct reminder reminder = {0};
    struct bytes packed;
    enum err rings = ringing_find(rows, account, id);
    TRY(reminder_load(rows, id, &reminder, &packed));
    TRY(rings); /* only now, so that remote rows share a round trip */
    struct procedure_context context;
    TRY(assignment_check_ringing(procedure_context(&context, p), &reminder, account));
    set_reminder(p->arena, &reminder, out);
    return OK;
}

static enum err read_assignment(struct procedure *p, struct id account, const struct push_notification *notification,
                                struct push_payload *out)
{
    struct reminder reminder = {0};
    struct procedure_context context;
    struct bytes packed;
    TRY(reminder_load(procedure_rows(p, id_partition(notification->about)), notification->about, &reminder, &packed));
    /* A reminder that is due has a notification of its own. */
    bool is_due = REMINDER_HAS(&reminder, armed_at) && reminder.armed_at <= p->wall_ms;
    enum err rings = ringing_find(procedure_rows(p, id_partition(reminder.id)), account, reminder.id);
    if (!id_eq(reminder.assignee_id, account) || reminder.completed || is_due || rings == OK) {
        return ERR_NOT_FOUND;
    }
    TRY(assignment_check_ringing(procedure_context(&context, p), &reminder, account));
    set_reminder(p->arena, &reminder, out);
    PAYLOAD_SET(from, arena_copy(p->arena, cut(reminder.created_by, NAME_CHARS)));
    return OK;
}

static enum err load_for_recipient(struct procedure *p, struct id account, struct id id, struct reminder *out)
{
    struct bytes packed;
    TRY(reminder_load(procedure_rows(p, id_partition(id)), id, out, &packed));
    return notice_check_recipient(p, out, account);
}

static enum err read_upcoming(struct procedure *p, struct id account, const struct push_notification *notification,
                              struct push_payload *out)
{
    struct reminder reminder = {0};
    TRY(load_for_recipient(p, account, notification->about, &reminder));
    if (!alert_show_upcoming(&reminder, p->wall_ms)) {
        return ERR_NOT_FOUND;
    }
    set_reminder(p->arena, &reminder, out);
    return OK;
}

static enum err read_outcome(struct procedure *p, struct id account, const struct push_notification *notification,
                             struct push_payload *out)
{
    struct reminder reminder = {0};
    TRY(load_for_recipient(p, account, notification->about, &reminder));
    TRY(notice_check_outcome(procedure_rows(p, id_partition(account)), account, (enum push_type)notification->type));
    bool is_current = notification->type == PUSH_REMINDER_COMPLETED ? REMINDER_HAS(&reminder, completed_at)
                                                                    : id_is_none(reminder.assignee_id);
    if (!is_current) {
        return ERR_NOT_FOUND;
    }
    set_texts(p->arena, reminder.title, BYTES_NONE, out);
    PAYLOAD_SET(from, cut(notification->from, NAME_CHARS));
    return OK;
}

static enum err read_friend_request(struct procedure *p, struct id account,
                                    const struct push_notification *notification, struct push_payload *out)
{
    struct contact contact;
    TRY(contact_find_request(procedure_rows(p, id_partition(account)), account, notification->about, &contact));
    set_texts(p->arena, contact.username, BYTES_NONE, out);
    return OK;
}

static enum err read_invitation(struct procedure *p, struct id account, const struct push_notification *notification,
                                struct push_payload *out)
{
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct received_invitation invitation;
    ctx->caller = (struct caller){.account = account, .role = ROLE_USER};
    TRY(received_invitation_find(ctx, notification->about, &invitation));
    set_texts(p->arena, invitation.name, BYTES_NONE, out);
    PAYLOAD_SET(from, invitation.by);
    PAYLOAD_SET(space, invitation.space);
    return OK;
}

static enum err add_channel_name(struct procedure *p, struct id id, struct push_payload *out)
{
    struct channel channel = {0};
    TRY(record_load(procedure_rows(p, id_partition(id)), NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel));
    PAYLOAD_SET(channel_name, arena_copy(p->arena, cut(channel.name, NAME_CHARS)));
    return OK;
}

/* A message without text is named by its first file. */
static enum err add_text(const struct message *message, struct buf *out)
{
    struct bytes files = message->files, packed;
    struct attachment first = {0};
    message_plain_text(message, out);
    if (out->len == 0 && field_objects_next(&files, &packed)) {
        TRY(field_unpack(attachment_fields, packed, &first));
        buf_add_bytes(out, first.name);
    }
    return OK;
}

static enum err read_message(struct procedure *p, struct id account, const struct push_notification *notification,
                             struct push_payload *out)
{
    bool is_ordinary = notification->type == PUSH_CHANNEL_MESSAGE;
    struct activity activity = {.type = notification->type == PUSH_MENTION ? ACTIVITY_MENTION : ACTIVITY_DIRECT_MESSAGE,
                                .at = notification->at,
                                .space = notification->space,
                                .channel = notification->channel,
                                .message = notification->about};
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct activity_message found;
    struct buf text = {0};
    ctx->caller = (struct caller){.account = account, .role = ROLE_USER};
    if (id_is_none(notification->space) && !is_ordinary) { /* without an audience, any mention counts */
        activity.account = account;
    }
    TRY(activity_notification(ctx, &activity, &found));
    if (is_ordinary) { /* a mention has a notification of its own */
        TRY(found.mentioned ? ERR_NOT_FOUND : add_channel_name(p, found.message.channel, out));
    }
    TRY(channel_tags_spell(procedure_rows(p, id_partition(found.message.channel)), p->arena, &ctx->caller,
                           &found.message));
    enum err err = add_text(&found.message, &text);
    set_texts(p->arena, found.message.author.len > 0 ? found.message.author : BYTES_LIT("belfry"), buf_bytes(&text),
              out);
    buf_free(&text);
    PAYLOAD_SET(channel, found.message.channel);
    if (!id_is_none(found.message.webhook)) {
        PAYLOAD_SET(webhook, found.message.webhook);
    }
    if (!id_is_none(found.space)) {
        PAYLOAD_SET(space, found.space);
    }
    return err;
}

static enum err (*const readers[PUSH_TYPES])(struct procedure *p, struct id account,
                                             const struct push_notification *notification, struct push_payload *out) = {
    [PUSH_REMINDER] = read_reminder,
    [PUSH_MESSAGE] = read_message,
    [PUSH_MENTION] = read_message,
    [PUSH_CHANNEL_MESSAGE] = read_message,
    [PUSH_FRIEND_REQUEST] = read_friend_request,
    [PUSH_ASSIGNMENT] = read_assignment,
    [PUSH_INVITATION] = read_invitation,
    [PUSH_REMINDER_UPCOMING] = read_upcoming,
    [PUSH_REMINDER_COMPLETED] = read_outcome,
    [PUSH_REMINDER_DECLINED] = read_outcome,
};

enum err push_payload_read(struct procedure *p, struct id account, const struct push_notification *notification,
                           struct push_payload *out)
{
    *out = (struct push_payload){0};
    PAYLOAD_SET(type, notification->type);
    PAYLOAD_SET(id, notification->about);
    return (unsigned)notification->type < PUSH_TYPES ? readers[notification->type](p, account, notification, out)
                                                     : ERR_NOT_FOUND;
}

enum err push_payload_json(const struct push_payload *payload, bool is_brief, struct arena *arena, struct bytes *out)
{
    struct push_payload shown = *payload;
    struct buf packed = {0}, json = {0};
    if (is_brief) {
        shown.title = cut(shown.title, LIMIT_PUSH_BRIEF_CHARS);
        FIELD_CLEAR(payload_fields, &shown, struct push_payload, body);
    }
    field_pack(&packed, payload_fields, &shown);
    enum err err = field_json_from_pack(&json, payload_fields, buf_bytes(&packed));
    *out = arena_copy(arena, buf_bytes(&json));
    buf_free(&packed);
    buf_free(&json);
    return err;
}
