/* The response to Discord's `?wait=true`: the message, also with the members that Discord's clients read. */
#include "actors/auth/limits.h"
#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/messages/by_webhook.h"
#include "actors/messages/channel_tag.h"
#include "actors/messages/inner.h"

struct discord_reply {
    union {
        struct fieldset set;
        struct message message;
    };
    struct bytes content;
    struct id channel_id, webhook_id;
    int64_t timestamp;
};

/* The members of `message` have the tags of message_fields. */
const struct field message_by_discord_out_fields[] = {
    FIELD_ID(1, message, id, FIELD_REQUIRED),
    FIELD_ID(2, message, channel, FIELD_REQUIRED),
    FIELD_STRING(3, message, author, 0, LIMIT_USERNAME_CHARS, 0),
    FIELD_ID(4, message, author_id, 0),
    FIELD_STRING(5, message, text, 0, LIMIT_MESSAGE_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_ID(6, message, reply_to, 0),
    FIELD_STRING(7, message, nonce, 0, LIMIT_NONCE_BYTES, FIELD_IN_BYTES),
    FIELD_TIME(8, message, created_at, FIELD_REQUIRED),
    FIELD_TIME(9, message, edited_at, 0),
    FIELD_BOOL(10, message, pinned, 0),
    FIELD_BOOL(11, message, deleted, 0),
    FIELD_BOOL(12, message, hidden, 0),
    FIELD_BOOL(13, message, automatic, 0),
    FIELD_OBJECTS(15, message, mentions, mention_fields, struct mention, 0, LIMIT_MENTIONS, 0),
    FIELD_OBJECTS(16, message, reactions, reaction_count_fields, struct reaction_count, 0, LIMIT_REACTIONS, 0),
    FIELD_OBJECTS(20, message, files, attachment_fields, struct attachment, 0, LIMIT_MESSAGE_FILES, 0),
    FIELD_ID(24, message, webhook, 0),
    {FIELD_AT(TYPE_OBJECTS, 40, message, channels, 0), .sub = tagged_channel_fields,
     .sub_size = sizeof(struct tagged_channel), .max = LIMIT_CHANNEL_TAGS},
    FIELD_STRING(100, discord_reply, content, 0, LIMIT_MESSAGE_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_ID(101, discord_reply, channel_id, FIELD_REQUIRED),
    FIELD_ID(102, discord_reply, webhook_id, FIELD_REQUIRED),
    FIELD_TIME(103, discord_reply, timestamp, FIELD_REQUIRED),
    FIELDS_NAMED("PostedDiscordMessage")};
#define REPLY_SET(member, value) FIELD_SET(message_by_discord_out_fields, &out, struct discord_reply, member, value)

enum err message_reply_as_discord(struct reply *reply, struct bytes packed)
{
    struct discord_reply out = {.message = {.set = {0}}};
    TRY(field_unpack(message_by_discord_out_fields, packed, &out));
    REPLY_SET(content, out.message.text);
    REPLY_SET(channel_id, out.message.channel);
    REPLY_SET(webhook_id, out.message.webhook);
    REPLY_SET(timestamp, out.message.created_at);
    reply_struct(reply, message_by_discord_out_fields, &out);
    return OK;
}
