/* Sends the batches of an outbox round (actors/events/outbox_round.h), and tracks them after the round has ended
 * (node/exec/background/outbox_sender.c). Only the source partition's alarms may use it.
 *
 * This state is in the leader's memory. If it is lost, a batch is sent again, and its target skips it. */
#ifndef BELFRY_ACTORS_SERVICES_OUTBOX_SENDER_H
#define BELFRY_ACTORS_SERVICES_OUTBOX_SENDER_H

#include "actors/services/parallel_commands.h"

enum { SERVICE_OUTBOX_TARGET = SERVICE_ID('o', 'b', 't', 'g'), SERVICE_OUTBOX_SEND = SERVICE_ID('o', 'b', 's', 'd') };

struct outbox_source {
    unsigned partition;
    bool is_follow_ups; /* false: parcels */
};

struct outbox_target {
    struct outbox_source source;
    unsigned partition;
    bool is_busy;          /* it may get no batch now: one is in flight, or has just failed */
    uint64_t acknowledged; /* it has committed the rows up to this number; 0: unknown */
};

static inline struct outbox_target procedure_outbox_target(struct procedure *p, struct outbox_source source,
                                                           unsigned partition)
{
    struct outbox_target target = {.source = source, .partition = partition};
    procedure_ask(p, SERVICE_OUTBOX_TARGET, &target);
    return target;
}

struct outbox_batches {
    struct outbox_source source;
    struct parallel_commands commands;
    uint64_t *last_numbers; /* of each command's rows */
};

/* Before the next step: the targets that respond promptly have done so. */
static inline void procedure_outbox_send(struct procedure *p, struct outbox_batches *batches)
{
    procedure_ask(p, SERVICE_OUTBOX_SEND, batches);
}

#endif
