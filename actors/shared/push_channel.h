/* A channel's new messages, while they wait to be pushed to the members who have chosen the level `all`. The row is in
 * the channel's partition; actors/push/channel_messages.c sends them. */
#ifndef BELFRY_ACTORS_PUSH_CHANNEL_H
#define BELFRY_ACTORS_PUSH_CHANNEL_H

#include "actors/shared/push_outbox.h"

#define LIMIT_PUSH_CHANNEL_WAITING 10 /* messages that wait for a channel's next round; the oldest is skipped */

/* In the reducer that posts the message. Writes one row, however many members want it. */
enum err push_channel_add(struct command_context *ctx, struct id space, struct id channel, struct id message) MUST_USE;

/* ---- for the kind `push` ---- */

/* TABLE_PUSH_CHANNEL, key = channel. */
struct push_channel {
    struct fieldset set;
    struct id space;
    struct bytes waiting;     /* for the next round: ids of messages, oldest first */
    struct id message, after; /* of a round that takes several steps: the accounts up to `after` have it */
};
extern const struct field push_channel_fields[];
#define PUSH_CHANNEL_SET(row, member, value) FIELD_SET(push_channel_fields, row, struct push_channel, member, value)

/* `waiting` is arena memory. Errors: ERR_NOT_FOUND. */
enum err push_channel_load(struct command_context *ctx, struct bytes channel, struct push_channel *out) MUST_USE;
enum err push_channel_store(struct rows *rows, struct bytes channel, const struct push_channel *row) MUST_USE;
/* The last `count` of the waiting ids, or all. */
struct bytes push_channel_newest(const struct push_channel *row, size_t count);

#endif
