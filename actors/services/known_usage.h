/* A node's cache of the quota counters that it has read last (node/exec/services/known_usage.c). They stand in for
 * those of a partition that is down. Nothing here waits. */
#ifndef BELFRY_ACTORS_SERVICES_KNOWN_USAGE_H
#define BELFRY_ACTORS_SERVICES_KNOWN_USAGE_H

#include "actors/procedure.h"

enum { SERVICE_KNOWN_USAGE = SERVICE_ID('k', 'u', 's', 'g') };

struct usage_counter {
    struct id account;
    uint8_t table;
    unsigned partition;
};

struct known_usage_request {
    struct usage_counter counter;
    bool stores; /* otherwise `used` is the result */
    int64_t used;
};

/* Returns 0 if the counter is unknown. */
static inline int64_t procedure_known_usage(struct procedure *p, struct usage_counter counter)
{
    struct known_usage_request request = {.counter = counter};
    procedure_ask(p, SERVICE_KNOWN_USAGE, &request);
    return request.used;
}

/* Does nothing in a step that has missed rows. */
static inline void procedure_note_usage(struct procedure *p, struct usage_counter counter, int64_t used)
{
    procedure_ask(p, SERVICE_KNOWN_USAGE, &(struct known_usage_request){counter, true, used});
}

#endif
