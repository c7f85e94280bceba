/* Finds out whether the state is in memory, guards the workers' reads if it is not, and loads what they miss. */
#include "node/exec/reads/cold_reads.h"

#include <stdlib.h>

#include "node/base/read_budget.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/core/snapshot.h"
#include "node/loop/job_pool.h"
#include "storage/page_guard.h"
#include "storage/read_ahead.h"
#include "storage/tree.h"

enum {
    LOADERS = 16,      /* threads, so loads that the disk sees at a time */
    ROUNDS_MAX = 256,  /* then a run waits for the disk itself, so it ends even if its pages are evicted at once */
    SCAN_PAGES = 2048, /* checked in a tick: 80 MiB a second */
    SAMPLE_PAGES = 16, /* further ones, from all over the file */
};

struct cold_reads {
    struct job_queue *queue; /* NULL: the node has stopped */
    atomic_bool is_partial;  /* a page of the state was missing in this pass of the scan or the one before */
    atomic_uint_fast64_t loads, waiting, moved;
    /* The scan, on the first worker. */
    uint64_t next_page, loads_before;
    bool found_missing, has_begun;
};

struct cold_worker {
    struct page_guard *guard; /* NULL until the state has a row */
    bool guards;
};

struct cold_load {
    struct job job;
    struct cold_read *read;
    atomic_bool is_cancelled; /* then `read` may be gone */
    struct mapped_file file;
    enum err err;
    size_t len;
    struct page_run runs[];
};

static struct cold_reads *reads_of(const struct node *node)
{
    return module_state(node, &cold_reads_module);
}

static struct cold_worker *own(const struct node_worker *worker)
{
    return module_worker_state(worker, &cold_reads_module);
}

/* ---- loads ---- */

static void load_pages(struct job *job)
{
    struct cold_load *load = container_of(job, struct cold_load, job);
    if (!atomic_load_explicit(&load->is_cancelled, memory_order_relaxed)) {
        load->err = page_cache_load(&load->file, load->runs, load->len);
    }
}

static void on_loaded(struct job *job)
{
    struct cold_load *load = container_of(job, struct cold_load, job);
    struct cold_reads *reads = reads_of(node_worker_of(job->worker)->node);
    struct cold_read *read = atomic_load_explicit(&load->is_cancelled, memory_order_relaxed) ? NULL : load->read;
    bool failed = load->err != OK;
    free(load);
    atomic_fetch_sub_explicit(&reads->waiting, 1, memory_order_relaxed);
    if (read == NULL) {
        return;
    }
    read->load = NULL;
    read->rounds = failed ? ROUNDS_MAX : read->rounds; /* LMDB reads the page, or meets the error, by itself */
    if (reads->queue != NULL) {
        read->retry(read);
    }
}

static void start_load(struct node_worker *worker, struct cold_read *read)
{
    struct cold_reads *reads = reads_of(worker->node);
    const struct page_guard *guard = own(worker)->guard;
    const struct page_run *runs = NULL;
    size_t len = page_guard_misses(guard, &runs);
    struct cold_load *load = read->load = mem_zalloc(sizeof *load + len * sizeof *runs);
    load->job = (struct job){.worker = &worker->worker, .work = load_pages, .done = on_loaded};
    load->read = read;
    load->file = *page_guard_file(guard);
    load->len = len;
    memcpy(load->runs, runs, len * sizeof *runs);
    atomic_fetch_add_explicit(&reads->loads, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&reads->waiting, 1, memory_order_relaxed);
    CHECK(job_submit(reads->queue, &load->job));
}

void cold_cancel(struct cold_read *read)
{
    if (read->load != NULL) {
        atomic_store_explicit(&read->load->is_cancelled, true, memory_order_relaxed);
        read->load = NULL;
    }
    read->rounds = 0;
}

/* ---- runs ---- */

bool cold_begin(struct node_worker *worker, struct cold_read *read)
{
    const struct cold_worker *ours = own(worker);
    CHECK(read->load == NULL);
    read->is_guarded = ours->guards && read->rounds < ROUNDS_MAX;
    if (read->is_guarded) {
        page_guard_begin(ours->guard, read->rounds);
    }
    return read->is_guarded;
}

struct rows *cold_rows(struct node_worker *worker, const struct cold_read *read, unsigned partition, struct rows *rows)
{
    return read->is_guarded && partition != 0 ? page_guard_rows(own(worker)->guard, rows) : rows;
}

bool cold_has_missed(const struct node_worker *worker, const struct cold_read *read)
{
    return read->is_guarded && page_guard_misses(own(worker)->guard, NULL) > 0;
}

void cold_unguard(struct node_worker *worker, struct cold_read *read)
{
    if (read->is_guarded) {
        page_guard_end(own(worker)->guard);
        read->is_guarded = false;
    }
}

bool cold_end(struct node_worker *worker, struct cold_read *read)
{
    bool missed = cold_has_missed(worker, read);
    read->rounds = missed ? (uint16_t)(read->rounds + 1) : 0;
    if (missed) {
        start_load(worker, read);
    }
    cold_unguard(worker, read);
    return missed;
}

void cold_budget_begin(struct cold_read *read)
{
    read_budget_begin(read->rounds == 0 ? READ_BUDGET_QUERY : read->left);
}

