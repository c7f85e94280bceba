/* The reducers that change a list's members: for a request, and for what happens to an account in another partition. */
#include "actors/auth/auth.h"
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/parcels/leave_lists.h"
#include "actors/reminders/list_ops.h"
#include "actors/shared/blocks.h"
#include "actors/shared/intersect.h"

/* Lists for one outbox message. A batch of these shares RELAY_SENDS, and leaving notifies all members. */
enum { LEAVE_STEP = 2, RENAME_STEP = 16 };

/* Of PARCEL_LIST_INVITATION: the list, its owner, and the invited user's name as it was stored.
 * Of PARCEL_LIST_RENAME: the last list that is done, the account, and its new name. */
struct list_parcel {
    struct fieldset set;
    struct id list, account;
    struct bytes username;
};
static const struct field parcel_fields[] = {FIELD_ID(1, list_parcel, list, 0), FIELD_ID(2, list_parcel, account, 0),
                                             FIELD_STRING(3, list_parcel, username, 0, 0, 0), FIELDS_END};

static enum err send_parcel(struct command_context *ctx, struct id to, uint8_t type, struct list_parcel parcel)
{
    parcel.set.has = field_bit(ARRAY_LEN(parcel_fields) - 1) - 1;
    return relay_send_record(ctx, to, type, parcel_fields, &parcel);
}

/* Adds or replaces a member in the record and the index. The status LIST_STRANGER removes one. */
static enum err store_member(struct command_context *ctx, struct reminder_list *list, const struct list_member *changed)
{
    struct list_member member;
    struct buf members = {0};
    for (struct bytes rest = list->members; list_members_next(&rest, &member);) {
        const struct list_member *kept = id_eq(member.id, changed->id) ? changed : &member;
        if (kept->status != LIST_STRANGER) {
            field_objects_add(&members, list_member_fields, kept);
        }
    }
    if (!list_find_member(list, changed->id, &member)) {
        field_objects_add(&members, list_member_fields, changed);
    }
    list->members = arena_copy(ctx->arena, buf_bytes(&members));
    buf_free(&members);
    TRY(list_store(ctx, list));
    struct id_pair key = id_pair(changed->id, list->id);
    if (changed->status == LIST_STRANGER) {
        return rows_del(ctx->rows, TABLE_LIST_BY_MEMBER, id_pair_bytes(&key));
    }
    uint8_t status = (uint8_t)changed->status;
    return rows_put(ctx->rows, TABLE_LIST_BY_MEMBER, id_pair_bytes(&key), bytes_of(&status, 1));
}

/* ---- joining ---- */

static enum err check_invitation(struct command_context *ctx, const struct reminder_list *list, struct id account)
{
    struct list_member member;
    unsigned count = 0;
    bool blocks = false;
    for (struct bytes rest = list->members; list_members_next(&rest, &member);) {
        count++;
    }
    if (count >= LIMIT_LIST_MEMBERS) {
        return context_limit(ctx, ERR_LIMIT_REACHED,
                             "A list may have at most %d members and invitations: remove one first",
                             LIMIT_LIST_MEMBERS);
    }
    TRY(contact_blocks(ctx->rows, list->owner_id, account, &blocks));
    if (blocks) {
        return context_limit(ctx, ERR_FORBIDDEN, "You have blocked this user: unblock them first");
    }
    if (list_is_left_by(ctx->rows, list->id, account)) {
        return context_limit(ctx, ERR_CONFLICT, "This user is still being removed from the list: try again shortly");
    }
    return OK;
}

static enum err invite(struct command_context *ctx, struct reminder_list *list, const struct list_change *change)
{
    struct list_member member = {0};
    TRY(check_invitation(ctx, list, change->account));
    if (change->is_blocked) {
        return OK;
    }
    FIELD_SET(list_member_fields, &member, struct list_member, id, change->account);
    FIELD_SET(list_member_fields, &member, struct list_member, username, change->username);
    FIELD_SET(list_member_fields, &member, struct list_member, status, LIST_INVITED);
    TRY(store_member(ctx, list, &member));
    TRY(list_notify(ctx, list, LIST_MEMBER, NULL));
    return send_parcel(ctx, member.id, PARCEL_LIST_INVITATION,
                       (struct list_parcel){.list = list->id, .account = list->owner_id, .username = member.username});
}

enum err list_put_member(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct list_change *change = in;
    struct reminder_list list;
    struct list_member member;
    bool is_self = id_eq(change->account, ctx->caller.account);
    TRY(list_load_as(ctx->rows, ctx->arena, change->id, ctx->caller.account, is_self ? LIST_INVITED : LIST_OWNER,
                     &list));
    bool is_present = list_find_member(&list, change->account, &member);
    if (!is_self && !is_present) {
        TRY(invite(ctx, &list, change));
    } else if (is_present && list.role == LIST_INVITED) {
        member.status = LIST_MEMBER;
        TRY(store_member(ctx, &list, &member));
        TRY(list_notify(ctx, &list, LIST_MEMBER, NULL));
    }
    return list_respond(ctx->rows, ctx->arena, list.id, ctx->caller.account, reply);
}

