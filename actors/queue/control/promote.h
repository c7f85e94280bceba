/* DO_PROMOTE ends a message's delay, or its back-off in one group. It makes the transition that the alarm would make
 * later, so keys, pauses and limits apply as usual, and attempts stay as they are. */
#ifndef BELFRY_ACTORS_QUEUE_PROMOTE_H
#define BELFRY_ACTORS_QUEUE_PROMOTE_H

#include "actors/queue/queue.h"

struct promotion {
    struct fieldset set;
    int64_t message;    /* its id */
    struct bytes group; /* optional */
};
struct promotion_result {
    struct fieldset set;
    bool promoted;
};
extern const struct field promotion_fields[], promotion_result_fields[];
enum err promote_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
