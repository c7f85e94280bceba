/* A fencing token against deletions that have not reached all partitions of a topic yet.
 *
 * The home deletes first, so for a moment the other partitions still have the topic or group. A new topic of that name
 * would show their messages to its owner, and a repair would take them for orphans. So each such deletion raises the
 * fence. A procedure reads the fence, waits for the home's follow-ups (topic_sync.h), and sends the fence with its
 * command, which is refused if another deletion came in between.
 *
 * The names of a home share 256 rows by their hash, so a deleted topic leaves no row of its own. */
#ifndef BELFRY_ACTORS_QUEUE_FENCE_H
#define BELFRY_ACTORS_QUEUE_FENCE_H

#include "actors/context.h"

enum err fence_find(struct rows *rows, struct bytes topic, int64_t *out) MUST_USE;
/* These two are for the command's topic. */
enum err fence_raise(struct command_context *ctx) MUST_USE;
/* Errors: ERR_OVERLOADED, the fence has risen. */
enum err fence_check(const struct command_context *ctx, int64_t seen) MUST_USE;

#endif
