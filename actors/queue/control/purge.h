/* POST /v1/topics/{topic}/purge: erases all messages that the topic has, whatever their state. */
#ifndef BELFRY_ACTORS_QUEUE_PURGE_H
#define BELFRY_ACTORS_QUEUE_PURGE_H

#include "actors/queue/procedures/client.h"

/* The input and the result of DO_PURGE: each result is the next command's input. */
struct purge_step {
    struct fieldset set;
    int64_t count;              /* erased so far */
    int64_t end;                /* messages with smaller ids are erased; 0: it has not begun, or is over */
    int64_t from, last;         /* the numbers that are left to look at, once no delayed message is left; else 0 */
    struct bytes group;         /* as in struct purge_in */
    int64_t smallest, delivery; /* the first of its deliveries that is left to look at */
};
extern const struct field purge_step_fields[], topic_purged_fields[];
enum err purge_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct purge_state {
    struct client client;
    struct purge_step step;
};
extern const struct step purge_topic_steps[];

#endif
