/* Sends the activities of messages. A channel message that mentions nobody has none, and one that mentions roles has
 * one for the whole community. */
#include "actors/messages/announce.h"

#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/shared/budget.h"
#include "actors/shared/push_channel.h"
#include "actors/spaces/announce.h"
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

static enum err announce_to(struct command_context *ctx, enum activity_type type, const struct told *to,
                            const struct message *message)
{
    struct activity activity = {.type = type, .at = to->at, .account = to->who, .message = message->id};
    struct channel_access access;
    enum err err = message_reaches(ctx, message, to->who, &access);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (access.type != CHANNEL_WALL) {
        activity.channel = message->channel;
    }
    return activity_send(ctx, &activity);
}

static bool has_row(const struct mentioned *list, const struct told *row)
{
    for (size_t i = 0; i < list->len; i++) {
        if (id_eq(list->rows[i].who, row->who) && id_eq(list->rows[i].at, row->at)) {
            return true;
        }
    }
    return false;
}

static enum err announce_mentions(struct command_context *ctx, const struct message *message,
                                  const struct mentioned *known)
{
    struct mentioned mentioned;
    TRY(message_mentioned(message, &mentioned));
    budget_spend(ctx, 8 * mentioned.len); /* access, index rows and the activity of each */
    for (size_t i = 0; i < mentioned.len; i++) {
        const struct told *row = &mentioned.rows[i];
        if (id_eq(row->who, message->channel) || has_row(known, row)) {
            continue;
        }
        struct activity for_roles = {.type = ACTIVITY_MENTION,
                                     .at = row->at,
                                     .space = message->space,
                                     .channel = message->channel,
                                     .message = message->id};
        TRY(id_eq(row->who, message->space) ? announce_to_members(ctx, &for_roles)
                                            : announce_to(ctx, ACTIVITY_MENTION, row, message));
    }
    return OK;
}

static enum err announce_direct(struct command_context *ctx, const struct message *message)
{
    struct walk members = walk_of(ctx->rows, TABLE_SPACE_MEMBER, id_bytes(&message->channel));
    struct told to = {.at = message->id};
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&members, &rest, &value)) == OK) {
        TRY(rest.len == sizeof to.who.b ? OK : ERR_CORRUPT);
        memcpy(to.who.b, rest.ptr, sizeof to.who.b);
        TRY(announce_to(ctx, ACTIVITY_DIRECT_MESSAGE, &to, message));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* The index is empty before command version 3. */
static enum err announce_ordinary(struct command_context *ctx, const struct channel_access *access,
                                  const struct message *message)
{
    struct bytes key, value;
    enum err err = rows_seek_ge(ctx->rows, TABLE_NOTIFY_ALL, id_bytes(&access->space), &key, &value);
    if (err != OK || !bytes_start_with(key, id_bytes(&access->space))) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return push_channel_add(ctx, access->space, access->channel, message->id);
}

enum err announce_message(struct command_context *ctx, const struct channel_access *access,
                          const struct message *message)
{
    static const struct mentioned nobody;
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    TRY(access->type == CHANNEL_TEXT ? announce_ordinary(ctx, access, message) : OK);
    return access->type == CHANNEL_DIRECT ? announce_direct(ctx, message) : announce_mentions(ctx, message, &nobody);
}

enum err announce_edit(struct command_context *ctx, const struct message *before, const struct message *after)
{
    struct mentioned known;
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    TRY(message_mentioned(before, &known));
    return announce_mentions(ctx, after, &known);
}

enum err announce_read(struct command_context *ctx, struct id account, struct id channel)
{
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    return activity_send(
        ctx,
        &(struct activity){.type = ACTIVITY_READ, .at = context_new_id(ctx), .account = account, .channel = channel});
}
