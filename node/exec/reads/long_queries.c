#include "node/exec/reads/long_queries.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/base/activity.h"
#include "node/core/operation_names.h"
#include "node/core/query_guard.h"
#include "node/exec/reads/leaderless.h"
#include "node/exec/reads/query.h"
#include "node/exec/reads/query_input.h"
#include "node/partition/partition.h"
#include "node/remote/views.h"

struct long_query {
    struct job job;
    struct fair_entry entry;
    struct long_queries *queries;
    struct long_ask ask;
    struct arena arena;
    void *in;
    atomic_bool given_up;
    enum err err;
    struct reply reply;
};

/* One partition as a query sees it: its rows, until the query is to end. */
struct guarded_rows {
    struct rows rows;
    struct rows *of;
    const struct long_query *query;
};

struct long_queries {
    struct job_queue *queue;
    struct fair_queue waiting; /* under the pool's lock */
    atomic_bool stopping;
    unsigned readers_len;
    struct state_reader *readers[]; /* by slot */
};

/* ---- rows that end ---- */

static enum err ended(const struct long_query *query)
{
    if (atomic_load_explicit(&query->given_up, memory_order_relaxed)) {
        return ERR_TIMEOUT; /* nobody sees this */
    }
    return atomic_load_explicit(&query->queries->stopping, memory_order_relaxed) ? ERR_SHUTTING_DOWN : OK;
}

static enum err guarded_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    const struct guarded_rows *guarded = container_of(rows, struct guarded_rows, rows);
    TRY(ended(guarded->query));
    return rows_get(guarded->of, table, key, out);
}

static enum err guarded_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                                struct bytes *out_value)
{
    const struct guarded_rows *guarded = container_of(rows, struct guarded_rows, rows);
    TRY(ended(guarded->query));
    return rows_seek_ge(guarded->of, table, from, out_key, out_value);
}

static enum err guarded_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                                struct bytes *out_value)
{
    const struct guarded_rows *guarded = container_of(rows, struct guarded_rows, rows);
    TRY(ended(guarded->query));
    return rows_seek_lt(guarded->of, table, before, out_key, out_value);
}

static const struct rows_ops guarded_ops = {guarded_get, guarded_seek_ge, guarded_seek_lt, NULL, NULL};

/* ---- on a reader thread ---- */

struct reader_context {
    struct query_context ctx;
    const struct long_query *query;
    struct guarded_rows *partitions; /* by number */
};

static struct rows *context_rows(struct query_context *ctx, unsigned partition)
{
    const struct reader_context *ours = container_of(ctx, struct reader_context, ctx);
    const struct long_ask *ask = &ours->query->ask;
    if (UNLIKELY(!query_may_read(ctx, ask->first, ask->last, partition))) {
        return query_refused_rows(ctx, partition);
    }
    if (ask->op->tolerates_outages &&
        query_skips_partition(node_worker_of(ask->worker)->node, ask->op, ask->first, ask->last, partition)) {
        return NULL;
    }
    struct rows *remote = ask->views == NULL ? NULL : views_rows(ask->views, partition);
    return remote != NULL ? remote : &ours->partitions[partition].rows;
}

static enum err run(struct state_reader *reader, struct long_query *query)
{
    const struct long_ask *ask = &query->ask;
    TRY(ended(query));
    int64_t began_ns = reader_load_begin(ask->load);
    TRY(state_reader_renew(reader));
    struct reader_context ctx = {
        {&query->arena, ask->caller, ask->now_ms, ask->wall_ms, ask->partitions, context_rows, NULL, ask->known},
        query,
        NULL};
    ctx.partitions = arena_alloc(&query->arena, (ask->partitions + 1) * sizeof *ctx.partitions);
    for (unsigned p = 0; p <= ask->partitions; p++) {
        ctx.partitions[p] = (struct guarded_rows){{&guarded_ops}, state_reader_rows(reader, p), query};
    }
    if (ask->views != NULL) {
        views_begin(ask->views);
        ctx.ctx.may_fetch_parts = partitions_any_remote(node_worker_of(ask->worker)->node);
    }
    struct state_partition metadata;
    if (ask->needs_index && state_reader_partition(reader, ask->first, &metadata) == OK) {
        query->reply.index = metadata.applied_index;
    }
    enum err err = query_guard_run(ask->op, &ctx.ctx, query->in, &query->reply);
    reader_load_end(ask->load, began_ns);
    state_reader_reset(reader); /* LMDB cannot reuse the pages that an open snapshot shows */
    return err;
}

static void describe(const void *subject, struct activity_facts *facts)
{
    const struct long_ask *ask = subject;
    operation_describe(ask->owner != NULL ? ask->owner : ask->op, facts);
    facts->request_id = ask->request_id;
}

static void work(struct job *job)
{
    struct long_query *query = container_of(job, struct long_query, job);
    struct activity activity = {.describe = describe, .subject = &query->ask};
    activity_enter(&activity);
    query->err = run(query->queries->readers[job->slot], query);
    activity_leave(&activity);
}

