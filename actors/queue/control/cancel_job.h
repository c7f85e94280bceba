/* DO_CANCEL_JOB: cancels a job unless all groups have finished it, and reports the states that it found. Unlike a
 * forced deletion it leaves records (job_record.h), so a repeated request finds the job `cancelled`. */
#ifndef BELFRY_ACTORS_QUEUE_CANCEL_JOB_H
#define BELFRY_ACTORS_QUEUE_CANCEL_JOB_H

#include "actors/queue/control/cancel.h"

extern const struct field cancel_job_fields[]; /* of struct cancel_ask */
extern const struct field job_cancellation_fields[];
enum err cancel_job_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
