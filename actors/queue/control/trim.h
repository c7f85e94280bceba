/* POST /v1/topics/{topic}/trim: erases the messages that all groups have finished. */
#ifndef BELFRY_ACTORS_QUEUE_TRIM_H
#define BELFRY_ACTORS_QUEUE_TRIM_H

#include "actors/queue/queue.h"

/* The input and the result of DO_TRIM: each result is the next command's input. */
struct trim_step {
    struct fieldset set;
    int64_t count, bytes; /* erased so far */
    int64_t end;          /* the number at which the sweep ends; 0: it has not begun, or is over */
};
extern const struct field trim_step_fields[], trimmed_fields[];
enum err trim_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
