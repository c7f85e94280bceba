/* Answers another node's questions about a partition (view.h), by recording what is read in one snapshot. */
#ifndef BELFRY_VIEW_ANSWER_H
#define BELFRY_VIEW_ANSWER_H

#include "actors/context.h"
#include "node/remote/view.h"
#include "node/remote/view_source.h"

/* Once an answer has this size, or has taken this many reads, further questions stay unanswered, and are asked again.
 */
enum { VIEW_ANSWER_BYTES = 4 << 20, VIEW_ANSWER_READS = 8192 };

/* Appends the records for both lists, in that order. Errors: those of the storage; ERR_TOO_LARGE with
 * VIEW_BUDGET_WORKER. */
enum err view_answer(const struct view_source *source, struct bytes questions, struct bytes earlier,
                     struct buf *out) MUST_USE;

#endif
