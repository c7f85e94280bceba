/* Checks who may change a member's own override, and ends it when the member goes. */
#include "actors/spaces/member_override.h"

#include "actors/features.h"
#include "actors/shared/budget.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

/* *out is all zeros if the channel has no override for the account. */
static enum err find_own(const struct channel *channel, struct id account, struct override *out)
{
    struct bytes rest = channel->overrides, item;
    while (field_objects_next(&rest, &item)) {
        *out = (struct override){0};
        TRY(field_unpack(override_fields, item, out));
        if (out->member && id_eq(out->role, account)) {
            return OK;
        }
    }
    *out = (struct override){0};
    return OK;
}

/* Whether the member, who reads the channel from reads_ms on, only keeps that when the channel becomes private. */
static bool keeps_view(const struct override_in *in, const struct override *before, int64_t reads_ms)
{
    return in->allow == (before->allow | RIGHT_VIEW) && in->deny == before->deny && reads_ms != INT64_MAX &&
           (!in->history || reads_ms == 0);
}

/* As for a role, the member must rank below `who`. The exceptions open nothing that is closed to the member: they let
 * moderators make a channel private without locking out themselves and their peers, and leave it. */
enum err member_override_check(struct command_context *ctx, const struct standing *who, const struct channel *channel,
                               const struct override_in *in, bool is_new, int64_t *out_ms)
{
    struct standing target;
    struct override before;
    unsigned rights;
    *out_ms = INT64_MAX;
    if (ctx->known < MEMBER_OVERRIDES_SINCE) {
        return ERR_NOT_FOUND;
    }
    TRY(find_own(channel, in->role, &before));
    enum err err = standing_find(ctx->rows, NULL, who->space, in->role, &target);
    if (err == ERR_NOT_FOUND && before.member && in->allow == 0) {
        return OK; /* the denials of a former member */
    }
    TRY(err);
    TRY(standing_in(ctx->rows, &target, channel, &rights, out_ms));
    if (rights == 0) {
        *out_ms = INT64_MAX;
    }
    bool is_below = target.position < who->position || who->member.owner;
    bool gives_up = id_eq(in->role, who->member.id) && in->deny == before.deny && (in->allow & ~before.allow) == 0;
    if (is_below || gives_up || (is_new ? in->deny == 0 : keeps_view(in, &before, *out_ms))) {
        return OK;
    }
    return context_limit(ctx, ERR_FORBIDDEN,
                         "This member's highest role is not below yours: ask somebody with a higher role");
}

/* Whether the channel, or its folder, denies `everybody` the view. */
static enum err check_private(struct rows *rows, const struct channel *channel, bool *out)
{
    struct channel folder = {0};
    struct override in_channel, in_folder;
    if (!id_is_none(channel->parent)) {
        TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&channel->parent), channel_fields, &folder));
    }
    TRY(override_find(channel->overrides, channel->space, &in_channel));
    TRY(override_find(folder.overrides, channel->space, &in_folder));
    *out = ((in_channel.deny | in_folder.deny) & RIGHT_VIEW) != 0;
    return OK;
}

/* A member gives up their own override or, if a role or the folder admits them, denies themselves the view. */
enum err member_override_is_exit(struct command_context *ctx, const struct channel *channel,
                                 const struct override_in *in, bool *out)
{
    struct override own;
    bool is_private;
    struct bytes rest = channel->overrides, item;
    size_t count = 0;
    *out = false;
    if (ctx->known < PRIVATE_CHANNELS_SINCE || !id_eq(in->role, ctx->caller.account) || in->allow != 0 || in->history) {
        return OK;
    }
    TRY(find_own(channel, in->role, &own));
    TRY(check_private(ctx->rows, channel, &is_private));
    bool gives_up = (own.allow & RIGHT_VIEW) != 0 && in->deny == own.deny;
    *out = gives_up || (is_private && in->deny == (own.deny | RIGHT_VIEW));
    while (field_objects_next(&rest, &item)) {
        count++;
    }
    if (*out && !own.member && count >= LIMIT_CHANNEL_OVERRIDES / 2) { /* the rest is kept for managers */
        return context_limit(ctx, ERR_LIMIT_REACHED,
                             "This channel has too many overrides: ask a manager to remove you");
    }
    return OK;
}

enum err member_overrides_note(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), &value);
    if (err == ERR_NOT_FOUND) {
        err = rows_get(rows, TABLE_SPACE_LEFT, id_pair_bytes(&key), &value);
    }
    return err == ERR_NOT_FOUND ? restrictions_put(rows, space, account, BYTES_NONE) : err;
}

/* Stores the channel with `kept` in place of the account's override, or without one if that is NULL. */
static enum err replace(struct rows *rows, struct channel *channel, struct id account, const struct override *kept)
{
    struct bytes rest = channel->overrides, item;
    struct buf list = {0};
    enum err err = OK;
    while (err == OK && field_objects_next(&rest, &item)) {
        struct override other = {0};
        err = field_unpack(override_fields, item, &other);
        if (!id_eq(other.role, account)) {
            field_objects_add(&list, override_fields, &other);
        }
    }
    if (kept != NULL) {
        field_objects_add(&list, override_fields, kept);
    }
    CHANNEL_SET(channel, overrides, buf_bytes(&list));
    if (err == OK) {
        err = packed_row_put(rows, TABLE_CHANNEL, id_bytes(&channel->id), channel_fields, channel);
    }
    buf_free(&list);
    return err;
}

/* Reads at most LIMIT_SPACE_CHANNELS channels. */
static enum err end_all(struct command_context *ctx, struct id space, struct id account, bool keeps_denials)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct bytes id, value;
    enum err err = OK;
    while (ctx->known >= MEMBER_OVERRIDES_SINCE && (err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel = {0};
        struct override own;
        TRY(record_load(ctx->rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel));
        TRY(find_own(&channel, account, &own));
        budget_spend(ctx, 2 + channel.overrides.len / 128); /* each override is decoded */
        if (!own.member) {
            continue;
        }
        bool stays = keeps_denials && (own.deny != 0 || own.again_ms != 0);
        OVERRIDE_SET(&own, allow, 0);
        TRY(replace(ctx->rows, &channel, account, stays ? &own : NULL));
        TRY(stays ? member_overrides_note(ctx->rows, space, account) : OK);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err member_overrides_leave(struct command_context *ctx, struct id space, struct id account)
{
    return end_all(ctx, space, account, true);
}

enum err member_overrides_forget(struct command_context *ctx, struct id space, struct id account)
{
    return end_all(ctx, space, account, false);
}
