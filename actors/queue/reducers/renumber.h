/* Message numbers after a restore. Message ids, webhook ids and job ids are made of them, so they must not repeat those
 * that the lost cluster gave out after the backup. */
#ifndef BELFRY_ACTORS_QUEUE_RENUMBER_H
#define BELFRY_ACTORS_QUEUE_RENUMBER_H

#include "actors/context.h"

/* Every topic of the partition skips this many numbers. Its messages keep theirs. */
enum err queue_skip_numbers(struct rows *rows, uint64_t count) MUST_USE;
/* The first number of a new topic: 1, or after a restore more than a lost topic of that name or ordinal has reached. */
uint64_t queue_first_number(const struct command_context *ctx);

#endif
