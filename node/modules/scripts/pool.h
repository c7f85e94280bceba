/* Runs people's programs for the workers: in processes beside the node, as many at a time as there are cores. When more
 * wait, those whose owners have taken the least time lately go first, and each owner has one run at a time. So whoever
 * keeps the processes busy makes himself wait, and others little. */
#ifndef BELFRY_SCRIPTS_POOL_H
#define BELFRY_SCRIPTS_POOL_H

#include "actors/parcels/script.h"
#include "node/loop/job_pool.h"

struct script_pool;
struct script_ticket;

/* Processes start on demand. */
struct script_pool *script_pool_new(struct job_pool *jobs, unsigned processes);
/* Runs that wait fail; their workers get them still. */
void script_pool_free(struct script_pool *pool);

/* Any worker. `done` is called once on this worker, with a packed struct script_result that is good until it returns.
 * NULL: too many wait, and nothing is called. */
struct script_ticket *script_pool_run(struct script_pool *pool, struct worker *worker, const struct script_run *run,
                                      void (*done)(void *data, struct bytes packed), void *data) MUST_USE;
/* Nobody waits for it any more: `done` is not called. */
void script_ticket_abandon(struct script_ticket *ticket);

#endif
