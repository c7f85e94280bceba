/* The snapshot from which a leader answers a fetch. */
#ifndef BELFRY_VIEW_SOURCE_H
#define BELFRY_VIEW_SOURCE_H

#include "node/base/rows.h"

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

#endif
