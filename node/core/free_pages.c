/* Reads the free list on a thread of the job pool, whenever its result can have changed. */
#include "node/core/free_pages.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/core/damage.h"
#include "node/loop/job_pool.h"

enum {
    NOTABLE_BYTES = 1 << 20,      /* fewer free bytes count as none */
    FREE_BYTES_PER_TICK = 1 << 29 /* a longer list is read less often */
};

struct free_pages {
    struct node *node;
    struct job_queue *jobs;
    struct job job;
    uint64_t rest_ticks;
    uint64_t inputs;       /* a sum of counters that only rise, as of the last job */
    pthread_mutex_t mutex; /* over the rest */
    struct state_free_pages measured;
    uint64_t used_bytes; /* at that time */
};

static uint64_t unused_bytes(const struct state *state)
{
    uint64_t used = state_used_bytes(state), file = state_file_bytes(state);
    return file - MIN(used, file);
}

static void measure(struct job *job)
{
    struct free_pages *pages = container_of(job, struct free_pages, job);
    const struct node *node = pages->node;
    uint64_t used_bytes = state_used_bytes(node->state);
    struct state_free_pages measured = {0};
    if (unused_bytes(node->state) >= NOTABLE_BYTES) {
        measured = state_free_pages(node->state, durable_txn(node->durable));
    }
    CHECK(pthread_mutex_lock(&pages->mutex) == 0);
    pages->measured = measured;
    pages->used_bytes = used_bytes;
    CHECK(pthread_mutex_unlock(&pages->mutex) == 0);
}

struct state_free_pages free_pages_get(const struct node *node)
{
    struct free_pages *pages = module_state(node, &free_pages_module);
    uint64_t used_bytes = state_used_bytes(node->state);
    CHECK(pthread_mutex_lock(&pages->mutex) == 0);
    struct state_free_pages found = pages->measured;
    uint64_t taken = used_bytes - MIN(used_bytes, pages->used_bytes);
    CHECK(pthread_mutex_unlock(&pages->mutex) == 0);
    found.reusable_bytes -= MIN(found.reusable_bytes, taken);
    return found;
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct free_pages *pages = module_state(node, &free_pages_module);
    if (pages->rest_ticks > 0) {
        pages->rest_ticks--;
        return;
    }
    struct state_snapshots open;
    state_list_snapshots(node->state, &open);
    uint64_t inputs = open.newest_txn + open.oldest_txn + durable_txn(node->durable);
    if (inputs != pages->inputs && !damage_any(node->damage) && job_queue_is_idle(pages->jobs)) {
        pages->inputs = inputs;
        pages->rest_ticks = unused_bytes(node->state) / FREE_BYTES_PER_TICK;
        pages->job = (struct job){.work = measure};
        CHECK(job_submit(pages->jobs, &pages->job));
    }
}

static void *create(struct node *node)
{
    struct free_pages *pages = mem_zalloc(sizeof *pages);
    pages->node = node;
    CHECK(pthread_mutex_init(&pages->mutex, NULL) == 0);
    return pages;
}

static void destroy(void *state)
{
    struct free_pages *pages = state;
    (void)pthread_mutex_destroy(&pages->mutex);
    free(pages);
}

static void run(struct node *node)
{
    struct free_pages *pages = module_state(node, &free_pages_module);
    if (node->durable != NULL) {
        pages->jobs = job_queue_new(node->jobs, &(struct job_kind){.name = "free pages", .threads = 1});
        measure(&pages->job);
    }
}

static void stop(struct node *node)
{
    struct free_pages *pages = module_state(node, &free_pages_module);
    if (pages->jobs != NULL) {
        job_queue_free(pages->jobs);
    }
}

struct module free_pages_module = {
    .create = create, .destroy = destroy, .run = run, .stop = stop, .tick = tick, .needs_storage = true};
