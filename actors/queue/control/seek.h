/* Moves a consumer group to another position. */
#ifndef BELFRY_ACTORS_QUEUE_SEEK_H
#define BELFRY_ACTORS_QUEUE_SEEK_H

#include "actors/queue/queue.h"

/* In this partition alone. A new group takes the place of `group`. Errors: ERR_CONFLICT before any write, if messages
 * after that time were erased out of order (queue.md, "Holes"). */
enum err group_seek(struct queue *queue, struct queue_group *group, const struct queue_group_ask *in) MUST_USE;

/* DO_SEEK, at the home: seeks in all partitions. Any of them may refuse a time, so the others get a trial first. */
struct seek_request {
    struct fieldset set;
    struct queue_group_ask ask;
    struct bytes key; /* the digest of an Idempotency-Key and the position */
    bool is_trial;    /* it changes nothing */
    bool is_refused;  /* a trial has failed: ERR_CONFLICT, unless the request is a repeat */
};
struct seek_result {
    struct fieldset set;
    bool is_repeat;
};
extern const struct field seek_request_fields[], seek_result_fields[];
enum err seek_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
