/* Runs the scrub's thread: schedules passes, takes each through the state and the files, and acts on a corrupt state.
 */
#include "node/modules/scrub/scrub.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "node/base/cond.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/data/deferred_check.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/modules/scrub/scrub_inner.h"
#include "node/partition/partition.h"
#include "storage/uncached.h"

enum {
    NS_PER_MS = 1000000,
    START_DELAY_MS = 60000, /* a start has just verified the state, and has other work */
    SLICE_MS = 1000,        /* checkpoints pin snapshots for longer, so the scrub adds little to the file's size */
    SAVE_MS = 60000,
    IDLE_MS = 60000, /* the wall clock may be set meanwhile */
    RETRY_MS = 5000,
    SPARED_TICKS = 20 /* a peer that has just come back needs a moment to link with all others */
};

/* ---- the schedule; all with the lock held ---- */

static bool is_running(const struct scrub *scrub)
{
    return scrub->record.current.started_at != 0;
}

static int64_t due_at(const struct scrub *scrub)
{
    int64_t interval_ms = scrub->node->config.scrub_interval_s * 1000, now = clock_wall_ms(scrub->node->clock);
    int64_t last = scrub->record.last.started_at, due = last == 0 ? scrub->first_due_at : last + interval_ms;
    if (is_running(scrub) || interval_ms == 0) {
        return scrub->record.current.started_at;
    }
    return due > now + 2 * interval_ms ? now : due; /* the wall clock was set back */
}

/* Returns how long the thread has nothing to verify. */
static int64_t idle_ms(const struct scrub *scrub)
{
    struct node *node = scrub->node;
    int64_t due = due_at(scrub);
    if (due == 0 || damage_any(node->damage)) {
        return IDLE_MS;
    }
    int64_t due_in_ms = is_running(scrub) ? 0 : due - clock_wall_ms(node->clock);
    int64_t delay_ms = scrub->not_before_ms - clock_boot_ms(node->clock);
    return due_in_ms > delay_ms ? due_in_ms : delay_ms;
}

static void begin_pass(struct scrub *scrub)
{
    int64_t now = clock_wall_ms(scrub->node->clock);
    scrub->record.current = (struct scrub_pass){.started_at = now == scrub->record.last.started_at ? now + 1 : now};
    scrub->record.position = (struct scrub_position){0};
    scrub->is_unsaved = true;
    log_text(scrub->node->log, LOG_INFO, "scrub started", "at most %lld MiB/s",
             (long long)scrub->node->config.scrub_rate_mib);
}

static void end_pass(struct scrub *scrub, bool is_complete)
{
    struct scrub_record *record = &scrub->record;
    record->last = record->current;
    record->last.finished_at = clock_wall_ms(scrub->node->clock);
    record->current = (struct scrub_pass){0};
    record->position = (struct scrub_position){0};
    if (is_complete) {
        record->totals.completed_at = record->last.finished_at;
    }
    scrub->is_unsaved = true;
    struct log_line line = log_begin(scrub->node->log, record->last.corrupt > 0 ? LOG_WARN : LOG_INFO,
                                     is_complete ? "scrub finished" : "scrub ended early");
    log_int(&line, "bytes", record->last.bytes);
    log_int(&line, "files", record->last.files);
    log_int(&line, "corrupt", record->last.corrupt);
    log_int(&line, "repaired", record->last.repaired);
    log_end(&line);
}

/* ---- the state ---- */

static void on_slice_read(void *ctx, size_t bytes)
{
    struct scrub *scrub = ctx;
    scrub_count(scrub, bytes);
    if (!scrub->is_retrying) { /* so a retry gets at least as far as the slice with the fault */
        scrub_throttle(scrub);
    }
}

/* A slice prefers to end between partitions, so that the next partition's totals can be compared. */
static bool should_end_slice(void *ctx, bool at_partition_start)
{
    struct scrub *scrub = ctx;
    int64_t held_ms = clock_boot_ms(scrub->node->clock) - scrub->slice_ms;
    bool is_due = held_ms >= SLICE_MS || (at_partition_start && !scrub->is_retrying);
    return is_due || atomic_load(&scrub->is_stopping);
}

