/* Adapts stored messages to their reader. */
#include "actors/messages/view.h"

#include "actors/messages/inner.h"
#include "actors/messages/message_details.h"
#include "actors/shared/intersect.h"
#include "node/base/emoji.h"

enum err message_viewer_open(struct query_context *ctx, struct message_viewer *out)
{
    out->ctx = ctx;
    out->arena = ctx->arena;
    out->details = NULL;
    return blocks_open(ctx, &out->blocks);
}

/* ---- reactions ---- */

static enum err view_count(const struct message_viewer *viewer, struct rows *rows, struct id message,
                           struct reaction_count *count)
{
    const struct id *reader = &viewer->ctx->caller.account;
    uint8_t key[2 * sizeof(struct id) + 1 + LIMIT_EMOJI_BYTES]; /* of TABLE_REACTION */
    size_t prefix = sizeof message.b + 1 + count->emoji.len;
    struct bytes value;
    TRY(count->emoji.len <= LIMIT_EMOJI_BYTES ? OK : ERR_CORRUPT);
    memcpy(key, message.b, sizeof message.b);
    key[sizeof message.b] = (uint8_t)count->emoji.len;
    memcpy(key + sizeof message.b + 1, count->emoji.ptr, count->emoji.len);
    memcpy(key + prefix, reader->b, sizeof reader->b);
    enum err err = id_is_none(*reader)
                       ? ERR_NOT_FOUND
                       : rows_get(rows, TABLE_REACTION, bytes_of(key, prefix + sizeof reader->b), &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    count->me = err == OK;
    if (viewer->blocks.rows == NULL) {
        return OK;
    }
    const struct id_index both[] = {{viewer->blocks.rows, TABLE_BLOCKED, id_bytes(reader)},
                                    {rows, TABLE_REACTION, bytes_of(key, prefix)}};
    struct id blocked = {{0}};
    while ((err = intersect_next(both, ARRAY_LEN(both), &blocked)) == OK) {
        count->count--;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err view_count_by_details(const struct message_viewer *viewer, struct reaction_count *count)
{
    for (struct bytes rest = viewer->details->reactions; rest.len > 0;) {
        const size_t len = 1 + rest.ptr[0] + sizeof(struct id);
        struct reaction reaction = {0};
        bool blocked;
        TRY(len <= rest.len ? reaction_parse(bytes_of(rest.ptr, len), &reaction) : ERR_CORRUPT);
        rest = bytes_of(rest.ptr + len, rest.len - len);
        if (bytes_eq(reaction.emoji, count->emoji)) {
            TRY(blocks_has_kept(viewer->ctx, &viewer->blocks, reaction.account, &blocked));
            count->count -= blocked;
            count->me |= id_eq(reaction.account, viewer->ctx->caller.account);
        }
    }
    return OK;
}

static struct bytes pack_counts(struct arena *arena, struct reaction_count *counts, size_t len)
{
    struct buf list = {0};
    for (size_t i = 0; i < len; i++) {
        if (counts[i].me) {
            FIELD_SET(reaction_count_fields, &counts[i], struct reaction_count, me, true);
        }
        if (counts[i].count > 0) {
            field_objects_add(&list, reaction_count_fields, &counts[i]);
        }
    }
    struct bytes out = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return out;
}

/* Release 0.1.0 and imports store the forms of one emoji apart; they are added up. */
static enum err view_reactions(struct message_viewer viewer, struct rows *rows, struct message *message)
{
    if (message_shows_all_reactions(message, &viewer.ctx->caller)) {
        viewer.blocks = (struct blocks){0};
    }
    struct reaction_count counts[LIMIT_REACTIONS];
    struct bytes rest = message->reactions, item;
    size_t len = 0;
    while (len < ARRAY_LEN(counts) && field_objects_next(&rest, &item)) {
        struct reaction_count count = {0};
        size_t same = 0;
        TRY(field_unpack(reaction_count_fields, item, &count));
        TRY(viewer.details != NULL ? view_count_by_details(&viewer, &count)
                                   : view_count(&viewer, rows, message->id, &count));
        while (same < len && !emoji_eq(counts[same].emoji, count.emoji)) {
            same++;
        }
        if (same == len) {
            counts[len++] = count;
        } else {
            counts[same].count += count.count;
            counts[same].me |= count.me;
        }
    }
    message->reactions = pack_counts(viewer.arena, counts, len);
    if (message->reactions.len == 0) {
        MESSAGE_CLEAR(message, reactions);
    }
    return OK;
}

/* ---- mentions ---- */

enum err message_view_mentions(struct arena *arena, struct rows *rows, struct message *message)
{
    const bool on_wall = id_eq(message->author_id, message->channel); /* which has no members */
    if (message->mentions.len == 0 || on_wall) {
        return OK;
    }
    struct bytes rest = message->mentions, item, name;
    struct buf list = {0};
    struct id space;
    enum err err = space_of_channel(rows, message->channel, &space);
    while (err == OK && field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        err = field_unpack(mention_fields, item, &mention);
        if (err == OK && !mention.role &&
            space_member_name(rows, id_is_none(space) ? message->channel : space, mention.id, &name) == OK) {
            mention.username = name;
        }
        field_objects_add(&list, mention_fields, &mention);
    }
    message->mentions = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return err;
}

enum err message_view(const struct message_viewer *viewer, const struct message *message, struct bytes *packed)
{
    if (!message_view_varies(message)) {
        return OK;
    }
    struct query_context *ctx = viewer->ctx;
    struct rows *rows = ctx->rows(ctx, id_partition(message->channel));
    struct message shown = *message;
    struct buf out = {0};
    TRY(shown.reactions.len > 0 ? view_reactions(*viewer, rows, &shown) : OK);
    if (viewer->details != NULL) {
        shown.mentions = viewer->details->mentions;
        shown.channels = viewer->details->channels;
    } else {
        TRY(message_view_mentions(viewer->arena, rows, &shown));
    }
    if (viewer->details == NULL && channel_tags_possible(shown.text)) {
        TRY(channel_tags_list(rows, viewer->arena, &ctx->caller, message, &shown.channels));
    }
    if (shown.channels.len > 0) {
        MESSAGE_SET(&shown, channels, shown.channels);
    }
    field_pack(&out, message_fields, &shown);
    *packed = arena_copy(viewer->arena, buf_bytes(&out));
    buf_free(&out);
    return OK;
}
