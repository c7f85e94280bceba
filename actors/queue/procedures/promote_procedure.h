/* POST …/messages/{id}/promote and …/groups/{group}/jobs/{id}/promote. */
#ifndef BELFRY_ACTORS_QUEUE_PROMOTE_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_PROMOTE_PROCEDURE_H

#include "actors/queue/control/promote.h"
#include "actors/queue/procedures/client.h"

struct promote_in {
    struct fieldset set;
    struct bytes topic, group, id;
};
struct promote_state {
    struct client client;
    struct promotion command;
};
extern const struct field promote_message_fields[], promote_job_fields[];
extern const struct step promote_steps[];

#endif
