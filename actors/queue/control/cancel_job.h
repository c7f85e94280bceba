/* DO_CANCEL_JOB: cancels a job unless all groups have finished it, and reports the states that it found. Unlike a
 * forced deletion it leaves records (job_record.h), so a repeated request finds the job `cancelled`.
 *
 * With `by_name` it first cancels the other unfinished messages with the job's unique_id, and takes the name from the
 * finished earlier ones. A dead letter keeps it, since it may be redriven. If that spends the budget, the reply has
 * `more`, and another command continues at `next`. The job itself goes last: so once it is `cancelled`, no unfinished
 * message is left that had its name. */
#ifndef BELFRY_ACTORS_QUEUE_CANCEL_JOB_H
#define BELFRY_ACTORS_QUEUE_CANCEL_JOB_H

#include "actors/queue/control/cancel.h"

struct job_cancellation {
    struct fieldset set;
    bool cancelled;
    int state;
    struct bytes groups;
    int64_t others; /* cancelled messages with the same unique_id */
    bool more;      /* only `others` and their `state` count */
    int64_t next;   /* with `more`: the earlier messages before this id are handled */
};
/* Adds other cancelled messages, of which the furthest was in this state. */
void job_cancellation_add(struct job_cancellation *to, int64_t others, int state);

extern const struct field cancel_job_fields[]; /* of struct cancel_ask */
extern const struct field job_cancellation_fields[];
enum err cancel_job_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
