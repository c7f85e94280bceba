/* Declares the tables of chat messages. */
#include "actors/messages/messages.h"
#include "actors/shared/message_table.h"
#include "actors/spaces/spaces.h"

static enum err measure_message(struct row_usage *row)
{
    struct message message = {0};
    TRY(field_unpack(message_fields, row->value, &message));
    row->payer = message.author_id;
    row->bytes = message.deleted ? 0 : row->key.len + row->value.len;
    return OK;
}

const struct table messages_tables[] = {
    {TABLE_MESSAGE, "channel_messages", true, .payer = {1U << USAGE_MESSAGES, measure_message},
     .parent = {KEY_PARENT(CHANNEL, 0)}, .second_parent = {RECORD_PARENT(ACCOUNT, message, author_id)}},
    {TABLE_MESSAGE_LOG, "message_log", false, .bound = "LIMIT_MESSAGE_LOG_MS"},
    {TABLE_MESSAGE_PUBLIC, "messages_public", false, .follows = TABLE_MESSAGE, .parent = {VALUE_PARENT(CHANNEL)}},
    {TABLE_MESSAGE_BY_AUTHOR, "messages_by_author", false, .follows = TABLE_MESSAGE, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {VALUE_PARENT(CHANNEL)}, .contents = "messages"},
    {TABLE_MESSAGE_NONCE, "message_nonces", false, .bound = "LIMIT_NONCE_MS"},
    {TABLE_REACTION_BY_ACCOUNT, "reactions_by_account", false, .follows = TABLE_REACTION,
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .second_parent = {VALUE_PARENT(CHANNEL)}},
    {TABLE_MESSAGE_PIN, "message_pins", false, .follows = TABLE_MESSAGE, .parent = {KEY_PARENT(CHANNEL, 0)}},
    {TABLE_REACTION, "reactions", true, .bound = "LIMIT_REACTIONS of an account to a message"},
    {TABLE_MENTION, "mentions", false, .follows = TABLE_MESSAGE, .parent = {VALUE_PARENT(CHANNEL)}},
    {TABLE_READ_MARKER, "read_markers", true, .bound = "one for each account and channel that it has ever read",
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .stays = "a deleted channel's, until the account goes: no index finds them"},
    {TABLE_MESSAGE_ERASE, "messages_to_erase", false, .follows = TABLE_REACTION},
    {TABLE_SPACE_MESSAGES, "space_messages", false, .bound = "one for each community",
     .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_SEARCH_BLOCK, "search_blocks", true, .follows = TABLE_MESSAGE, .parent = {KEY_PARENT(CHANNEL, 0)}},
    {TABLE_SEARCH_EDITED, "search_edited", true, .follows = TABLE_MESSAGE, .parent = {KEY_PARENT(CHANNEL, 0)}},
    {TABLE_SEARCH_DUE, "search_due", false, .bound = "an alarm erases each row after LIMIT_SEARCH_SEAL_MS"},
    {TABLE_SEARCH_RENEWED, "search_renewed", false, .bound = "one row"},
    {0}};
