/* Renders the activities of messages as the events that the caller may see. */
#include "actors/messages/activity_stream.h"
#include "actors/messages/inner.h"
#include "actors/messages/view.h"
#include "actors/spaces/announce.h"
#include "node/base/json_out.h"

static enum err read_event(struct query_context *ctx, struct rows *rows, const struct activity *activity,
                           struct buf *out)
{
    struct unread unread;
    struct buf packed = {0};
    TRY(unread_of_channel(ctx, rows, activity->channel, &unread));
    field_pack(&packed, unread_channel_fields, &unread);
    enum err err = field_json_from_pack(out, unread_channel_fields, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* The message's own members, and `space` and `muted` where they apply. */
static enum err add_message(struct bytes packed, struct id space, bool muted, struct buf *out)
{
    TRY(field_json_from_pack(out, message_fields, packed));
    out->len--; /* reopens the object */
    if (!id_is_none(space)) {
        json_out_id(out, "space", space);
    }
    buf_add_str(out, muted ? ",\"muted\":true}" : "}");
    return OK;
}

static enum err find_channel(struct rows *rows, const struct activity *activity, struct id *out)
{
    struct bytes wall = id_bytes(&activity->channel);
    TRY(id_is_none(activity->channel) ? rows_get(rows, TABLE_MESSAGE_PUBLIC, id_bytes(&activity->message), &wall) : OK);
    TRY(wall.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, wall.ptr, sizeof out->b);
    return OK;
}

enum err activity_subject(struct query_context *ctx, const struct activity *activity, struct id *out)
{
    if (activity->type == ACTIVITY_MENTION || !id_is_none(activity->channel)) {
        return find_channel(ctx->rows(ctx, id_partition(activity->at)), activity, out);
    }
    *out = activity->space;
    return activity->type >= ACTIVITY_CONVERSATION_CREATED && activity->type <= ACTIVITY_CONVERSATION_REMOVED
               ? OK
               : ERR_NOT_FOUND;
}

static enum err find_message(struct query_context *ctx, struct rows *rows, const struct activity *activity,
                             struct activity_message *out)
{
    struct id account = ctx->caller.account, channel;
    struct channel_access access;
    struct message message;
    struct message_viewer viewer;
    struct bytes packed;
    enum notify_level level;
    bool listed, mentioned, direct = activity->type == ACTIVITY_DIRECT_MESSAGE;
    /* A message may mention the account by name and by role. Only the first of its rows makes an event. */
    struct told row = {id_is_none(activity->account) ? activity->space : account, activity->at};
    TRY(find_channel(rows, activity, &channel));
    enum err found = message_find(rows, channel, activity->message, &message, &packed);
    TRY(message_viewer_open(ctx, &viewer));
    TRY(channel_access(rows, channel, &ctx->caller, &access));
    TRY(found); /* only now, so that remote rows share a round trip */
    TRY(message_is_listed(&message, &access, &ctx->caller, &viewer.blocks, &listed));
    TRY(notify_level(rows, &access, account, ctx->wall_ms, &level));
    TRY(mention_row_tells(rows, &row, &message, account, &mentioned));
    bool muted = level == NOTIFY_NOTHING || (level == NOTIFY_MENTIONS && !mentioned);
    if (!listed || id_less(activity->at, access.joined) || (!direct && (muted || !mentioned))) {
        return ERR_NOT_FOUND;
    }
    TRY(message_view(&viewer, &message, &packed));
    *out = (struct activity_message){message, packed, space_of_access(&access), muted, mentioned};
    return OK;
}

static enum err message_event(struct query_context *ctx, struct rows *rows, const struct activity *activity,
                              struct buf *out)
{
    struct activity_message found;
    TRY(find_message(ctx, rows, activity, &found));
    if (ctx->stream != NULL && rows_are_remote(rows) && id_less(ctx->stream->shown_change, found.message.change)) {
        ctx->stream->shown_change = found.message.change;
    }
    return add_message(found.packed, found.space, found.muted, out);
}

enum err activity_notification(struct query_context *ctx, const struct activity *activity, struct activity_message *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(activity->at));
    const struct message *message = &out->message;
    struct marker read;
    TRY(find_message(ctx, rows, activity, out));
    TRY(marker_find(rows, ctx->caller.account, message->channel, &read));
    bool is_new = id_less(read.message, message->id) || id_less(read.at, activity->at);
    return is_new && !out->muted && !id_eq(message->author_id, ctx->caller.account) ? OK : ERR_NOT_FOUND;
}

enum err activity_event(struct query_context *ctx, const struct activity *activity, const char **out_name,
                        struct buf *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(activity->at));
    switch (activity->type) {
    case ACTIVITY_DIRECT_MESSAGE: *out_name = "message.direct"; return message_event(ctx, rows, activity, out);
    case ACTIVITY_MENTION: *out_name = "message.mentioned"; return message_event(ctx, rows, activity, out);
    case ACTIVITY_READ: *out_name = "channel.read"; return read_event(ctx, rows, activity, out);
    default: return space_activity_event(rows, activity, ctx->caller.account, out_name, out);
    }
}
