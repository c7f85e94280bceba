/* Collects a message's details at the leader, and selects the tagged channels for one reader. */
#include "actors/messages/message_details.h"

#include "actors/messages/view.h"
#include "actors/spaces/spaces.h"
#include "actors/system/api_key_scopes.h"
#include "node/base/walk.h"

const struct field message_details_fields[] = {
    FIELD_OBJECTS(1, message_details, mentions, mention_fields, struct mention, 0, LIMIT_MENTIONS, 0),
    FIELD_OBJECTS(2, message_details, channels, tagged_channel_fields, struct tagged_channel, 0, LIMIT_CHANNEL_TAGS, 0),
    FIELD_BLOB(3, message_details, reactions, 0), FIELDS_END};
#define DETAILS_SET(member, value) FIELD_SET(message_details_fields, &details, struct message_details, member, value)

/* ---- at the leader ---- */

static enum err list_reactions(struct rows *rows, struct id message, struct buf *out)
{
    struct walk walk = walk_of(rows, TABLE_REACTION, id_bytes(&message));
    struct bytes rest, value;
    for (int i = 0; i <= DETAILS_REACTIONS_MAX; i++) {
        const enum err err = walk_next(&walk, &rest, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        buf_add_bytes(out, rest);
    }
    return ERR_TOO_LARGE;
}

static enum err collect(struct buf *out, struct rows *rows, struct arena *arena, struct buf *reactions,
                        struct message *message)
{
    struct message_details details = {0};
    TRY(message->reactions.len > 0 ? list_reactions(rows, message->id, reactions) : OK);
    TRY(message_view_mentions(arena, rows, message));
    TRY(channel_tags_list(rows, arena, NULL, message, &message->channels));
    DETAILS_SET(mentions, message->mentions);
    DETAILS_SET(channels, message->channels);
    DETAILS_SET(reactions, buf_bytes(reactions));
    field_pack(out, message_details_fields, &details);
    return OK;
}

enum err message_details_add(struct buf *out, struct rows *rows, struct bytes row)
{
    struct message message = {0};
    struct arena arena = {0};
    struct buf reactions = {0};
    TRY(field_unpack(message_fields, row, &message));
    const bool varies = message.reactions.len > 0 || channel_tags_possible(message.text);
    const enum err err = varies ? collect(out, rows, &arena, &reactions, &message) : OK;
    buf_free(&reactions);
    arena_close(&arena);
    return err;
}

/* ---- in a stream ---- */

struct known_tag {
    struct id channel;
    uint64_t rights_number;
    bool may_view;
};

/* Returns the tag's offset in the list, or the list's length. */
static size_t find_known(struct bytes known_tags, struct id channel, struct known_tag *out)
{
    for (size_t at = 0; at < known_tags.len; at += sizeof *out) {
        memcpy(out, known_tags.ptr + at, sizeof *out);
        if (id_eq(out->channel, channel)) {
            return at;
        }
    }
    return known_tags.len;
}

static bool unpack(const struct query_context *ctx, const struct fed_message *fed, struct message_details *out)
{
    *out = (struct message_details){0};
    const bool has_details = fed->details.len > 0 && field_unpack(message_details_fields, fed->details, out) == OK;
    if (!has_details || caller_has_key(&ctx->caller)) {
        out->channels = BYTES_NONE;
    }
    return has_details;
}

static bool next_tag(struct bytes *rest, struct tagged_channel *out)
{
    struct bytes item;
    *out = (struct tagged_channel){0};
    return field_objects_next(rest, &item) && field_unpack(tagged_channel_fields, item, out) == OK;
}

bool message_details_select(struct query_context *ctx, const struct fed_message *fed, struct bytes known_tags,
                            struct message_details *out)
{
    struct tagged_channel tag;
    struct known_tag known;
    struct buf shown = {0};
    bool is_complete = unpack(ctx, fed, out);
    while (is_complete && next_tag(&out->channels, &tag)) {
        is_complete =
            find_known(known_tags, tag.id, &known) < known_tags.len && known.rights_number == fed->rights_number;
        if (is_complete && known.may_view) {
            field_objects_add(&shown, tagged_channel_fields, &tag);
        }
    }
    out->channels = arena_copy(ctx->arena, buf_bytes(&shown));
    buf_free(&shown);
    return is_complete;
}

enum err known_tags_learn(struct query_context *ctx, struct rows *rows, const struct fed_message *fed,
                          uint64_t rights_number, struct bytes *known_tags)
{
    struct known_tag list[KNOWN_TAGS_MAX], old;
    struct message_details details;
    struct tagged_channel tag;
    struct channel_access access;
    size_t len = 0;
    (void)unpack(ctx, fed, &details);
    while (len < ARRAY_LEN(list) && next_tag(&details.channels, &tag)) {
        const enum err err = channel_access(rows, tag.id, &ctx->caller, &access);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        list[len++] = (struct known_tag){tag.id, rights_number, err == OK};
    }
    for (size_t at = 0; at < known_tags->len && len < ARRAY_LEN(list); at += sizeof old) {
        const struct bytes newer = bytes_of(list, len * sizeof *list);
        memcpy(&list[len], known_tags->ptr + at, sizeof old);
        len += find_known(newer, list[len].channel, &old) == newer.len;
    }
    *known_tags = arena_copy(ctx->arena, bytes_of(list, len * sizeof *list));
    return OK;
}
