/* Carries out one operation: a query, or a procedure with its reads, commands and hashes. The call runs on the worker
 * that began it, and all answers come back there. `done` is called exactly once, at the latest when the deadline
 * passes. Later answers are dropped. */
#ifndef BELFRY_CALL_H
#define BELFRY_CALL_H

#include "node/exec/call_state.h"

void call_start(struct call *call);
/* Gives up the call: `done` is not called any more. Does nothing if the call is not under way. */
void call_abandon(struct call *call);
/* Continues the calls whose reads are up to date now. */
void call_run_readers(struct node_worker *worker);
/* The node stops: no procedure waits any more (procedure_wait). */
void calls_drain(struct node_worker *worker);
/* The client has closed its side. Returns true if the call is in procedure_wait; then the client need not get an
 * answer. If the procedure begins to wait later, it answers at once. */
bool call_leave(struct call *call);
/* The same, but a procedure that waits goes on at the turn's end, and answers with what it has. */
void call_finish_early(struct call *call);
/* Whether the call only reads, or waits for a password hash, so that nothing is lost if it ends here. */
bool call_is_droppable(const struct call *call);

/* ---- for the services of modules ---- */

/* Whether what the client's preconditions say of a thing without a tag lets the call go on: asked before anything that
 * changes something, costs something or lasts. */
bool call_is_met(struct call *call);
/* Attaches a job until call_release. `abandon` also tells jobs apart. */
void call_hold(struct call *call, void *job, void (*abandon)(void *job));
/* NULL: the call holds no such job. */
void *call_held(const struct call *call, void (*abandon)(void *job));
void call_release(struct call *call, void (*abandon)(void *job));
/* The next step waits for call_resume; after `ms`, unless 0, the call fails with ERR_TIMEOUT. */
void call_await(struct call *call, int64_t ms);
/* call_hold and call_await. A job that is NULL could not be started: the next step gets ERR_OVERLOADED. */
void call_await_job(struct call *call, void *job, void (*abandon)(void *job), int64_t ms);
/* Runs the next step, with this error. The call may have ended when this returns. */
void call_resume(struct call *call, enum err err);

static inline struct call *call_of(struct procedure *procedure)
{
    return container_of(procedure, struct call, procedure);
}

#endif