/* The node stops serving, but keeps its votes: the cluster may need them until it can spare the node. */
static void quarantine(struct scrub *scrub, const struct state_slice *slice)
{
    struct node *node = scrub->node;
    log_text(node->log, LOG_ERROR, "scrub found a corrupt state: the node is read-only", "%s", slice->fault);
    damage_add(node->damage, DAMAGE_STATE, slice->fault_partition, slice->fault);
    if (members_count(node->members) > 1) {
        atomic_store(&node->draining, true);
    }
    scrub_lock(scrub);
    (void)snprintf(scrub->record.finding, sizeof scrub->record.finding, "%s", slice->fault);
    scrub->record.current.corrupt += is_running(scrub);
    scrub->record.totals.state_corrupt++;
    scrub->record.totals.quarantined = node->id;
    scrub->is_unsaved = true;
    CHECK(pthread_cond_signal(&scrub->changed) == 0);
    scrub_unlock(scrub);
    atomic_store(&scrub->wants_rebuild, true);
}

/* A fault counts when the next snapshot has one too: a single read may fail without the data being corrupt. */
static enum err scrub_next_slice(struct scrub *scrub, struct scrub_position *position)
{
    struct state_slice slice = {
        .from = position->key, .did_read = on_slice_read, .should_end = should_end_slice, .ctx = scrub};
    scrub->slice_ms = clock_boot_ms(scrub->node->clock);
    TRY(state_scrub_slice(scrub->node->state, &slice));
    bool has_fault = slice.fault[0] != 0;
    if (has_fault && scrub->is_retrying) {
        quarantine(scrub, &slice);
    } else if (has_fault) {
        log_text(scrub->node->log, LOG_WARN, "scrub suspects the state, and reads it again", "%s", slice.fault);
    }
    scrub->is_retrying = has_fault;
    *position = (struct scrub_position){.partition = slice.is_last ? 1 : 0, .key = slice.from};
    return OK;
}

/* Of two quarantined nodes, which both drain, the one with the lower number goes first. */
static bool can_be_spared(struct node *node)
{
    struct raft_group_members members;
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t replica = members.list[i].replica;
        if (replica < node->replica && statuses_is_draining(node->statuses, replica)) {
            return false;
        }
    }
    return members_have_spare_vote(node);
}

/* A rebuilt node has a new id. */
static void count_rebuild(struct scrub *scrub)
{
    struct node *node = scrub->node;
    struct scrub_totals *totals = &scrub->record.totals;
    scrub_lock(scrub);
    if (!id_is_none(totals->quarantined) && atomic_load(&node->ready) && !damage_any(node->damage)) {
        if (!id_eq(totals->quarantined, node->id)) {
            totals->state_repaired++;
            scrub->record.last.repaired += scrub->record.last.repaired < scrub->record.last.corrupt;
            log_text(node->log, LOG_INFO, "scrub repaired the state", "%s", "the node was rebuilt from its peers");
        }
        totals->quarantined = (struct id){{0}};
        scrub->is_unsaved = true;
        CHECK(pthread_cond_signal(&scrub->changed) == 0);
    }
    scrub_unlock(scrub);
}

static void adopt_deferred_finding(struct scrub *scrub)
{
    struct state_slice found;
    if (deferred_check_take_finding(scrub->node, found.fault, &found.fault_partition)) {
        quarantine(scrub, &found);
    }
}

static void scrub_tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct scrub *scrub = scrub_of(node);
    scrub_reply_to_inquiry(scrub);
    adopt_deferred_finding(scrub);
    count_rebuild(scrub);
    if (!atomic_load(&scrub->wants_rebuild) || atomic_load(&node->leaving) || !can_be_spared(node)) {
        scrub->spared_ticks = 0;
    } else if (++scrub->spared_ticks >= SPARED_TICKS) {
        node->listener->damaged(node);
    }
}

/* ---- the thread ---- */

