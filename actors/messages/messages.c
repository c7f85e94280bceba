#include "actors/messages/messages.h"

#include "actors/files/files.h"
#include "actors/messages/by_webhook.h"
#include "actors/messages/inner.h"
#include "actors/messages/live.h"
#include "actors/messages/search.h"
#include "actors/shared/coalesced.h"

static const struct table tables[] = {{TABLE_MESSAGE, "channel_messages", true},
                                      {TABLE_MESSAGE_LOG, "message_log", false},
                                      {TABLE_MESSAGE_PUBLIC, "messages_public", false},
                                      {TABLE_MESSAGE_BY_AUTHOR, "messages_by_author", false},
                                      {TABLE_MESSAGE_NONCE, "message_nonces", false},
                                      {TABLE_REACTION_BY_ACCOUNT, "reactions_by_account", false},
                                      {TABLE_MESSAGE_PIN, "message_pins", false},
                                      {TABLE_REACTION, "reactions", true},
                                      {TABLE_MENTION, "mentions", false},
                                      {TABLE_READ_MARKER, "read_markers", true},
                                      {TABLE_MESSAGE_ERASE, "messages_to_erase", false},
                                      {TABLE_SPACE_MESSAGES, "space_messages", false},
                                      {TABLE_SEARCH_BLOCK, "search_blocks", true},
                                      {TABLE_SEARCH_EDITED, "search_edited", true},
                                      {TABLE_SEARCH_DUE, "search_due", false},
                                      {TABLE_SEARCH_RENEWED, "search_renewed", false},
                                      {0}};

_Static_assert(offsetof(struct list_in, id) == offsetof(struct message_in, id) &&
                   offsetof(struct react_in, id) == offsetof(struct message_in, id) &&
                   offsetof(struct read_in, id) == offsetof(struct message_in, id) &&
                   offsetof(struct search_in, id) == offsetof(struct message_in, id) &&
                   offsetof(struct message_file_in, id) == offsetof(struct message_in, id),
               "message_address finds the channel, or the file, in one place");
