/* Applies blocks and the privacy setting to assignments, and lets an assignee decline. */
#include "actors/reminders/assignment.h"

#include "actors/auth/delegation.h"
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/parcels/leave_lists.h"
#include "actors/parcels/push_send.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/list_ops.h"
#include "actors/reminders/notices.h"
#include "actors/reminders/role.h"
#include "actors/shared/blocks.h"
#include "actors/shared/intersect.h"
#include "actors/shared/privacy.h"

/* ---- procedures and queries ---- */

/* Errors: ERR_FORBIDDEN, the account blocks the other one. */
static enum err check_block(struct procedure *p, struct id account, struct id other)
{
    bool blocks = false;
    TRY(contact_blocks(procedure_rows(p, id_partition(account)), account, other, &blocks));
    return blocks ? ERR_FORBIDDEN : OK;
}

enum err assignment_prepare(struct procedure *p, struct id assignee)
{
    enum err err = check_block(p, assignee, p->caller.account); /* so that remote rows share a round trip */
    TRY(err == ERR_FORBIDDEN ? OK : err);
    return privacy_prepare(p, assignee);
}

bool assignment_is_declined(const struct reminder *r, const struct caller *caller, const struct reminder_body *patch,
                            unsigned known)
{
    return known >= ASSIGNMENT_SINCE && reminder_is_assigned(r) && id_eq(r->assignee_id, caller->account) &&
           patch->set.null == BODY_BIT(assignee) && (patch->set.has & ~BODY_BIT(id)) == 0;
}

enum err assignment_refuse(struct procedure *p, const struct reminder *r)
{
    if (!reminder_is_assigned(r) || !id_eq(r->assignee_id, p->caller.account)) {
        return ERR_FORBIDDEN;
    }
    return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                       "Only the creator can do this. To end your assignment, send POST /v1/reminders/{id}/decline");
}

void assignment_remove(struct reminder_body *body)
{
    body->set.has &= ~(BODY_BIT(assignee) | BODY_BIT(assignee_id));
    body->set.null |= BODY_BIT(assignee);
}

/* Whoever has joined a list takes assignments in it from all its users. */
static bool has_joined(struct procedure *p, const struct reminder *before, const struct reminder_body *body)
{
    struct id id = before == NULL || BODY_HAS(body, list) || BODY_IS_NULL(body, list) ? body->list : before->list;
    struct reminder_list list;
    return id_is_placed(id, p->partitions) &&
           list_load_as(procedure_rows(p, id_partition(id)), NULL, id, body->assignee_id, LIST_MEMBER, &list) == OK;
}

/* The privacy setting comes first, so that a blocked user gets the same refusal as any stranger. */
enum err assignment_admit(struct procedure *p, struct id author, const struct reminder *before,
                          struct reminder_body *body)
{
    struct id assignee = body->assignee_id;
    if (id_is_none(assignee)) {
        return OK;
    }
    bool is_new = before == NULL || !id_eq(before->assignee_id, assignee);
    enum err err =
        is_new && !id_eq(author, assignee) && !has_joined(p, before, body) ? privacy_check(p, assignee, author) : OK;
    if (err == ERR_FORBIDDEN) {
        return reply_limit(p->reply, p->arena, err,
                           "%.*s does not accept reminders from strangers: send a friend request first",
                           (int)body->assignee.len, (const char *)body->assignee.ptr);
    }
    TRY(err);
    /* A block between two members of a list ends no assignment. */
    err = is_new || !reminder_is_listed(before) ? check_block(p, assignee, author) : OK;
    if (err == OK && before != NULL) {
        err = check_block(p, assignee, before->owner);
    }
    if (err == ERR_FORBIDDEN) {
        assignment_remove(body);
        return OK;
    }
    return err;
}

enum err assignment_check_editor(struct procedure *p, const struct reminder *r)
{
    if (!r->of_tasks || id_eq(r->owner, p->caller.account)) {
        return OK;
    }
    TRY(check_block(p, r->owner, p->caller.account));
    return reminder_is_assigned(r) ? check_block(p, r->assignee_id, p->caller.account) : OK;
}

/* Errors: ERR_NOT_FOUND, the creator is disabled or deleted. */
static enum err check_creator(struct rows *rows, const struct reminder *r)
{
    struct account creator = {0};
    return account_find_enabled(rows, r->owner, &creator);
}

enum err assignment_check_ringing(struct query_context *ctx, const struct reminder *r, struct id account)
{
    bool blocks = false;
    if (id_eq(r->owner, account)) {
        return OK;
    }
    TRY(contact_blocks(ctx->rows(ctx, id_partition(account)), account, r->owner, &blocks));
    struct rows *rows = ctx->rows(ctx, id_partition(r->id));
    return blocks || reminder_role(rows, r, account) < REMINDER_ASSIGNEE ? ERR_NOT_FOUND : check_creator(rows, r);
}

/* ---- events for the assignee ---- */