/* Runs in the invited user's partition. A block, a new name or the account's deletion may have passed the list's
 * partition between the procedure's reads and its command. This repeats whichever it was. */
enum err lists_take_invitation(struct command_context *ctx, struct id account, struct bytes data)
{
    struct list_parcel invitation = {0};
    struct account found = {0};
    bool blocks = false;
    TRY(field_unpack(parcel_fields, data, &invitation));
    TRY(contact_blocks(ctx->rows, account, invitation.account, &blocks));
    enum err err = account_find(ctx->rows, account, &found);
    if (blocks || err == ERR_NOT_FOUND) {
        return lists_leave(ctx, invitation.account, account);
    }
    TRY(err);
    if (!bytes_eq(found.username, invitation.username)) {
        TRY(send_parcel(ctx, invitation.list, PARCEL_LIST_RENAME,
                        (struct list_parcel){.account = account, .username = found.username}));
    }
    return list_notify_one(ctx, account, invitation.list, NULL);
}

/* ---- leaving ---- */

enum err list_remove_member(struct command_context *ctx, struct id list, struct id account)
{
    struct reminder_list record;
    struct list_member member;
    TRY(list_load(ctx->rows, ctx->arena, list, &record));
    if (!list_find_member(&record, account, &member)) {
        return OK;
    }
    if (member.status == LIST_MEMBER) {
        TRY(list_cleanup_schedule(ctx->rows, list, account));
    }
    member.status = LIST_STRANGER;
    TRY(store_member(ctx, &record, &member));
    TRY(list_notify(ctx, &record, LIST_MEMBER, NULL));
    return list_notify_one(ctx, account, list, NULL);
}

enum err list_delete_member(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct list_change *change = in;
    bool is_self = id_eq(change->account, ctx->caller.account);
    (void)reply;
    /* A member can leave also while the owner is disabled. */
    if (!is_self || list_membership(ctx->rows, change->id, change->account) == LIST_STRANGER) {
        struct reminder_list list;
        enum err err = list_load_as(ctx->rows, NULL, change->id, ctx->caller.account, LIST_OWNER, &list);
        TRY(err == ERR_FORBIDDEN ? context_limit(ctx, err, "Only the list's owner can remove another user") : err);
        if (is_self) {
            return context_limit(ctx, ERR_CONFLICT, "The owner cannot leave a list: delete it instead");
        }
    }
    TRY(list_remove_member(ctx, change->id, change->account));
    return list_cleanup_step(ctx, change->id, change->account);
}

enum err lists_take_leave(struct command_context *ctx, struct id owner, struct bytes data)
{
    struct leave_lists request = {0};
    struct id list = {{0}};
    TRY(field_unpack(leave_lists_fields, data, &request));
    const struct id_index both[] = {{ctx->rows, TABLE_LIST_BY_MEMBER, id_bytes(&request.member)},
                                    {ctx->rows, TABLE_LIST_BY_OWNER, id_bytes(&owner)}};
    enum err err;
    for (int done = 0; (err = intersect_next(both, ARRAY_LEN(both), &list)) == OK; done++) {
        if (done == LEAVE_STEP) {
            return lists_leave(ctx, owner, request.member);
        }
        TRY(list_remove_member(ctx, list, request.member));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- a new username ---- */

enum err lists_rename_account(struct command_context *ctx, struct id account, struct bytes username)
{
    const struct id_index owned = {ctx->rows, TABLE_LIST_BY_OWNER, id_bytes(&account)};
    struct id id = {{0}};
    enum err err;
    if (ctx->known < REMINDER_LISTS_SINCE) {
        return OK;
    }
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(send_parcel(ctx, id_make(0, partition, 0), PARCEL_LIST_RENAME,
                        (struct list_parcel){.account = account, .username = username}));
    }
    while ((err = intersect_next(&owned, 1, &id)) == OK) {
        struct reminder_list list;
        TRY(list_load(ctx->rows, NULL, id, &list));
        list.owner = username;
        TRY(list_store(ctx, &list));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err lists_take_rename(struct command_context *ctx, struct id nobody, struct bytes data)
{
    struct list_parcel renamed = {0};
    TRY(field_unpack(parcel_fields, arena_copy(ctx->arena, data), &renamed));
    const struct id_index joined = {ctx->rows, TABLE_LIST_BY_MEMBER, id_bytes(&renamed.account)};
    for (int i = 0; i < RENAME_STEP; i++) {
        struct reminder_list list;
        struct list_member member;
        enum err err = intersect_next(&joined, 1, &renamed.list);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(list_load(ctx->rows, NULL, renamed.list, &list));
        if (list_find_member(&list, renamed.account, &member)) {
            member.username = renamed.username;
            TRY(store_member(ctx, &list, &member));
        }
    }
    return send_parcel(ctx, nobody, PARCEL_LIST_RENAME, renamed);
}
