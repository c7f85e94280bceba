/* Wraps a function that reads rows in a procedure. */
#include "node/exec/background/row_task.h"

#include "actors/system/system.h"

static struct row_task *task_of(struct procedure *p)
{
    return container_of(call_of(p), struct row_task, call);
}

/* The step's number is that of the barrier. */
static enum err await_fresh(struct procedure *p)
{
    unsigned partition = task_of(p)->fresh[p->next - 1];
    if (partition != 0) {
        procedure_read(p, partition == ROW_TASK_SYSTEM ? 0 : partition);
    }
    return OK;
}

static enum err read_rows(struct procedure *p)
{
    struct row_task *task = task_of(p);
    return task->read(task, p);
}

static const struct step steps[ROW_TASK_BARRIERS + 2] = {
    {"fresh", await_fresh, false}, {"fresh", await_fresh, false}, {"read", read_rows, false}, {0}};

static const struct op op = {.type = OP_PROCEDURE, .name = "read_rows", .method = METHOD_GET, .steps = steps};

static void on_done(struct call *call)
{
    struct row_task *task = container_of(call, struct row_task, call);
    reply_close(&call->reply);
    arena_close(&task->arena);
    task->is_running = false;
    task->done(task, call->err);
}

static void on_start(struct timer *timer)
{
    call_start(&container_of(timer, struct row_task, start)->call);
}

void row_task_start(struct row_task *task, struct node_worker *worker)
{
    CHECK(!task->is_running);
    task->is_running = true;
    task->arena = (struct arena){0};
    task->call = (struct call){.worker = worker,
                               .kind = kind_find(KIND_SYSTEM),
                               .op = &op,
                               .caller = {.role = ROLE_ADMIN},
                               .arena = &task->arena,
                               .remote = BYTES_LIT("node"),
                               .done = on_done};
    task->start.fire = on_start;
    worker_timer(&worker->worker, &task->start, 0);
}

void row_task_abandon(struct row_task *task)
{
    if (task->is_running) {
        timers_clear(&task->call.worker->worker.timers, &task->start);
        call_abandon(&task->call);
        arena_close(&task->arena);
        task->is_running = false;
    }
}
