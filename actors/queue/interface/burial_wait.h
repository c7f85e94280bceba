/* Waits until the messages that a receive has buried are in their dead-letter topic, as a sub-procedure. The alarm and
 * the relay move them after the receive's command, so a client that looked immediately would find them nowhere. */
#ifndef BELFRY_ACTORS_QUEUE_BURIAL_WAIT_H
#define BELFRY_ACTORS_QUEUE_BURIAL_WAIT_H

#include "actors/queue/interface/receive_procedure.h"

/* A part of the caller's state. All members are private. */
struct burial_wait {
    struct procedure_frame frame;
    const struct queue_receive *receive;
    unsigned target;      /* the dead-letter topic's home */
    uint64_t last_parcel; /* for the target, once the dead letters have left their group */
};
/* Ends a step (procedure_call). It gives up half a second after the burial, without an error. */
enum err queue_await_burials(struct procedure *p, struct burial_wait *wait,
                             const struct queue_receive *receive) MUST_USE;

#endif