static struct long_query *query_at(struct list *link)
{
    return container_of(link, struct long_query, job.link);
}

static struct job *take(const struct list *waiting)
{
    struct fair_queue *queue = &query_at(waiting->next)->queries->waiting;
    struct long_query *query = container_of(fair_queue_next(queue), struct long_query, entry);
    if (atomic_load_explicit(&query->given_up, memory_order_relaxed)) {
        fair_queue_remove(queue, &query->entry);
    } else {
        fair_queue_take(queue, &query->entry, clock_boot_ms(query->ask.worker->clock));
    }
    return &query->job;
}

/* ---- on a worker ---- */

static void on_ended(struct job *job)
{
    struct long_query *query = container_of(job, struct long_query, job);
    reader_load_remove(query->ask.load);
    if (atomic_load_explicit(&query->given_up, memory_order_relaxed)) {
        reply_close(&query->reply);
    } else if (query->ask.views != NULL && query->err != ERR_SHUTTING_DOWN && views_missed(query->ask.views)) {
        reply_close(&query->reply);
        query->ask.missed(query->ask.data, query->ask.op, query->in, query->ask.views);
        query->ask.views = NULL;
    } else {
        query->ask.done(query->ask.data, query->err, query->reply);
    }
    views_free(query->ask.views);
    arena_close(&query->arena);
    free(query);
}

/* The request's memory may end before the query does. */
static void copy_input(struct long_query *query)
{
    query->in = query_input_copy(query->ask.op, query->ask.in, &query->arena);
    query->ask.in = NULL;
}

/* Callers without an account share one turn, except the operator. */
static bool admit(struct job *job, const struct list *waiting)
{
    struct long_query *query = container_of(job, struct long_query, job);
    struct fair_queue *queue = &query->queries->waiting;
    const struct id *account = &query->ask.caller.account;
    (void)waiting;
    query->entry = (struct fair_entry){.owner = admission_owner(account->b, sizeof account->b), .cost = 1};
    query->entry.owner += query->ask.caller.role == ROLE_ADMIN;
    return fair_queue_add(queue, &query->entry, queue->cost >= LONG_QUERIES_WAITING_MAX / 2,
                          clock_boot_ms(query->ask.worker->clock));
}

struct long_query *long_query_start(struct long_queries *queries, const struct long_ask *ask)
{
    struct long_query *query = mem_zalloc(sizeof *query);
    query->job = (struct job){.worker = ask->worker, .work = work, .done = on_ended};
    query->queries = queries;
    query->ask = *ask;
    query->ask.request_id = arena_copy(&query->arena, ask->request_id);
    copy_input(query);
    if (!job_submit(queries->queue, &query->job)) {
        views_free(ask->views);
        arena_close(&query->arena);
        free(query);
        return NULL;
    }
    reader_load_add(ask->load);
    return query;
}

void long_query_abandon(struct long_query *query)
{
    atomic_store_explicit(&query->given_up, true, memory_order_relaxed);
}

enum err long_queries_new(struct job_pool *pool, struct state *state, unsigned threads, struct long_queries **out)
{
    struct long_queries *queries = mem_zalloc(sizeof *queries + threads * sizeof *queries->readers);
    enum err err = OK;
    fair_queue_init(&queries->waiting, QUEUE_OF_QUERIES);
    queries->queue = job_queue_new(pool, &(struct job_kind){"reader", threads, LONG_QUERIES_WAITING_MAX, admit, take});
    while (queries->readers_len < threads && err == OK) {
        err = state_reader_new(state, &queries->readers[queries->readers_len]);
        queries->readers_len += err == OK;
    }
    if (err != OK) {
        long_queries_free(queries);
        return err;
    }
    *out = queries;
    return OK;
}

void long_queries_free(struct long_queries *queries)
{
    if (queries == NULL) {
        return;
    }
    atomic_store(&queries->stopping, true);
    job_queue_free(queries->queue);
    fair_queue_close(&queries->waiting);
    for (unsigned i = 0; i < queries->readers_len; i++) {
        state_reader_free(queries->readers[i]);
    }
    free(queries);
}

/* ---- the module ---- */

struct long_queries *long_queries_of(const struct node *node)
{
    return module_state(node, &long_queries_module);
}

static enum err start_readers(struct node *node, char *why, size_t why_cap)
{
    struct long_queries *queries = NULL;
    (void)snprintf(why, why_cap, "the state in %s cannot be read", node->config.data);
    TRY(node->state == NULL ? OK : long_queries_new(node->jobs, node->state, node->workers_len, &queries));
    module_set_state(node, &long_queries_module, queries);
    return OK;
}

static void stop_readers(struct node *node)
{
    long_queries_free(long_queries_of(node));
    module_set_state(node, &long_queries_module, NULL);
}

struct module long_queries_module = {.start = start_readers, .stop = stop_readers};
