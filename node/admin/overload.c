/* The node's side of admission control (node/admission): settings, metrics, a warning, and returning memory. */
#include <malloc.h>
#include <sys/param.h>

#include "node/admission/admission.h"
#include "node/admission/flood.h"
#include "node/base/cpu_limit.h"
#include "node/base/memory_limit.h"
#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/loop/job_pool.h"

enum { CHECK_MS = 1000, OVERLOADED_MS = 5000, WARN_MS = 60000 };
enum { TRIM_GROWTH_BYTES = 8 << 20, TRIM_GAIN_BYTES = 1 << 20, JOB_MS = 3000 };

extern struct module overload_module;

struct overload {
    int64_t check_due_ms, warn_due_ms, job_due_ms;
    uint64_t refused[QUEUE_KINDS];
    atomic_int_fast64_t overloaded_until_ms;
    struct job_queue *jobs;
    struct job job;
    /* For the job. */
    size_t uncounted_bytes; /* resident but in no pool, after the last trim */
    bool has_gained;
    unsigned workers;
};

static struct overload *overload_of(const struct node *node)
{
    return module_state(node, &overload_module);
}

/* ---- keeping memory ---- */

/* By default glibc unmaps large buffers and the end of a heap as soon as they are free, so each large message faults
 * its pages in again. malloc_trim() does not reach the end of a thread's heap, so what may stay there is a share of the
 * budget. Workers and the two writers are the threads with large buffers. */
static void keep_freed_buffers(unsigned workers)
{
    enum { BUDGET_PART = 16, WRITERS = 2, KEPT_BYTES_MAX = 16 << 20, BUFFER_BYTES_MAX = 4 << 20 };
    size_t kept = MIN(memory_budget() / BUDGET_PART / (workers + WRITERS), (size_t)KEPT_BYTES_MAX);
    (void)mallopt(M_TRIM_THRESHOLD, (int)kept);
    (void)mallopt(M_MMAP_THRESHOLD, BUFFER_BYTES_MAX);
}

/* ---- returning memory: glibc keeps freed pages that lie below used ones ---- */

static size_t uncounted_bytes(void)
{
    size_t counted = 0, resident = memory_resident();
    for (unsigned pool = 0; pool < MEMORY_POOLS; pool++) {
        counted += memory_pool_used((enum memory_pool)pool);
    }
    return resident > counted ? resident - counted : 0;
}

static void trim(struct overload *overload)
{
    size_t before = uncounted_bytes();
    if (overload->has_gained || before > overload->uncounted_bytes + TRIM_GROWTH_BYTES) {
        (void)malloc_trim(0);
        overload->uncounted_bytes = uncounted_bytes();
        overload->has_gained = before > overload->uncounted_bytes + TRIM_GAIN_BYTES;
    }
}

/* In the job pool. A container's CPU quota can change while it runs. */
static void check_resources(struct job *job)
{
    struct overload *overload = container_of(job, struct overload, job);
    flood_set_worker_millicores(cpu_quota_millicores("") / overload->workers);
    trim(overload);
}

/* ---- reports ---- */

static void note_refusals(struct node *node, int64_t now_ms)
{
    struct overload *overload = overload_of(node);
    for (unsigned kind = 0; kind < QUEUE_KINDS; kind++) {
        const struct queue_stats *stats = queue_stats_of((enum queue_kind)kind);
        uint64_t refused = atomic_load(&stats->refused);
        if (refused == overload->refused[kind]) {
            continue;
        }
        overload->refused[kind] = refused;
        atomic_store(&overload->overloaded_until_ms, now_ms + OVERLOADED_MS);
        if (now_ms >= overload->warn_due_ms) {
            overload->warn_due_ms = now_ms + WARN_MS;
            log_text(node->log, LOG_WARN, "overloaded: refusing requests",
                     "the %s queue responds with 503; add CPU, memory or nodes if this lasts", stats->name);
        }
    }
}

