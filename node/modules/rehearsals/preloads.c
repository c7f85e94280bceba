/* Finds the new commands that would wait for the disk, and holds them in their mailboxes while jobs load their pages.
 */
#include "node/modules/rehearsals/preloads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/versions.h"
#include "node/admission/memory.h"
#include "node/core/metrics.h"
#include "node/core/snapshot.h"
#include "node/core/upgrade.h"
#include "node/exec/reads/cold_reads.h"
#include "node/loop/job_pool.h"
#include "node/modules/rehearsals/rehearsals.h"
#include "node/partition/command.h"
#include "storage/reader_table.h"

enum {
    THREADS = READERS_FOR_PRELOADS,
    THREADS_BRAKED = 2, /* while a checkpoint is late */
    WAITING_MAX = 1024,
    PAYLOAD_BYTES_MAX = 16 << 10 /* bounds the copies, and the reducer's time on the worker */
};

struct preloads {
    struct job_queue *queue;
    atomic_uint running; /* jobs */
    atomic_uint_fast64_t total, pending;
};

struct worker_preloads {
    struct list arrived; /* in this turn */
    struct list loading;
};

struct preload {
    struct job job;
    struct list link;
    struct submission *submission; /* NULL: it no longer waits */
    atomic_bool is_released;       /* the same, for the job */
    struct partition *partition;
    uint64_t term;
    int64_t until_ms;
    size_t len;
    uint8_t payload[]; /* a copy, because the rehearsal needs a stamp, and may outlast the command */
};

/* Guarded rows that fail from the first miss on. A reducer then sees no state that could not exist. */
struct warm_rows {
    struct rows rows, *guarded;
    struct node_worker *worker;
    struct cold_read read;
};

extern struct module preloads_module;

static struct preloads *preloads_of(const struct node *node)
{
    return module_state(node, &preloads_module);
}

static struct worker_preloads *own(const struct node_worker *worker)
{
    return module_worker_state(worker, &preloads_module);
}

/* ---- rehearsals ---- */

/* As the next entry, but without the expired rows that some entries erase: those are not this command's. */
static void rehearse(struct preload *preload, struct state_reader *reader, struct rows *rows)
{
    struct node *node = preload->partition->node;
    struct state_partition metadata;
    if (state_reader_partition(reader, preload->partition->number, &metadata) != OK) {
        return;
    }
    struct apply_entry entry = {ENTRY_COMMAND, metadata.applied_index + 1, preload->term,
                                bytes_of(preload->payload, preload->len)};
    entry.index += apply_erases_expired(entry.index);
    int64_t order_ms;
    const struct stamp stamp = command_stamped(entry.payload, &order_ms);
    command_stamp(entry.payload, stamp, MAX(order_ms, metadata.order_ms + 1));
    rehearsals_run(node, (uint16_t)preload->partition->number, &entry, &metadata, rows);
}

static enum err unless_missed(const struct warm_rows *warm, enum err err)
{
    return cold_has_missed(warm->worker, &warm->read) ? ERR_IO : err;
}

static enum err warm_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    const struct warm_rows *warm = container_of(rows, struct warm_rows, rows);
    return unless_missed(warm, rows_get(warm->guarded, table, key, out));
}

static enum err warm_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                             struct bytes *out_value)
{
    const struct warm_rows *warm = container_of(rows, struct warm_rows, rows);
    return unless_missed(warm, rows_seek_ge(warm->guarded, table, from, out_key, out_value));
}

static enum err warm_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                             struct bytes *out_value)
{
    const struct warm_rows *warm = container_of(rows, struct warm_rows, rows);
    return unless_missed(warm, rows_seek_lt(warm->guarded, table, before, out_key, out_value));
}

/* Returns what becomes of the command: PRELOAD_NONE if the worker cannot tell which pages are in memory. */
static enum preload_state rehearse_guarded(struct node_worker *worker, struct preload *preload)
{
    static const struct rows_ops ops = {.get = warm_get, .seek_ge = warm_seek_ge, .seek_lt = warm_seek_lt};
    const unsigned partition = preload->partition->number;
    struct warm_rows warm = {.rows = {&ops}, .worker = worker};
    if (snapshot_renew(worker) != OK || !cold_begin(worker, &warm.read)) {
        return PRELOAD_NONE;
    }
    warm.guarded = cold_rows(worker, &warm.read, partition, snapshot_rows(worker, partition));
    rehearse(preload, worker->reader, &warm.rows);
    const bool has_missed = cold_has_missed(worker, &warm.read);
    cold_unguard(worker, &warm.read);
    return has_missed ? PRELOAD_PENDING : PRELOAD_DONE;
}

static void load(struct job *job)
{
    struct preload *preload = container_of(job, struct preload, job);
    struct node *node = preload->partition->node;
    struct state_reader *reader = NULL;
    if (!atomic_load(&preload->is_released) && state_reader_new(node->state, &reader) == OK &&
        state_reader_renew(reader) == OK) {
        rehearse(preload, reader, state_reader_rows(reader, preload->partition->number));
    }
    state_reader_free(reader);
    atomic_fetch_sub(&preloads_of(node)->running, 1);
}

/* Cold writes make the pages that a late checkpoint cannot keep up with, and take its share of the disk. */
static struct job *pick(const struct list *waiting)
{
    struct preload *first = container_of(waiting->next, struct preload, job.link);
    const struct node *node = first->partition->node;
    atomic_uint *running = &preloads_of(node)->running;
    if (atomic_load(running) >= THREADS_BRAKED && atomic_load(&state_writer_stats(node->state_writer)->is_braking)) {
        return NULL;
    }
    atomic_fetch_add(running, 1);
    return &first->job;
}