enum err assignment_is_active(struct command_context *ctx, const struct reminder *r, bool *out)
{
    *out = !id_is_none(r->assignee_id) && !id_eq(r->assignee_id, reminder_author(r));
    if (!*out || ctx->known < ASSIGNMENT_SINCE) {
        return OK;
    }
    enum err err = check_creator(ctx->rows, r);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

struct assignee_event {
    struct fieldset set;
    struct id creator;
    int64_t type;
    struct bytes reminder;
};
static const struct field event_fields[] = {FIELD_ID(1, assignee_event, creator, 0),
                                            FIELD_INT(2, assignee_event, type, EVENT_FIRST, EVENT_LAST, 0),
                                            FIELD_BLOB(3, assignee_event, reminder, 0), FIELDS_END};

/* Runs in the assignee's partition, which has their blocks. */
static enum err deliver(struct command_context *ctx, struct id assignee, const struct assignee_event *event)
{
    bool blocks = false;
    TRY(contact_blocks(ctx->rows, assignee, event->creator, &blocks));
    if (blocks) {
        return assignments_end(ctx, event->creator, assignee);
    }
    if (event->type == EVENT_REMINDER_ASSIGNED) {
        struct reminder r = {0};
        TRY(field_unpack(reminder_fields, event->reminder, &r));
        TRY(push_notify(ctx, assignee, PUSH_ASSIGNMENT, r.id));
    }
    TRY(event_add(ctx, assignee, (uint8_t)event->type, event->reminder));
    return notice_receive(ctx, assignee, (uint8_t)event->type, event->reminder);
}

static enum err take_event(struct command_context *ctx, struct id assignee, struct bytes data)
{
    struct assignee_event event = {0};
    TRY(field_unpack(event_fields, data, &event));
    return deliver(ctx, assignee, &event);
}

enum err assignment_notify_user(struct command_context *ctx, const struct reminder *r, struct id account, uint8_t type,
                                struct bytes packed)
{
    struct assignee_event event = {0};
    if (ctx->known < ASSIGNMENT_SINCE) {
        return event_add(ctx, account, type, packed);
    }
    FIELD_SET(event_fields, &event, struct assignee_event, creator, r->owner);
    FIELD_SET(event_fields, &event, struct assignee_event, type, type);
    FIELD_SET(event_fields, &event, struct assignee_event, reminder, packed);
    return id_partition(account) == ctx->partition
               ? deliver(ctx, account, &event)
               : relay_send_record(ctx, account, PARCEL_ASSIGNEE_EVENT, event_fields, &event);
}

enum err assignment_notify(struct command_context *ctx, const struct reminder *r, uint8_t type, struct bytes packed)
{
    return assignment_notify_user(ctx, r, r->assignee_id, type, packed);
}

/* ---- ending assignments ---- */

/* Ends a bounded number of assignments, and sends itself the request for the rest. */
static enum err take_unassign(struct command_context *ctx, struct id creator, struct bytes data)
{
    struct unassign_request request = {0};
    TRY(field_unpack(unassign_fields, data, &request));
    const struct id_index both[] = {{ctx->rows, TABLE_REMINDER_BY_ASSIGNEE, id_bytes(&request.assignee)},
                                    {ctx->rows, TABLE_REMINDER_BY_OWNER, id_bytes(&creator)}};
    struct id id = request.after;
    for (int i = 0; i < LIMIT_UNASSIGN_STEP;) {
        struct reminder r = {0};
        struct bytes packed;
        enum err err = intersect_next(both, ARRAY_LEN(both), &id);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&id), &packed));
        TRY(field_unpack(reminder_fields, arena_copy(ctx->arena, packed), &r));
        i += reminder_is_listed(&r) ? LIMIT_UNASSIGN_STEP / 2 : 1; /* all members are notified */
        TRY(reminder_unassign(ctx, &r));
    }
    FIELD_SET(unassign_fields, &request, struct unassign_request, after, id);
    return relay_send_record(ctx, creator, PARCEL_UNASSIGN, unassign_fields, &request);
}

enum err reminder_decline(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct reminder r = {0};
    (void)reply;
    TRY(reminder_load_visible(ctx, ((const struct reminder_id *)in)->id, &r));
    if (id_is_none(r.assignee_id) || !id_eq(r.assignee_id, ctx->caller.account)) {
        return context_limit(ctx, ERR_FORBIDDEN, "Only the assignee can decline a reminder");
    }
    TRY(notice_outcome(ctx, &r, PUSH_REMINDER_DECLINED));
    return reminder_unassign(ctx, &r);
}

const struct parcel_type assignment_parcels[] = {{PARCEL_ASSIGNEE_EVENT, "assignee_event", take_event},
                                                 {PARCEL_UNASSIGN, "unassign", take_unassign},
                                                 {PARCEL_LEAVE_LISTS, "leave_lists", lists_take_leave},
                                                 {PARCEL_LIST_INVITATION, "list_invitation", lists_take_invitation},
                                                 {PARCEL_LIST_RENAME, "list_rename", lists_take_rename},
                                                 {0}};
