/* Lets code outside kinds read rows of partitions that this node may not hold. It runs as an internal procedure
 * (node/exec/call.h), so `read` runs again after each miss: it must only read, and overwrite its results. */
#ifndef BELFRY_ROW_TASK_H
#define BELFRY_ROW_TASK_H

#include "node/exec/call.h"

enum { ROW_TASK_BARRIERS = 2, ROW_TASK_SYSTEM = UINT16_MAX - 1 /* stands for partition 0 */ };

struct row_task {
    /* Set by the owner. Partitions that must show everything that was committed at the start; 0: none. */
    unsigned fresh[ROW_TASK_BARRIERS];
    /* Reads through procedure_rows. */
    enum err (*read)(struct row_task *task, struct procedure *p);
    /* Called once, never before row_task_start returns. It may free the task, or start it again. */
    void (*done)(struct row_task *task, enum err err);
    bool is_running;
    /* For row_task.c only. */
    struct call call;
    struct arena arena;
    struct timer start;
};

void row_task_start(struct row_task *task, struct node_worker *worker);
/* `done` is not called any more. Does nothing if the task is not running. */
void row_task_abandon(struct row_task *task);

#endif
