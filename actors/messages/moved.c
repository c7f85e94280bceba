#include "actors/messages/moved.h"

#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/messages/search.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/record.h"

/* As the owner of its community sees it; a wall or a conversation, as the author does. */
static enum err open_channel(struct rows *rows, const struct message *message, struct channel_access *out)
{
    struct caller caller = {.account = message->author_id, .role = ROLE_USER};
    struct channel channel = {0};
    struct space space = {0};
    enum err err = record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&message->channel), channel_fields, &channel);
    TRY(none_is_ok(err));
    if (err == OK) {
        TRY(record_load(rows, NULL, TABLE_SPACE, id_bytes(&channel.space), space_fields, &space));
        caller.account = space.owner_id;
    }
    return channel_access(rows, message->channel, &caller, out);
}

/* A message that was pruned and is imported again gets its old id. The log must then forget its deletion. */
static enum err inherit_last_change(struct command_context *ctx, struct message *message)
{
    struct message tombstone;
    struct bytes packed;
    enum err err = message_find(ctx->rows, message->channel, message->id, &tombstone, &packed);
    if (err == OK && MESSAGE_HAS(&tombstone, change)) {
        MESSAGE_SET(message, change, tombstone.change);
    }
    return none_is_ok(err);
}

/* For the log and for search it is a change: what they know of the time of its id may be closed. */
enum err message_move_in(struct command_context *ctx, const struct message *message)
{
    struct message before = *message, row = *message;
    struct channel_access access;
    TRY(open_channel(ctx->rows, message, &access));
    TRY(id_is_none(row.author_id) ? OK : member_check_gone(ctx->rows, row.author_id));
    if (ctx->known >= REIMPORT_SINCE) {
        TRY(inherit_last_change(ctx, &before));
    }
    if (access.unheard) {
        MESSAGE_SET(&row, only_author, true);
    }
    if (access.type != CHANNEL_WALL && !id_is_none(row.author_id)) { /* who writes has read what was before */
        TRY(marker_move(ctx->rows, row.author_id, row.channel, &(struct marker){row.id, row.id}));
    }
    TRY(message_index(ctx->rows, &row, true));
    TRY(access.type == CHANNEL_DIRECT ? direct_index_message(ctx->rows, access.space, row.id) : OK);
    TRY(message_count(ctx->rows, &row, 1));
    TRY(message_rewrite(ctx, &before, &row, false));
    return search_edited(ctx, &row);
}

static enum err load(struct command_context *ctx, struct id channel, struct id id, struct message *out)
{
    struct bytes packed;
    TRY(message_find(ctx->rows, channel, id, out, &packed));
    TRY(field_unpack(message_fields, arena_copy(ctx->arena, packed), out));
    return out->deleted ? ERR_NOT_FOUND : OK;
}

enum err message_move_again(struct command_context *ctx, const struct message *message)
{
    struct message before;
    TRY(load(ctx, message->channel, message->id, &before));
    struct message after = before;
    if (!bytes_eq(before.text, message->text)) {
        MESSAGE_SET(&after, text, message->text);
        MESSAGE_SET(&after, mentions, message->mentions);
        MESSAGE_SET(&after, edited_at, ctx->wall_ms);
    }
    MESSAGE_SET(&after, pinned, message->pinned);
    MESSAGE_SET(&after, hidden, message->hidden || (before.hidden && !id_eq(before.channel, before.author_id)));
    TRY(message_rewrite(ctx, &before, &after, true));
    return search_edited(ctx, &after);
}

enum err message_move_out(struct command_context *ctx, struct id channel, struct id id)
{
    struct message message;
    TRY(load(ctx, channel, id, &message));
    return message_delete(ctx, &message);
}
