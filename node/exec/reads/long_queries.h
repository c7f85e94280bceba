/* Queries that may take over a millisecond (OP_LONG). Workers have no time for them, so they run in the job pool,
 * each with a snapshot of its own. As many run at a time as there are workers.
 *
 * A query gets a copy of its input, and nobody waits for it when its client has gone: it ends at the next row that it
 * wants to read. Accounts take turns, and the queue is bounded by waiting time (node/admission/fair_queue.h). */
#ifndef BELFRY_LONG_QUERIES_H
#define BELFRY_LONG_QUERIES_H

#include "actors/kind.h"
#include "node/core/module.h"
#include "node/exec/balancing/reader_load.h"
#include "node/loop/job_pool.h"
#include "storage/state.h"

/* Bounds the memory of a queue that makes no progress. Heavy accounts may fill half of it. */
enum { LONG_QUERIES_WAITING_MAX = 2560 };

struct long_queries;
struct long_query;
struct views;

struct long_ask {
    struct worker *worker; /* asks; `done` runs there */
    const struct op *op;
    struct caller caller;
    int64_t now_ms, wall_ms;
    unsigned partitions;  /* of data */
    unsigned known;       /* the cluster's command version */
    unsigned first, last; /* the partitions that the query may read: the newest snapshot is fresh enough for them */
    const void *in;       /* may change as soon as the query has begun */
    /* Called once, unless the query is abandoned. It owns the reply. ERR_SHUTTING_DOWN: the node stops. */
    void (*done)(void *data, enum err err, struct reply reply);
    void *data;
    /* Of the partitions that other nodes hold (views.h); the query takes them. NULL: all partitions are local. If it
     * misses a row, `missed` is called in place of `done`, and gets them back. */
    struct views *views;
    void (*missed)(void *data, const struct op *op, const void *in, struct views *views);
    struct reader_load *load; /* counts the query; may be NULL */
    struct bytes request_id;  /* for the log line of a fatal error; it is copied */
    const struct op *owner;   /* whose call asks, and is blamed for a crash; NULL: none */
    bool needs_index;         /* reply.index starts as the applied index of partition `first` in the snapshot */
};

/* Errors: ERR_IO. */
enum err long_queries_new(struct job_pool *pool, struct state *state, unsigned threads,
                          struct long_queries **out) MUST_USE;
/* Ends all queries. Afterwards the workers must still run the messages that they have. NULL is allowed. */
void long_queries_free(struct long_queries *queries);

/* Any thread. Returns NULL if the queue refuses the query. */
struct long_query *long_query_start(struct long_queries *queries, const struct long_ask *ask);
/* On the worker that asked, before `done`: nobody wants the answer any more. */
void long_query_abandon(struct long_query *query);

extern struct module long_queries_module;

/* NULL: there is no state to read. */
struct long_queries *long_queries_of(const struct node *node);

#endif
