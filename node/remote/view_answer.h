/* Answers another node's questions about a partition (view.h), by recording what is read in one snapshot. */
#ifndef BELFRY_VIEW_ANSWER_H
#define BELFRY_VIEW_ANSWER_H

#include "actors/context.h"
#include "node/remote/view.h"

/* Once an answer has this size, or has taken this many reads, further questions stay unanswered, and are asked again.
 */
enum { VIEW_ANSWER_BYTES = 4 << 20, VIEW_ANSWER_READS = 8192 };

/* How much the parts of queries may read (node/base/read_budget.h). */
enum view_budget {
    VIEW_BUDGET_FETCH,    /* READ_BUDGET_FETCH; then the answer has rows in place of the result */
    VIEW_BUDGET_WORKER,   /* READ_BUDGET_QUERY; then there is no answer, and the fetch belongs on a reader thread */
    VIEW_BUDGET_UNLIMITED /* on a reader thread */
};

struct view_source {
    struct rows *rows;
    unsigned partition, partitions;
    int64_t now_ms, wall_ms;
    enum view_budget budget;
};

/* Appends the records for both lists, in that order. Errors: those of the storage; ERR_TOO_LARGE, see above. */
enum err view_answer(const struct view_source *source, struct bytes questions, struct bytes earlier,
                     struct buf *out) MUST_USE;

#endif