void cold_count_moved(struct node *node)
{
    atomic_fetch_add_explicit(&reads_of(node)->moved, 1, memory_order_relaxed);
}

bool cold_budget_end(struct node_worker *worker, struct cold_read *read)
{
    read->left = read_budget.limit > read_budget.spent ? read_budget.limit - read_budget.spent : 0;
    if (LIKELY(!read_budget_end())) {
        return false;
    }
    cold_unguard(worker, read);
    cold_count_moved(worker->node);
    return true;
}

/* ---- the module ---- */

/* A pass over a large file takes long, and its first gigabytes may all be in memory. */
static bool has_samples(const struct mapped_file *file, uint64_t pages, uint64_t offset)
{
    for (uint64_t i = 1; i <= SAMPLE_PAGES && pages > SCAN_PAGES; i++) {
        if (!page_cache_has(file, (struct page_run){(offset + i * pages / (SAMPLE_PAGES + 1)) % pages, 1})) {
            return false;
        }
    }
    return true;
}

/* Checks the next part of the file. */
static void scan(struct node *node, const struct mapped_file *file)
{
    struct cold_reads *reads = reads_of(node);
    uint64_t pages = state_file_bytes(node->state) / TREE_PAGE_BYTES, left = pages - reads->next_page;
    if (!reads->has_begun && !page_cache_is_visible(file)) {
        log_text(node->log, LOG_WARN, "reads from the disk will delay other requests", "%s",
                 "the system call mincore is refused: allow it in the service's system call filter");
    }
    reads->has_begun = true;
    if (!reads->found_missing &&
        !(page_cache_has(file, (struct page_run){reads->next_page, left < SCAN_PAGES ? left : SCAN_PAGES}) &&
          has_samples(file, pages, reads->next_page))) {
        reads->found_missing = true;
        atomic_store_explicit(&reads->is_partial, true, memory_order_relaxed);
    }
    reads->next_page += SCAN_PAGES;
    if (left <= SCAN_PAGES) {
        uint64_t loads = atomic_load_explicit(&reads->loads, memory_order_relaxed);
        atomic_store_explicit(&reads->is_partial, reads->found_missing || loads != reads->loads_before,
                              memory_order_relaxed);
        reads->loads_before = loads;
        reads->next_page = 0;
        reads->found_missing = false;
    }
}

static void cold_tick(struct node_worker *worker)
{
    struct cold_worker *ours = own(worker);
    struct node *node = worker->node;
    if (ours->guard == NULL && !damage_any(node->damage) && snapshot_renew(worker) == OK) {
        ours->guard = page_guard_new(worker->reader);
    }
    if (ours->guard == NULL) {
        return;
    }
    if (worker->worker.index == 0) {
        scan(node, page_guard_file(ours->guard));
        read_ahead_set_resident(node->state, !atomic_load_explicit(&reads_of(node)->is_partial, memory_order_relaxed));
    }
    ours->guards = atomic_load_explicit(&reads_of(node)->is_partial, memory_order_relaxed);
    if (ours->guards) {
        page_guard_forget(ours->guard);
    }
}

bool cold_reads_are_possible(const struct node *node)
{
    return atomic_load_explicit(&reads_of(node)->is_partial, memory_order_relaxed);
}

static void cold_worker_free(void *state)
{
    struct cold_worker *ours = state;
    page_guard_free(ours->guard);
    free(ours);
}

static void cold_run(struct node *node)
{
    reads_of(node)->queue = job_queue_new(node->jobs, &(struct job_kind){"loader", LOADERS});
}

static void cold_stop(struct node *node)
{
    struct cold_reads *reads = reads_of(node);
    for (unsigned w = 0; w < node->workers_len; w++) {
        own(&node->workers[w])->guards = false;
    }
    if (reads->queue != NULL) {
        job_queue_free(reads->queue);
        reads->queue = NULL;
    }
}

static void cold_metrics(struct node *node, struct buf *out)
{
    const struct cold_reads *reads = reads_of(node);
    metrics_single(out, "belfry_state_partly_on_disk", "gauge",
                   "1 while pages of the state are not in memory, so reads check their pages first.",
                   atomic_load_explicit(&reads->is_partial, memory_order_relaxed));
    metrics_single(out, "belfry_cold_reads_total", "counter", "Times that a read has waited for pages from the disk.",
                   (double)atomic_load_explicit(&reads->loads, memory_order_relaxed));
    metrics_single(out, "belfry_queries_moved_total", "counter",
                   "Queries that read too much for a worker, and moved to a reader thread.",
                   (double)atomic_load_explicit(&reads->moved, memory_order_relaxed));
    metrics_single(out, "belfry_cold_reads_waiting", "gauge", "Reads that wait for pages from the disk.",
                   (double)atomic_load_explicit(&reads->waiting, memory_order_relaxed));
}

struct module cold_reads_module = {.size = sizeof(struct cold_reads),
                                   .worker_size = sizeof(struct cold_worker),
                                   .worker_destroy = cold_worker_free,
                                   .run = cold_run,
                                   .stop = cold_stop,
                                   .worker_tick = cold_tick,
                                   .needs_storage = true,
                                   .metrics = cold_metrics};
