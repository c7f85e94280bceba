/* Runs work of several steps from a table that reads downwards. Each state goes on to the next row, jumps, waits, or
 * fails. After a failure the flow jumps to the last row, which always runs. flow_resume ends a wait. It only puts the
 * flow into a queue; the flow goes on at the end of the loop's turn. */
#ifndef BELFRY_FLOW_H
#define BELFRY_FLOW_H

#include "node/base/activity.h"
#include "node/base/err.h"
#include "node/base/list.h"

enum flow_next { FLOW_NEXT, FLOW_WAIT, FLOW_FAIL, FLOW_DONE };

struct flow;

struct flow_state {
    const char *name; /* NULL ends the table */
    enum flow_next (*run)(struct flow *flow);
};

struct flow {
    const struct flow_state *states;
    /* As in struct activity, with the flow as its subject. Call activity_forget before the flow is freed. */
    void (*describe)(const void *flow, struct activity_facts *facts);
    unsigned at;
    bool waiting;
    enum err err; /* the error of the state that failed, or OK */
    struct list resumed;
};

void flow_init(struct flow *flow, const struct flow_state *states,
               void (*describe)(const void *flow, struct activity_facts *facts));
/* Runs states until one waits or the last one is done. The flow may be freed then. */
void flow_run(struct flow *flow);
/* A state returns this to fail. */
enum flow_next flow_fail(struct flow *flow, enum err err);
/* Ends a wait: puts the flow into the queue. */
void flow_resume(struct flow *flow, struct list *queue, enum err err);
/* Runs the flows in the queue. */
void flow_run_queue(struct list *queue);
/* Forgets a flow that waits. */
void flow_cancel(struct flow *flow);

#endif
