/* Cancels a delayed message, or erases any by force: DELETE …/messages/{id}, and its command DO_CANCEL. */
#ifndef BELFRY_ACTORS_QUEUE_CANCEL_H
#define BELFRY_ACTORS_QUEUE_CANCEL_H

#include "actors/queue/queue.h"

struct cancel_ask {
    struct fieldset set;
    int64_t message; /* its id */
    bool force, interrupt;
    bool by_name; /* only for DO_CANCEL_JOB */
    int64_t from; /* with by_name: the `next` of the previous command */
};
extern const struct field cancel_ask_fields[];
/* Errors: ERR_NOT_FOUND, ERR_FORBIDDEN and ERR_CONFLICT, all before any write. */
enum err cancel_message(struct queue *queue, const struct cancel_ask *in) MUST_USE;
enum err cancel_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
