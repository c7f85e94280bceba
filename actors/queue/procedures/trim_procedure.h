/* POST /v1/topics/{topic}/trim. */
#ifndef BELFRY_ACTORS_QUEUE_TRIM_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_TRIM_PROCEDURE_H

#include "actors/queue/control/trim.h"
#include "actors/queue/procedures/client.h"

struct trim_state {
    struct client client;
    struct trim_step step;
};
extern const struct step trim_steps[];

#endif
