/* A stored message as one reader sees it: reactions without those of blocked users, the reader's own ones marked,
 * mentioned members under their current usernames, and the names of tagged channels. */
#ifndef BELFRY_ACTORS_MESSAGES_VIEW_H
#define BELFRY_ACTORS_MESSAGES_VIEW_H

#include "actors/messages/channel_tag.h"

struct message_viewer {
    struct query_context *ctx; /* its caller is the reader */
    struct blocks blocks;
    struct arena *arena; /* for the results; the context's, unless the caller sets another */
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

/* A wall's owner also sees the reactions of users whom they block. Visitors see those, so the owner must be able to
 * clear them. */
static inline bool message_shows_all_reactions(const struct message *message, const struct caller *reader)
{
    return id_eq(message->channel, reader->account);
}

/* Whether the account's script has dropped this message of a group. */
bool message_is_dropped_for(const struct message *message, struct id account);

#endif