static void write_pools(struct buf *out, const char *name, const char *help, size_t (*value)(enum memory_pool pool))
{
    metrics_head(out, name, "gauge", help);
    for (enum memory_pool pool = 0; pool < MEMORY_POOLS; pool++) {
        buf_printf(out, "%s{pool=\"%s\"} %zu\n", name, memory_pool_name(pool), value(pool));
    }
}

static double waiting_of(const struct queue_stats *stats)
{
    return (double)atomic_load(&stats->waiting);
}

static double delay_of(const struct queue_stats *stats)
{
    return waiting_of(stats) > 0 ? (double)atomic_load(&stats->delay_ms) / 1000 : 0;
}

static double isolated_of(const struct queue_stats *stats)
{
    return (double)atomic_load(&stats->isolated);
}

static double refused_of(const struct queue_stats *stats)
{
    return (double)atomic_load(&stats->refused);
}

static void write_queues(struct buf *out, const char *name, const char *type, const char *help,
                         double (*value)(const struct queue_stats *stats))
{
    metrics_head(out, name, type, help);
    for (enum queue_kind kind = 0; kind < QUEUE_KINDS; kind++) {
        buf_printf(out, "%s{queue=\"%s\"} %.15g\n", name, queue_stats_of(kind)->name, value(queue_stats_of(kind)));
    }
}

static void metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_memory_budget_bytes", "gauge", "The memory budget of this node.",
                   (double)memory_budget());
    write_pools(out, "belfry_memory_used_bytes", "Memory that is used or reserved, by pool.", memory_pool_used);
    write_pools(out, "belfry_memory_limit_bytes", "The share of the memory budget, by pool.", memory_pool_limit);
    write_queues(out, "belfry_admission_waiting", "gauge", "Requests that wait for admission.", waiting_of);
    write_queues(out, "belfry_admission_delay_seconds", "gauge",
                 "How long the oldest waiting request had waited at the last admission.", delay_of);
    write_queues(out, "belfry_admission_refused_total", "counter", "Requests refused because of overload.", refused_of);
    write_queues(out, "belfry_admission_isolated_total", "counter",
                 "Requests moved to the bulkhead of a slow partition.", isolated_of);
    metrics_single(out, "belfry_overloaded", "gauge", "1 if a request was refused because of overload in the last 5 s.",
                   clock_boot_ms(node->clock) < atomic_load(&overload_of(node)->overloaded_until_ms));
}

/* ---- the module ---- */

static void tick(struct node_worker *worker)
{
    struct overload *overload = overload_of(worker->node);
    int64_t now_ms = worker->worker.now_ms;
    if (now_ms >= overload->check_due_ms) {
        overload->check_due_ms = now_ms + CHECK_MS;
        note_refusals(worker->node, now_ms);
    }
    if (now_ms >= overload->job_due_ms && job_queue_is_idle(overload->jobs)) {
        overload->job_due_ms = now_ms + JOB_MS;
        CHECK(job_submit(overload->jobs, &overload->job));
    }
}

static void reload(struct node *node, const struct config *config)
{
    (void)node;
    queue_set_target_ms(config->queue_target_ms);
}

static void run(struct node *node)
{
    struct overload *overload = overload_of(node);
    reload(node, &node->config);
    overload->job.work = check_resources;
    overload->workers = node->workers_len;
    keep_freed_buffers(node->workers_len);
    overload->jobs = job_queue_new(node->jobs, &(struct job_kind){.name = "resources", .threads = 1});
}

static void stop(struct node *node)
{
    if (overload_of(node)->jobs != NULL) {
        job_queue_free(overload_of(node)->jobs);
    }
}

static void *create(struct node *node)
{
    memory_set_budget(node->config.memory_mib > 0 ? (size_t)node->config.memory_mib << 20 : memory_limit());
    return mem_zalloc(sizeof(struct overload));
}

struct module overload_module = {
    .create = create, .run = run, .stop = stop, .tick = tick, .reload = reload, .metrics = metrics};
