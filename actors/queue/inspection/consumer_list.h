/* The list of a group's consumers. */
#ifndef BELFRY_ACTORS_QUEUE_CONSUMER_LIST_H
#define BELFRY_ACTORS_QUEUE_CONSUMER_LIST_H

#include "actors/queue/control/consumers.h"
#include "actors/queue/procedures/client.h"

struct consumers_in {
    struct fieldset set;
    struct bytes topic, group, cursor;
    int64_t limit;
};
extern const struct field consumers_in_fields[], consumer_out_fields[];
extern const struct step consumers_steps[];

#endif
