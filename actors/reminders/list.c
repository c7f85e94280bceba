/* Reads, stores and shows the record of a list. */
#include "actors/reminders/list.h"

#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/events/events.h"
#include "actors/features.h"
#include "actors/shared/packed_row.h"

static const char *const statuses[] = {"invited", "member", NULL};
static const char *const roles[] = {"invited", "member", "owner", NULL};

const struct field list_member_fields[] = {
    FIELD_ID(1, list_member, id, FIELD_REQUIRED),
    FIELD_STRING(2, list_member, username, 0, LIMIT_USERNAME_CHARS, FIELD_REQUIRED),
    FIELD_ENUM(3, list_member, status, statuses, FIELD_REQUIRED), FIELDS_NAMED("ListMember")};
const struct field reminder_list_fields[] = {
    FIELD_ID(1, reminder_list, id, FIELD_REQUIRED),
    FIELD_STRING(2, reminder_list, name, 1, LIMIT_LIST_NAME_CHARS, FIELD_REQUIRED),
    FIELD_STRING(3, reminder_list, owner, 0, LIMIT_USERNAME_CHARS, FIELD_REQUIRED),
    FIELD_ENUM(4, reminder_list, role, roles, FIELD_REQUIRED),
    FIELD_OBJECTS(5, reminder_list, members, list_member_fields, struct list_member, 0, LIMIT_LIST_MEMBERS,
                  FIELD_REQUIRED),
    FIELD_TIME(6, reminder_list, created_at, 0),
    FIELD_TIME(7, reminder_list, updated_at, 0),
    FIELD_ID(8, reminder_list, owner_id, 0),
    FIELDS_NAMED("ReminderList")};

/* It has only ids, so a replay shows a former member nothing, and a busy list does not fill its members' event logs. */
struct list_event {
    struct fieldset set;
    struct id list, reminder;
};
const struct field list_event_fields[] = {FIELD_ID(1, list_event, list, FIELD_REQUIRED),
                                          FIELD_ID(2, list_event, reminder, 0), FIELDS_END};

enum err list_load(struct rows *rows, struct arena *arena, struct id id, struct reminder_list *out)
{
    *out = (struct reminder_list){0};
    return record_load(rows, arena, TABLE_LIST, id_bytes(&id), reminder_list_fields, out);
}

enum err list_load_as(struct rows *rows, struct arena *arena, struct id id, struct id account, enum list_role needed,
                      struct reminder_list *out)
{
    TRY(list_load(rows, arena, id, out));
    out->role = list_role(rows, id, out->owner_id, account);
    if (out->role == LIST_STRANGER) {
        return ERR_NOT_FOUND;
    }
    return out->role >= needed ? OK : ERR_FORBIDDEN;
}

enum err list_store(struct command_context *ctx, struct reminder_list *list)
{
    LIST_SET(list, updated_at, ctx->wall_ms);
    return packed_row_put(ctx->rows, TABLE_LIST, id_bytes(&list->id), reminder_list_fields, list);
}

/* ---- members ---- */

bool list_members_next(struct bytes *members, struct list_member *out)
{
    struct bytes packed;
    *out = (struct list_member){0};
    return field_objects_next(members, &packed) && field_unpack(list_member_fields, packed, out) == OK;
}

bool list_find_member(const struct reminder_list *list, struct id account, struct list_member *out)
{
    for (struct bytes rest = list->members; list_members_next(&rest, out);) {
        if (id_eq(out->id, account)) {
            return true;
        }
    }
    return false;
}

enum list_role list_membership(struct rows *rows, struct id list, struct id account)
{
    struct id_pair key = id_pair(account, list);
    struct bytes status;
    if (rows_get(rows, TABLE_LIST_BY_MEMBER, id_pair_bytes(&key), &status) != OK || status.len != 1) {
        return LIST_STRANGER;
    }
    return status.ptr[0] == LIST_MEMBER ? LIST_MEMBER : LIST_INVITED;
}

enum list_role list_role(struct rows *rows, struct id list, struct id owner, struct id account)
{
    struct account found = {0};
    if (id_eq(account, owner)) {
        return LIST_OWNER;
    }
    enum list_role status = list_membership(rows, list, account);
    return account_find_enabled(rows, owner, &found) == OK ? status : LIST_STRANGER;
}

bool list_is_left_by(struct rows *rows, struct id list, struct id account)
{
    struct id_pair key = id_pair(account, list);
    struct bytes value;
    return rows_get(rows, TABLE_LIST_CLEANUP, id_pair_bytes(&key), &value) != ERR_NOT_FOUND;
}

/* ---- views and events ---- */

enum err list_view(struct rows *rows, struct arena *arena, struct id id, struct id account, struct bytes *out)
{
    struct reminder_list list;
    TRY(list_load_as(rows, NULL, id, account, LIST_INVITED, &list));
    LIST_SET(&list, role, list.role);
    if (list.role == LIST_INVITED) {
        list.members.len = 0;
        FIELD_CLEAR(reminder_list_fields, &list, struct reminder_list, owner_id);
        FIELD_CLEAR(reminder_list_fields, &list, struct reminder_list, created_at);
        FIELD_CLEAR(reminder_list_fields, &list, struct reminder_list, updated_at);
    }
    *out = record_pack(arena, reminder_list_fields, &list);
    return OK;
}

enum err list_respond(struct rows *rows, struct arena *arena, struct id id, struct id account, struct reply *reply)
{
    struct bytes view;
    TRY(list_view(rows, arena, id, account, &view));
    reply->fields = reminder_list_fields;
    reply->tag = tag_of(id_bytes(&id), view);
    buf_add_bytes(&reply->body, view);
    return OK;
}

enum err list_notify_one(struct command_context *ctx, struct id account, struct id list, const struct id *reminder)
{
    struct list_event event = {0};
    FIELD_SET(list_event_fields, &event, struct list_event, list, list);
    if (reminder != NULL) {
        FIELD_SET(list_event_fields, &event, struct list_event, reminder, *reminder);
    }
    return event_add(ctx, account, EVENT_LIST_CHANGED, record_pack(ctx->arena, list_event_fields, &event));
}

enum err list_notify(struct command_context *ctx, const struct reminder_list *list, enum list_role audience,
                     const struct id *reminder)
{
    struct list_member member;
    for (struct bytes rest = list->members; list_members_next(&rest, &member);) {
        if (member.status >= audience) {
            TRY(list_notify_one(ctx, member.id, list->id, reminder));
        }
    }
    return list_notify_one(ctx, list->owner_id, list->id, reminder);
}