/* ---- the way of a command ---- */

/* Its partition is active, because it has mail. So it is proposed at the end of this turn. */
static void release(struct preload *preload, enum preload_state state)
{
    preload->submission->preload = (uint8_t)state;
    preload->submission = NULL;
    atomic_store(&preload->is_released, true);
    list_remove(&preload->link);
    atomic_fetch_sub(&preloads_of(preload->partition->node)->pending, 1);
}

static void preload_free(struct preload *preload)
{
    memory_count(MEMORY_REPLICATION, preload->len, 0);
    free(preload);
}

static void on_loaded(struct job *job)
{
    struct preload *preload = container_of(job, struct preload, job);
    if (preload->submission != NULL) {
        release(preload, PRELOAD_DONE);
    }
    preload_free(preload);
}

void preloads_note(struct submission *submission)
{
    struct partition *partition = submission->partition;
    struct node_worker *worker = partition->home;
    const struct bytes payload = submission->payload;
    submission->preload = PRELOAD_NONE;
    if (LIKELY(!cold_reads_are_possible(worker->node)) || partition->number == 0 || payload.len > PAYLOAD_BYTES_MAX ||
        !worker->is_ticking || worker->draining || !rehearsals_take_credit(worker->node, payload)) {
        return;
    }
    struct preload *preload = mem_alloc(sizeof *preload + payload.len);
    *preload = (struct preload){.job = {.worker = &worker->worker, .work = load, .done = on_loaded},
                                .submission = submission,
                                .partition = partition,
                                .term = atomic_load(&partition->term),
                                .until_ms = worker->worker.now_ms + PRELOAD_MS,
                                .len = payload.len};
    const struct bytes copy = bytes_of(memcpy(preload->payload, payload.ptr, payload.len), payload.len);
    const struct stamp stamp = stamp_now(worker->node);
    command_stamp(copy, stamp, stamp.now_ms);
    command_raise(copy, MIN(upgrade_version(worker->node), version_own()));
    memory_count(MEMORY_REPLICATION, 0, payload.len);
    submission->preload = PRELOAD_PENDING;
    atomic_fetch_add(&preloads_of(worker->node)->pending, 1);
    list_add_tail(&own(worker)->arrived, &preload->link);
}

static bool may_wait(const struct preload *preload)
{
    const struct partition *partition = preload->partition;
    const struct node_worker *worker = partition->home;
    return worker->is_ticking && !worker->draining && worker->worker.now_ms < preload->until_ms &&
           atomic_load(&partition->leader) && atomic_load(&partition->term) == preload->term;
}

void preloads_check(struct node_worker *worker)
{
    struct preloads *preloads = preloads_of(worker->node);
    for (struct list *link; (link = list_pop(&own(worker)->arrived)) != NULL;) {
        struct preload *preload = container_of(link, struct preload, link);
        const enum preload_state state = may_wait(preload) ? rehearse_guarded(worker, preload) : PRELOAD_NONE;
        if (state == PRELOAD_PENDING && job_submit(preloads->queue, &preload->job)) {
            list_add_tail(&own(worker)->loading, link);
            rehearsals_note_miss(worker->node);
            atomic_fetch_add(&preloads->total, 1);
        } else {
            release(preload, state == PRELOAD_DONE ? PRELOAD_DONE : PRELOAD_NONE);
            preload_free(preload);
        }
    }
}

/* A waiting command keeps its partition active, and with it the fast tick. */
static void release_overdue(struct node_worker *worker)
{
    struct list *loading = &own(worker)->loading;
    for (struct list *link = loading->next, *next = NULL; link != loading; link = next) {
        struct preload *preload = container_of(link, struct preload, link);
        next = link->next;
        if (!may_wait(preload)) {
            release(preload, PRELOAD_NONE);
        }
    }
}

/* ---- the module ---- */

static void release_all(struct node_worker *worker)
{
    preloads_check(worker);
    release_overdue(worker);
}

static void *worker_create(struct node_worker *worker)
{
    struct worker_preloads *preloads = mem_alloc(sizeof *preloads);
    (void)worker;
    list_init(&preloads->arrived);
    list_init(&preloads->loading);
    return preloads;
}

static void run(struct node *node)
{
    preloads_of(node)->queue =
        job_queue_new(node->jobs, &(struct job_kind){"preload", THREADS, WAITING_MAX, .pick = pick});
}

static void stop(struct node *node)
{
    job_queue_free(preloads_of(node)->queue);
}

static void write_metrics(struct node *node, struct buf *out)
{
    const struct preloads *preloads = preloads_of(node);
    metrics_single(out, "belfry_state_preloads_total", "counter",
                   "Commands that have waited for pages from the disk before this node proposed them.",
                   (double)atomic_load(&preloads->total));
    metrics_single(out, "belfry_state_preloads_waiting", "gauge",
                   "Commands that wait for pages from the disk before this node proposes them.",
                   (double)atomic_load(&preloads->pending));
}

struct module preloads_module = {.size = sizeof(struct preloads),
                                 .worker_create = worker_create,
                                 .run = run,
                                 .ticks_ended = release_all,
                                 .stop = stop,
                                 .fast_tick = release_overdue,
                                 .metrics = write_metrics};
