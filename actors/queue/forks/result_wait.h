/* Keeps a child's result until its parent has finished. Since RESULT_WAITS_SINCE.
 *
 * A parent reads its children's results when the last one has ended, which may be weeks after the first. By then that
 * one's message is erased, for its age or its room. So a child that has succeeded leaves a record (job_end.h). When the
 * record would expire, it asks the parent's partition instead, and again every week (job_record.c).
 *
 * Invariant: only the answer that the parent is finished or gone lets such a record expire. Silence keeps it, so an
 * outage loses nothing, and a lost answer is sent again a week later. A dead parent is unfinished: it can be redriven.
 *
 * Questions and answers travel as reports (fork_report.h), so they share rounds of the relay and pass a full disk. */
#ifndef BELFRY_ACTORS_QUEUE_RESULT_WAIT_H
#define BELFRY_ACTORS_QUEUE_RESULT_WAIT_H

#include "actors/queue/rows/fork_report.h"

/* Takes reports that have a record and the same link: questions to one parent, or answers. */
enum err result_wait_take(struct command_context *ctx, const struct fork_report *reports, size_t len) MUST_USE;

#endif
