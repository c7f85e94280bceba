/* POST /v1/topics/{topic}/purge. */
#ifndef BELFRY_ACTORS_QUEUE_PURGE_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_PURGE_PROCEDURE_H

#include "actors/queue/control/purge.h"
#include "actors/queue/procedures/client.h"

struct purge_state {
    struct client client;
    struct purge_request request;
    bool is_repeat;
};
extern const struct step purge_topic_steps[];
/* For op.take_idempotency_key. */
void purge_take_key(void *in, const struct idempotency_key *key);

#endif
