/* DELETE /v1/topics/{topic}/messages/{id}, and POST to its /cancel. */
#ifndef BELFRY_ACTORS_QUEUE_CANCEL_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_CANCEL_PROCEDURE_H

#include "actors/queue/control/cancel_job.h"
#include "actors/queue/procedures/client.h"

struct cancel_in {
    struct fieldset set;
    struct bytes topic, id;
    bool force, interrupt, by_name;
};
struct cancel_state {
    struct client client;
    struct cancel_ask ask;
    struct job_cancellation others; /* of the commands so far */
};
extern const struct field cancel_job_in_fields[];
extern const struct step cancel_steps[], cancel_job_steps[];

#endif
