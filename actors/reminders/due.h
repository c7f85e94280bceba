/* The index of firing times, TABLE_REMINDER_DUE.
 *
 * A row at a random time costs a random page. But the index by status (order.h) already sorts an account's reminders by
 * due time, and most reminders are "punctual": armed for exactly that time. So the index of firing times is sparse.
 *
 * Invariant: an armed reminder lacks its row only if it is punctual, and its predecessor among its owner's reminders of
 * that status is punctual and strictly earlier. It is then "deferred". So the first row is always the next firing.
 *
 * Example: of reminders at 9:00, 10:00 and 11:00, only the first needs a row. When that one fires, or is snoozed, moved
 * or deleted, the second gets its row. A row that is not needed is still valid, so data of earlier releases, which has
 * all rows, needs no conversion. */
#ifndef BELFRY_ACTORS_REMINDERS_DUE_H
#define BELFRY_ACTORS_REMINDERS_DUE_H

#include "actors/reminders/limits.h"
#include "actors/reminders/record.h"

/* These two update this index, the index by status and the early alert, which depend on each other.
 * `is_newest`: as for order_add. */
enum err due_add(struct command_context *ctx, const struct reminder *r, bool is_newest) MUST_USE;
/* Call it for each change; `after` is NULL for a deletion. */
enum err due_update(struct command_context *ctx, const struct reminder *before, const struct reminder *after) MUST_USE;

/* Walks through up to LIMIT_FIRE_BATCH firings and early alerts by time and id, deferred ones included. */
struct due_walk {
    struct rows *rows;
    int64_t until_ms;
    /* Zero at first. */
    struct due_key from;
    struct due_key deferred[LIMIT_FIRE_BATCH]; /* the successors of those that were returned */
    size_t deferred_len;
};
/* The record is empty if corruption has left a row without one. Errors: ERR_NOT_FOUND at the end. */
enum err due_walk_next(struct due_walk *walk, struct due_key *out_key, struct reminder *out) MUST_USE;

/* Checks the invariant for one reminder, and counts its row if it has one. Errors: ERR_CORRUPT. */
enum err due_check(struct rows *rows, const struct reminder *r, uint64_t *count) MUST_USE;
/* For a repair: writes the rows of one reminder without relying on another index. */
enum err due_repair(struct rows *rows, const struct reminder *r) MUST_USE;

#endif