/* Verifies a slice or a file. Called and returns with the lock held. */
static void step(struct scrub *scrub)
{
    struct node *node = scrub->node;
    struct scrub_position position = scrub->record.position;
    enum err err = OK;
    scrub_unlock(scrub);
    if (position.partition == 0) {
        err = scrub_next_slice(scrub, &position);
    } else if (position.partition <= node->data_partitions) {
        err = scrub_next_file(scrub, &position);
    }
    if (err != OK && err != ERR_SHUTTING_DOWN && err != scrub->reported_err) {
        log_text(node->log, LOG_WARN, "scrub cannot read, and tries again", "%s", err_code(err));
    }
    scrub->reported_err = err;
    scrub_throttle(scrub);
    scrub_lock(scrub);
    scrub->record.position = position;
    scrub->record.current.bytes += (int64_t)scrub->step_bytes;
    scrub->step_bytes = 0;
    int64_t now_ms = clock_boot_ms(node->clock);
    scrub->is_unsaved = scrub->is_unsaved || now_ms - scrub->saved_ms >= SAVE_MS || atomic_load(&scrub->is_stopping);
    if (err != OK) {
        scrub->not_before_ms = now_ms + RETRY_MS;
    }
    if (position.partition > node->data_partitions) {
        end_pass(scrub, true);
    }
}

/* Called and returns with the lock held. */
static void save(struct scrub *scrub)
{
    struct scrub_record record = scrub->record;
    scrub->is_unsaved = false;
    scrub_unlock(scrub);
    enum err err = scrub_record_save(scrub->node->config.data, &record);
    if (err != OK) {
        log_text(scrub->node->log, LOG_WARN, "scrub cannot save its progress", "%s", err_code(err));
    }
    scrub->saved_ms = clock_boot_ms(scrub->node->clock);
    scrub_lock(scrub);
}

static void *run(void *arg)
{
    struct scrub *scrub = arg;
    scrub_lower_priority();
    scrub_lock(scrub);
    for (;;) {
        int64_t wait_ms = idle_ms(scrub);
        if (is_running(scrub) && damage_any(scrub->node->damage)) {
            end_pass(scrub, false);
        } else if (scrub->is_unsaved) {
            save(scrub);
        } else if (atomic_load(&scrub->is_stopping)) {
            break;
        } else if (wait_ms > 0) {
            scrub_wait(scrub, (wait_ms < IDLE_MS ? wait_ms : IDLE_MS) * NS_PER_MS);
        } else if (is_running(scrub)) {
            step(scrub);
        } else {
            begin_pass(scrub);
        }
    }
    scrub_unlock(scrub);
    return NULL;
}

/* ---- any thread ---- */

static void fill_status(struct scrub *scrub, struct scrub_status *out)
{
    *out = (struct scrub_status){scrub->record, due_at(scrub), atomic_load(&scrub->checked_bytes)};
}

void scrub_status(struct scrub *scrub, struct scrub_status *out)
{
    scrub_lock(scrub);
    fill_status(scrub, out);
    scrub_unlock(scrub);
}

enum err scrub_request(struct scrub *scrub, struct scrub_status *out)
{
    if (damage_any(scrub->node->damage)) {
        return ERR_READ_ONLY;
    }
    scrub_lock(scrub);
    if (!is_running(scrub)) {
        begin_pass(scrub);
    }
    scrub->not_before_ms = 0;
    fill_status(scrub, out);
    CHECK(pthread_cond_signal(&scrub->changed) == 0);
    scrub_unlock(scrub);
    return OK;
}

/* ---- start and stop ---- */

/* Counts from the directory's creation, so restarts do not postpone it. It lies in the second half of the interval, at
 * a place that depends on the node, so nodes that were created together scrub at different times. */
static int64_t first_due_at(const struct node *node)
{
    enum { PLACES = 1024 };
    int64_t half_ms = node->config.scrub_interval_s * 1000 / 2;
    char path[PATH_MAX];
    struct stat format;
    disk_path(node->config.data, "format", path);
    int64_t created_at = stat(path, &format) == 0 ? format.st_mtim.tv_sec * 1000 : node->started_ms;
    return created_at + half_ms + half_ms * (int64_t)(node->replica % PLACES) / PLACES;
}

