/* Collects a message's details at the leader, and unpacks them for a stream. */
#include "actors/messages/message_details.h"

#include "actors/messages/view.h"
#include "node/base/walk.h"

const struct field message_details_fields[] = {
    FIELD_OBJECTS(1, message_details, mentions, mention_fields, struct mention, 0, LIMIT_MENTIONS, 0),
    FIELD_BLOB(2, message_details, reactions, 0), FIELDS_END};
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
    TRY(list_reactions(rows, message->id, reactions));
    TRY(message_view_mentions(arena, rows, message));
    DETAILS_SET(mentions, message->mentions);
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
    const enum err err = message.reactions.len > 0 ? collect(out, rows, &arena, &reactions, &message) : OK;
    buf_free(&reactions);
    arena_close(&arena);
    return err;
}

/* ---- in a stream ---- */

bool message_details_unpack(const struct fed_message *fed, struct message_details *out)
{
    *out = (struct message_details){0};
    return fed->details.len > 0 && field_unpack(message_details_fields, fed->details, out) == OK;
}
