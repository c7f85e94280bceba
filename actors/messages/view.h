/* A stored message as one reader sees it: reactions without those of blocked users, the reader's own ones marked,
 * mentioned members under their current usernames, and the names of tagged channels. */
#ifndef BELFRY_ACTORS_MESSAGES_VIEW_H
#define BELFRY_ACTORS_MESSAGES_VIEW_H

#include "actors/messages/channel_tag.h"

struct message_viewer {
    struct query_context *ctx; /* its caller is the reader */
    struct blocks blocks;
    struct arena *arena;   /* for the results; the context's, unless the caller sets another */
    struct id enabled[16]; /* walls whose accounts were found enabled, by their last byte */
    /* Of the one message that a stream views, in place of its partition's rows (message_details.h); may be NULL. */
    const struct message_details *details;
};
enum err message_viewer_open(struct query_context *ctx, struct message_viewer *out) MUST_USE;

/* False: every reader sees the stored record. */
static inline bool message_view_varies(const struct message *message)
{
    return message->reactions.len > 0 || message->mentions.len > 0 || channel_tags_possible(message->text);
}
/* Replaces *packed, the message's record, with what the reader sees; arena memory. */
enum err message_view(const struct message_viewer *viewer, const struct message *message,
                      struct bytes *packed) MUST_USE;

/* Gives the mentioned members their current usernames, in arena memory. */
enum err message_view_mentions(struct arena *arena, struct rows *rows, struct message *message) MUST_USE;

/* *out: the channel is the wall of a disabled account, whose posts only administrators list. */
enum err wall_is_withheld(struct query_context *ctx, const struct channel_access *access, bool *out) MUST_USE;
/* As messages_want_post, for a struct message_viewer. It leaves out the posts of disabled accounts. */
bool messages_want_viewed_post(void *viewer, const struct page_row *row, struct bytes *out_packed, enum err *out_err);

/* Whether the account's script has dropped this message of a group. */
bool message_is_dropped_for(const struct message *message, struct id account);

#endif