static void scrub_open(struct node *node)
{
    struct scrub *scrub = mem_zalloc(sizeof *scrub);
    int64_t interval_ms = node->config.scrub_interval_s * 1000;
    scrub->node = node;
    CHECK(pthread_mutex_init(&scrub->mutex, NULL) == 0);
    cond_init(&scrub->changed);
    scrub_record_load(node->config.data, &scrub->record);
    scrub->has_thread = node->durable != NULL;
    if (interval_ms == 0 || !scrub->has_thread) {
        scrub->record.current = (struct scrub_pass){0}; /* an interrupted pass is not resumed */
    }
    scrub->first_due_at = first_due_at(node);
    scrub->saved_ms = clock_boot_ms(node->clock);
    scrub->not_before_ms = scrub->saved_ms + (interval_ms < START_DELAY_MS ? interval_ms : START_DELAY_MS);
    module_set_state(node, &scrub_module, scrub);
    CHECK(!scrub->has_thread || pthread_create(&scrub->thread, NULL, run, scrub) == 0);
}

static void scrub_stop(struct node *node)
{
    struct scrub *scrub = scrub_of(node);
    scrub_lock(scrub);
    atomic_store(&scrub->is_stopping, true);
    scrub->is_unsaved = scrub->is_unsaved || is_running(scrub);
    CHECK(pthread_cond_signal(&scrub->changed) == 0);
    scrub_unlock(scrub);
    CHECK(!scrub->has_thread || pthread_join(scrub->thread, NULL) == 0);
    state_reader_free(scrub->reader);
}

static void scrub_free(void *state)
{
    struct scrub *scrub = state;
    if (atomic_load(&scrub->wants_rebuild) && members_count(scrub->node->members) > 1) {
        /* The next start must find the corruption too, and it reads through the cache. */
        char path[PATH_MAX];
        disk_path(scrub->node->config.data, "state/data.mdb", path);
        uncached_evict(path);
    }
    buf_free(&scrub->parts);
    (void)pthread_cond_destroy(&scrub->changed);
    (void)pthread_mutex_destroy(&scrub->mutex);
    free(scrub);
}

static void write_by_kind(struct buf *out, const char *name, const char *help, int64_t state, int64_t files)
{
    metrics_head(out, name, "counter", help);
    buf_printf(out, "%s{kind=\"state\"} %lld\n%s{kind=\"file\"} %lld\n", name, (long long)state, name,
               (long long)files);
}

static void scrub_metrics(struct node *node, struct buf *out)
{
    struct scrub_status status;
    const struct scrub_totals *totals = &status.record.totals;
    scrub_status(scrub_of(node), &status);
    metrics_single(out, "belfry_scrub_running", "gauge", "1 while a scrub pass is under way.",
                   status.record.current.started_at != 0);
    metrics_single(out, "belfry_scrub_last_completed_seconds", "gauge",
                   "Unix time at which the last complete scrub pass ended; 0: never.",
                   (double)totals->completed_at / 1000);
    metrics_single(out, "belfry_scrub_due_seconds", "gauge",
                   "Unix time at which the current scrub pass began, or the next one is due; 0: none is scheduled.",
                   (double)status.due_at / 1000);
    metrics_single(out, "belfry_scrub_checked_bytes_total", "counter", "Bytes that the scrub has verified.",
                   (double)status.checked_bytes);
    write_by_kind(out, "belfry_scrub_corrupt_total", "Corrupt states and files that the scrub has found.",
                  totals->state_corrupt, totals->files_corrupt);
    write_by_kind(out, "belfry_scrub_repaired_total", "Corrupt states and files that were repaired from peers.",
                  totals->state_repaired, totals->files_repaired);
}

struct module scrub_module = {.destroy = scrub_free,
                              .run = scrub_open,
                              .stop = scrub_stop,
                              .tick = scrub_tick,
                              .needs_storage = true,
                              .metrics = scrub_metrics};