#define CHANNEL "/v1/channels/{id}"
#define ONE CHANNEL "/messages/{message}"
#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define STATE(type) .state_size = sizeof(struct type)
static const struct op ops[] = {
    {MESSAGES_SEND, OP_PROCEDURE, 0, ROLE_USER, 201, "send_channel_message", METHOD_POST, CHANNEL "/messages",
     "Send a message to a channel", IN(message_send_in_fields, send_in), .out = message_fields, STATE(send_state),
     .steps = message_send_steps},
    {MESSAGES_SEND_POST, OP_PROCEDURE, 0, ROLE_USER, 201, "send_post", METHOD_POST, "/v1/users/me/posts",
     "Create a post on your wall", IN(message_send_post_in_fields, send_in), .out = message_fields, STATE(send_state),
     .steps = message_send_steps},
    {MESSAGES_OWN_POSTS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_own_posts", METHOD_GET, "/v1/users/me/posts",
     "List your posts, newest first", IN(message_own_posts_in_fields, list_in), .out = message_fields,
     .address = caller_address, .query = messages_own_posts_query},
    {MESSAGES_LIST, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_channel_messages", METHOD_GET, CHANNEL "/messages",
     "List a channel's messages, newest first", IN(message_list_in_fields, list_in), .out = message_fields,
     .address = message_address, .query = messages_list_query},
    {MESSAGES_POSTS, OP_PROCEDURE, OP_PAGE, ROLE_NONE, 200, "list_posts", METHOD_GET, "/v1/users/{username}/posts",
     "List a user's posts, newest first", IN(message_posts_in_fields, list_in), .out = message_fields,
     STATE(posts_state), .steps = message_posts_steps},
    {MESSAGES_PUBLIC, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE, ROLE_NONE, 200, "list_public_posts", METHOD_GET,
     "/v1/timeline/public", "List all users' posts, newest first", IN(message_page_in_fields, list_in),
     .out = message_fields, .query = messages_public_query},
    {MESSAGES_GET, OP_QUERY, OP_TAGGED, ROLE_USER, 200, "get_channel_message", METHOD_GET, ONE, "Get a message",
     IN(message_in_fields, message_in), .out = message_fields, .address = message_address, .query = message_get_query},
    {MESSAGES_FILE, OP_QUERY, OP_TAGGED, ROLE_USER, 200, "get_file", METHOD_GET, FILE_PATH,
     "Download a file or a byte range", IN(message_file_in_fields, message_file_in), .media = "*/*", .also = 206,
     .address = message_address, .query = message_file_query},
    {MESSAGES_PATCH, OP_PROCEDURE, OP_MERGE_PATCH | OP_TAGGED, ROLE_USER, 200, "patch_channel_message", METHOD_PATCH,
     ONE, "Edit a message, or hide it from everyone but its author", IN(message_patch_in_fields, message_in),
     .out = message_fields, STATE(message_change_state), .steps = message_patch_steps},
    {MESSAGES_DELETE, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 204, "delete_channel_message", METHOD_DELETE, ONE,
     "Delete a message", IN(message_in_fields, message_in), STATE(message_change_state), .steps = message_delete_steps},
    {MESSAGES_PIN, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 200, "pin_channel_message", METHOD_PUT, ONE "/pin",
     "Pin a message", IN(message_in_fields, message_in), .out = message_fields, STATE(message_change_state),
     .steps = message_pin_steps},
    {MESSAGES_UNPIN, OP_PROCEDURE, OP_TAGGED, ROLE_USER, 200, "unpin_channel_message", METHOD_DELETE, ONE "/pin",
     "Unpin a message", IN(message_in_fields, message_in), .out = message_fields, STATE(message_change_state),
     .steps = message_unpin_steps},
    {MESSAGES_PINS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_pins", METHOD_GET, CHANNEL "/pins",
     "List a channel's pinned messages, newest first", IN(message_pins_in_fields, list_in), .out = message_fields,
     .address = message_address, .query = messages_pins_query},
    {MESSAGES_REACT, OP_PROCEDURE, 0, ROLE_USER, 204, "react", METHOD_PUT, ONE "/reactions/{emoji}",
     "Add a reaction to a message", IN(message_react_in_fields, react_in), STATE(react_state),
     .steps = message_react_steps},
    {MESSAGES_UNREACT, OP_PROCEDURE, 0, ROLE_USER, 204, "take_reaction_back", METHOD_DELETE, ONE "/reactions/{emoji}",
     "Remove a reaction", IN(message_react_in_fields, react_in), STATE(react_state), .steps = message_unreact_steps},
    {MESSAGES_REACTIONS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_reactions", METHOD_GET, ONE "/reactions",
     "List a message's reactions", IN(message_reactions_in_fields, react_in), .out = reaction_fields,
     .address = message_address, .query = message_reactions_query},
    {MESSAGES_READ, OP_PROCEDURE, 0, ROLE_USER, 204, "mark_read", METHOD_PUT, CHANNEL "/read",
     "Mark a channel as read up to a message", IN(message_read_in_fields, read_in), .steps = message_read_steps},
    {MESSAGES_MARK_UNREAD, OP_PROCEDURE, 0, ROLE_USER, 204, "mark_unread", METHOD_PUT, CHANNEL "/unread",
     "Mark a channel as unread from a message on", IN(message_read_in_fields, read_in),
     .steps = message_mark_unread_steps, .since = 2},
    {MESSAGES_UNREAD, OP_QUERY, 0, ROLE_USER, 200, "get_unread", METHOD_GET, CHANNEL "/read",
     "Get a channel's unread count", IN(message_unread_in_fields, read_in), .out = unread_fields,
     .address = message_address, .query = message_unread_query},
    {MESSAGES_UNREAD_CHANNELS, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE, ROLE_USER, 200, "list_unread", METHOD_GET,
     "/v1/unread", "List channels and direct conversations with unread messages", IN(message_page_in_fields, list_in),
     .out = unread_channel_fields, .query = messages_unread_query},
    {MESSAGES_INBOX, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE, ROLE_USER, 200, "list_inbox", METHOD_GET, "/v1/inbox",
     "List your mentions and replies, newest first", IN(message_page_in_fields, list_in), .out = message_fields,
     .query = messages_inbox_query},
    {MESSAGES_SEARCH, OP_QUERY, OP_PAGE | OP_LONG, ROLE_USER, 200, "search_channel", METHOD_GET, CHANNEL "/search",
     "Search a channel's messages, newest first", IN(message_search_fields, search_in), .out = message_fields,
     .address = message_address, .query = messages_search_query},
    {MESSAGES_SEARCH_SPACE, OP_QUERY, OP_PAGE | OP_LONG, ROLE_USER, 200, "search_space", METHOD_GET,
     "/v1/spaces/{id}/search", "Search a community's messages, newest first", IN(message_search_fields, search_in),
     .out = message_fields, .address = message_address, .query = messages_search_space_query},
    {MESSAGES_LIVE, OP_STREAM, 0, ROLE_USER, 200, "stream_events", METHOD_GET, "/v1/events",
     "Stream live events of your account and of channels", IN(message_live_in_fields, live_in),
     .address = message_live_address, .watches = message_live_watches, .stream = message_live_stream},
    {MESSAGES_BY_WEBHOOK, OP_PROCEDURE, 0, ROLE_NONE, 201, "post_by_webhook", METHOD_POST, "/v1/webhooks/{id}/{key}",
     "Post to a channel through an incoming webhook, without a token", IN(message_by_webhook_in_fields, by_webhook_in),
     .out = message_fields, .media = "text/plain", .also = 200, STATE(by_webhook_state),
     .steps = message_by_webhook_steps},
    {MESSAGES_ERASE, OP_PROCEDURE, .name = "erase", .steps = message_erase_steps},
    {MESSAGES_SEAL, OP_PROCEDURE, .name = "seal", STATE(seal_state), .steps = message_seal_steps},

    {MESSAGES_POST, OP_COMMAND, .name = "post", IN(coalesced_fields, coalesced), .out = message_fields,
     .reduce = message_post_reduce},
    {MESSAGES_DO_CHANGE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "change", IN(message_change_fields, message_in),
     .out = message_fields, .etag = message_tag, .reduce = message_change_reduce},
    {MESSAGES_DO_REACT, OP_COMMAND, .name = "do_react", IN(message_react_fields, react_in),
     .reduce = message_react_reduce},
    {MESSAGES_DO_READ, OP_COMMAND, .name = "read", IN(coalesced_fields, coalesced), .reduce = message_read_reduce},
    {MESSAGES_DO_MARK_UNREAD, OP_COMMAND, .name = "do_mark_unread", IN(message_read_in_fields, read_in),
     .reduce = message_mark_unread_reduce, .since = 2},
    {MESSAGES_DO_ERASE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "do_erase", IN(message_erase_in_fields, erase_in),
     .reduce = messages_erase_reduce},
    {MESSAGES_DO_SEAL, OP_COMMAND, .name = "do_seal", IN(message_seal_fields, seal_in), .reduce = messages_seal_reduce},
    {0}};

static const struct parcel_type parcels[] = {{PARCEL_MESSAGE_SAYS, "message_says", message_says_take}, {0}};
static const struct alarm alarms[] = {
    {"erase", MESSAGES_ERASE, messages_erase_due}, {"seal", MESSAGES_SEAL, messages_seal_due}, {0}};

const struct kind messages_kind = {.id = KIND_MESSAGES,
                                   .name = "messages",
                                   .tables = tables,
                                   .ops = ops,
                                   .parcels = parcels,
                                   .alarms = alarms,
                                   .repeatable = true, /* nonces */
                                   .forget = messages_forget,
                                   .disown = messages_disown,
                                   .exports = messages_exports,
                                   .check = messages_check,
                                   .repair = messages_repair};
