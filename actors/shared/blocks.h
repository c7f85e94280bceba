/* Whom an account blocks: the one filter for all lists, counts and streams of what people did. Each that shows
 * somebody's doings asks here. */
#ifndef BELFRY_ACTORS_BLOCKS_H
#define BELFRY_ACTORS_BLOCKS_H

#include "actors/kind.h"

/* Of the kind `people`, never reused. */
enum {
    TABLE_BLOCKED = 116,       /* account | other, in the account's partition */
    TABLE_BLOCKS_VERSION = 121 /* account: the log index of its last block or unblock, in 8 bytes, big-endian */
};

/* In the account's partition. */
enum err contact_blocks(struct rows *rows, struct id account, struct id other, bool *out) MUST_USE;
/* In a reducer of the account's partition. */
enum err blocks_set(struct command_context *ctx, struct id account, struct id other, bool blocked) MUST_USE;
/* In the account's partition: a number that changes whenever the account blocks or unblocks somebody. */
enum err blocks_version(struct rows *rows, struct id account, uint64_t *out) MUST_USE;

/* Whom the caller of a query blocks. */
struct blocks {
    struct rows *rows; /* of the caller's partition; NULL: he blocks nobody */
    struct id account;
    struct bytes kept; /* in a stream, in place of remote rows (blocks_renew) */
};
enum err blocks_open(struct query_context *ctx, struct blocks *out) MUST_USE;
/* *out: is it to be left out what this account did? */
enum err blocks_has(const struct blocks *blocks, struct id account, bool *out) MUST_USE;

/* The caller's blocks as they are sent with a query's parts. */
struct blocked_list {
    bool is_complete;
    struct bytes ids;
};
/* Gives the ids that the caller blocks, in order, in arena memory. Errors: ERR_TOO_LARGE, over 1,000. */
enum err blocks_list(struct query_context *ctx, struct bytes *out) MUST_USE;

/* For a stream, when the caller's account was touched. If its rows are remote, blocks->kept gets a 32-bit hash of each
 * id that it blocks, at most 1,001, as long as the read lasts. The stream keeps them, so that it need not fetch rows
 * for each message. */
enum err blocks_renew(struct query_context *ctx, struct blocks *blocks) MUST_USE;
/* As blocks_has, in a stream. A user whose hash is kept is looked up. Hashes can collide, and the touch of an unblock
 * may arrive after that user's next message, which comes from another leader: the stream would skip it for good. */
enum err blocks_has_kept(struct query_context *ctx, const struct blocks *blocks, struct id account, bool *out) MUST_USE;

#endif
