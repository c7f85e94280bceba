/* The procedures of the routes under /v1 that publish, receive and settle. */
#ifndef BELFRY_ACTORS_QUEUE_MESSAGE_ROUTES_H
#define BELFRY_ACTORS_QUEUE_MESSAGE_ROUTES_H

#include "actors/queue/interface/publish_procedure.h"
#include "actors/queue/interface/receive_procedure.h"

struct publish_state {
    struct topic_handle handle;
    struct queue_publish publish;
    bool shows_outcomes;
};
struct settle_state {
    struct topic_handle handle;
    struct queue_settle settle;
    size_t len; /* of the receipts */
};
struct receive_state {
    struct settle_state acks;
    struct queue_receive receive;
};
extern const struct step publish_steps[], publish_raw_steps[], receive_steps[], ack_steps[], nack_steps[],
    release_steps[], fail_steps[], extend_steps[];

#endif
