/* A message with channel tags or reactions looks different to each reader (view.h), and its row is not enough for that.
 * So a feed (log_feed.h) brings its details too: what a view reads in the channel's partition, whoever the reader is.
 *
 * What remains is whether the reader may view a tagged channel. A stream remembers that in its known tags.
 * Invariant: a known tag is used only at the permission version at which it was read. The reader was a member then, and
 * only a join changes somebody's access without raising the version. */
#ifndef BELFRY_ACTORS_MESSAGES_MESSAGE_DETAILS_H
#define BELFRY_ACTORS_MESSAGES_MESSAGE_DETAILS_H

#include "actors/messages/log_filter.h"

enum {
    DETAILS_REACTIONS_MAX = 128, /* a message with more has no details, and streams fetch it */
    KNOWN_TAGS_MAX = 64          /* of a stream; then the oldest is forgotten */
};

struct message_details {
    struct fieldset set;
    struct bytes mentions;  /* struct mention, with the current usernames */
    struct bytes channels;  /* struct tagged_channel; all that some member may get */
    struct bytes reactions; /* the keys of TABLE_REACTION without the message, one after the other */
};
extern const struct field message_details_fields[];

/* At the leader. Appends the packed details of the message in `row`, if it has tags or reactions. Errors:
 * ERR_TOO_LARGE, and those of the rows. */
enum err message_details_add(struct buf *out, struct rows *rows, struct bytes row) MUST_USE;

/* Gives the details with only the channels that the caller may view, in the context's arena. Returns false if the feed
 * has brought none, or a tag is not known. */
bool message_details_select(struct query_context *ctx, const struct fed_message *fed, struct bytes known_tags,
                            struct message_details *out) MUST_USE;
/* Replaces *known_tags with a copy in the context's arena that has the message's tags too. The caller is a member of
 * its community in `rows`, and `rights_number` is the permission version there. */
enum err known_tags_learn(struct query_context *ctx, struct rows *rows, const struct fed_message *fed,
                          uint64_t rights_number, struct bytes *known_tags) MUST_USE;

#endif
