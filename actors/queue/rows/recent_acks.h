/* The ids of a group's acknowledged jobs that were erased a moment ago (ROW_RECENT_ACKS). Since JOB_ENDS_SINCE.
 *
 * A request that waits for a job reads it again after each change. A full topic may erase the job between its
 * acknowledgement and that read. This one small row lets the request tell a success from a loss. It stores ranges, so a
 * sweep of a thousand messages adds one entry. Delayed and failed jobs leave gaps between the ids, and can fill the
 * row. A range then leaves it for one record (job_record.h), so the jobs between two gaps share that cost. */
#ifndef BELFRY_ACTORS_QUEUE_RECENT_ACKS_H
#define BELFRY_ACTORS_QUEUE_RECENT_ACKS_H

#include "actors/queue/rows/group.h"

enum { WAITER_GRACE_MS = 10000 }; /* a waiting request has so long to read an end */
enum { EVICTED_IDS_MAX = 256 };   /* bounds the search for the record of a range */

struct ack_range {
    uint64_t first, last;
    int64_t at;
};

/* A full row sets *out_evicted to a range that needs a record. Errors: ERR_LIMIT_REACHED, all ranges are too long for
 * that, so the job needs one. Before SURE_SUCCESS_SINCE a full row forgot its oldest range, unless that was from this
 * millisecond. */
enum err recent_acks_add(struct queue *queue, struct queue_group *group, uint64_t id,
                         struct ack_range *out_evicted) MUST_USE;
/* A part of queue_save. */
enum err recent_acks_save(struct queue *queue, struct queue_group *group) MUST_USE;
/* Errors: ERR_NOT_FOUND. */
enum err recent_acks_find(struct queue *queue, const struct queue_group *group, uint64_t id) MUST_USE;

#endif
