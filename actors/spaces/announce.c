/* Sends the activities of communities, channels and conversations. */
#include "actors/spaces/announce.h"

#include "actors/features.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

enum { MEMBERS_WALKED = 64 /* a larger community is taken to have members in every partition */ };

static enum err next_member(struct walk *members, struct id *out)
{
    struct bytes rest, value;
    TRY(walk_next(members, &rest, &value));
    TRY(rest.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, rest.ptr, sizeof out->b);
    return OK;
}

enum err announce_to_members(struct command_context *ctx, const struct activity *activity)
{
    struct walk members = walk_of(ctx->rows, TABLE_SPACE_MEMBER, id_bytes(&activity->space));
    bool has_members[ID_PARTITION_MAX + 1] = {false};
    struct id account;
    enum err err = OK;
    for (int i = 0; i <= MEMBERS_WALKED && (err = next_member(&members, &account)) == OK; i++) {
        has_members[id_partition(account)] = true;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(err == OK || has_members[partition] ? activity_send_to(ctx, partition, activity) : OK);
    }
    return OK;
}

enum err announce_to_account(struct command_context *ctx, enum activity_type type, struct id space, struct id account)
{
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    return activity_send(
        ctx, &(struct activity){.type = type, .at = context_new_id(ctx), .account = account, .space = space});
}

/* ---- members ---- */

enum err announce_join(struct command_context *ctx, struct standing *who)
{
    enum activity_type type = who->state.closed ? ACTIVITY_IMPORTED : ACTIVITY_JOINED;
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    MEMBER_SET(&who->member, joined_id, context_new_id(ctx));
    return announce_to_account(ctx, who->state.direct ? ACTIVITY_CONVERSATION_CREATED : type, who->space,
                               who->member.id);
}

enum err announce_leave(struct command_context *ctx, const struct standing *who, struct id account,
                        enum activity_type reason)
{
    struct walk members = walk_of(ctx->rows, TABLE_SPACE_MEMBER, id_bytes(&who->space));
    struct id other;
    enum err err;
    if (!who->state.direct) {
        return announce_to_account(ctx, reason, who->space, account);
    }
    while ((err = next_member(&members, &other)) == OK) {
        TRY(announce_to_account(ctx, ACTIVITY_CONVERSATION_CHANGED, who->space, other));
    }
    return err == ERR_NOT_FOUND ? announce_to_account(ctx, ACTIVITY_CONVERSATION_REMOVED, who->space, account) : err;
}

enum err announce_erased_member(struct command_context *ctx, struct id space, enum activity_type type)
{
    struct walk members = walk_of(ctx->rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct id account;
    enum err err = next_member(&members, &account);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return announce_to_account(ctx, type, space, account);
}

enum err announce_member_roles(struct command_context *ctx, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct member member = {0};
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    MEMBER_SET(&member, roles_id, context_new_id(ctx));
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    return announce_to_account(ctx, ACTIVITY_ROLES_CHANGED, space, account);
}

/* ---- communities and channels ---- */

enum err announce_space(struct command_context *ctx, struct id space)
{
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    return announce_to_members(
        ctx, &(struct activity){.type = ACTIVITY_SPACE_CHANGED, .at = context_new_id(ctx), .space = space});
}

enum err announce_roles(struct command_context *ctx, struct standing *who)
{
    if (ctx->known >= ACTIVITY_SINCE) {
        STATE_SET(&who->state, roles_id, context_new_id(ctx));
    }
    return announce_space(ctx, who->space);
}

static void add_overrides(struct buf *path, const struct channel *channel)
{
    struct channel step = {0};
    CHANNEL_SET(&step, overrides, channel->overrides);
    field_objects_add(path, channel_fields, &step);
}

/* The channel's path for standing_may_view, in arena memory. It is empty if the channel's folder is gone. */
static enum err path_of(struct command_context *ctx, const struct channel *channel, struct bytes *out)
{
    struct channel folder = {0};
    struct buf path = {0};
    if (!id_is_none(channel->parent)) {
        enum err err = record_load(ctx->rows, NULL, TABLE_CHANNEL, id_bytes(&channel->parent), channel_fields, &folder);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        add_overrides(&path, &folder);
    }
    add_overrides(&path, channel);
    *out = arena_copy(ctx->arena, buf_bytes(&path));
    buf_free(&path);
    return OK;
}

enum err announce_channel(struct command_context *ctx, struct id space, struct id channel, const struct channel *after)
{
    struct activity activity = {.type = ACTIVITY_CHANNEL, .space = space, .channel = channel};
    struct channel before = {0};
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    enum err err = record_load(ctx->rows, NULL, TABLE_CHANNEL, id_bytes(&channel), channel_fields, &before);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(err == OK ? path_of(ctx, &before, &activity.before) : OK);
    TRY(after != NULL ? path_of(ctx, after, &activity.after) : OK);
    activity.at = context_new_id(ctx);
    return announce_to_members(ctx, &activity);
}
