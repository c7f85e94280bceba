/* Erases one tenant's messages, in bounded steps. control/purge.h stores the progress, and finishes a purge whose
 * request has ended. Messages that the tenant publishes meanwhile stay. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_PURGE_H
#define BELFRY_ACTORS_QUEUE_TENANT_PURGE_H

#include "actors/queue/rows/group.h"

struct tenant_purge {
    struct fieldset set;
    struct bytes tenant;
    int64_t phase;
    int64_t gid;       /* in a phase that visits each group: those before it are done */
    struct bytes from; /* the rest of the key at which the phase continues */
};
extern const struct field tenant_purge_fields[];

/* Erases messages with ids below `end`, and adds them to *count. */
enum err tenant_purge_step(struct queue *queue, struct tenant_purge *purge, uint64_t end, int64_t *count,
                           bool *out_is_done) MUST_USE;

#endif
