/* A reader who blocks somebody counts other reactions (view.h), and a message's row is not enough for that. So a feed
 * (log_feed.h) brings its details too: what a view reads in the channel's partition, whoever the reader is.
 *
 * Invariant: the details and the row are of one snapshot. */
#ifndef BELFRY_ACTORS_MESSAGES_MESSAGE_DETAILS_H
#define BELFRY_ACTORS_MESSAGES_MESSAGE_DETAILS_H

#include "actors/messages/log_filter.h"

enum { DETAILS_REACTIONS_MAX = 128 /* a message with more has no details, and streams fetch it */ };

struct message_details {
    struct fieldset set;
    struct bytes mentions;  /* struct mention, with the current usernames */
    struct bytes reactions; /* the keys of TABLE_REACTION without the message, one after the other */
};
extern const struct field message_details_fields[];

/* At the leader. Appends the packed details of the message in `row`, if it has reactions. Errors:
 * ERR_TOO_LARGE, and those of the rows. */
enum err message_details_add(struct buf *out, struct rows *rows, struct bytes row) MUST_USE;

/* Returns false if the feed has brought none. */
bool message_details_unpack(const struct fed_message *fed, struct message_details *out) MUST_USE;

#endif
