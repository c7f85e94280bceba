/* Cancels a delayed message, or erases any by force: DELETE …/messages/{id}, and its command DO_CANCEL. */
#ifndef BELFRY_ACTORS_QUEUE_CANCEL_H
#define BELFRY_ACTORS_QUEUE_CANCEL_H

#include "actors/queue/procedures/client.h"

struct cancel_ask {
    struct fieldset set;
    int64_t message; /* its id */
    bool force, interrupt;
};
extern const struct field cancel_ask_fields[];
enum err cancel_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

struct cancel_in {
    struct fieldset set;
    struct bytes topic, id;
    bool force, interrupt;
};
struct cancel_state {
    struct client client;
    struct cancel_ask ask;
};
extern const struct step cancel_steps[];

#endif
