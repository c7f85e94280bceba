/* The procedure that repairs a topic whose partitions disagree. */
#ifndef BELFRY_ACTORS_QUEUE_ALIGN_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_ALIGN_PROCEDURE_H

#include "actors/queue/copies/align.h"
#include "actors/queue/interface/topic_sync.h"

struct align_state {
    struct topic_handle handle;
    struct topic_sync sync;
    struct cross_row row; /* the one that is compared */
    struct align_request request;
    int64_t fence;
    struct mismatch first, last; /* that were found */
    unsigned repairs, syncs;
};
extern const struct step align_steps[];

#endif
