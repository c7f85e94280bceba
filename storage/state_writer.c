#include "storage/state_writer.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "node/base/cond.h"
#include "node/base/limits.h"
#include "node/base/signal_stack.h"
#include "storage/flush_pages.h"
#include "storage/flush_policy.h"
#include "storage/read_ahead.h"
#include "storage/state_overlays.h"
#include "storage/state_space.h"
#include "storage/thread_usage.h"

enum { RETRY_MS = 100, RELEASE_BYTES = 1 << 20 };
enum { BRAKE_PRELOADS_MS = 250, BRAKE_FLUSHES_MS = 2000, FLUSH_READS = 16, FLUSH_READS_BRAKED = 4 /* in flight */ };

/* How far the log is with the entries of an overlay, in write numbers. */
struct log_progress {
    uint64_t needed;
    atomic_uint_fast64_t synced;
    atomic_bool is_awaited; /* a sync wakes the writer */
    atomic_bool is_overdue;
};

struct state_writer {
    struct state_writer_options options;
    pthread_mutex_t mutex;
    pthread_cond_t wake, pinned;
    struct list queue, jobs;
    uint64_t submitted, taken; /* batches, in all */
    bool stopping, stopped;
    bool pin_wanted, pin_flushes_all;
    struct state_pin *pin;
    enum err pin_err;
    atomic_int_fast64_t pinned_ns; /* when the checkpoint under way began; 0: there is none */
    atomic_uint_fast64_t disk_room;
    struct log_progress *logs; /* by partition */
    /* The thread's alone. */
    struct flush_policy policy;
    uint64_t quota_room;
    int64_t period_ends_ns; /* 0: no period runs */
    int64_t applied_ns;     /* when the last entry was applied */
    bool has_committed;     /* since options.shown was last called */
    bool is_backing_off;    /* a flush did not fit in this period */
    uint16_t *flushing;     /* the partitions of the flush under way */
    size_t flushing_len;
    struct flush_pages pages;           /* for that flush */
    int64_t loads_until_ns;             /* until then its pages come before further entries */
    struct applied_position *positions; /* by partition */
    bool has_applied_file;
    struct list shown; /* batches that are not done yet: ending many together wakes their workers less often */
    size_t shown_entries, shown_bytes;
    pthread_t thread;
    struct state_writer_stats stats;
};

static void drop_outcomes(struct state_writer *writer, struct apply_batch *batch)
{
    for (size_t i = 0; i < batch->len; i++) {
        if (batch->entries[i].outcome != NULL) {
            writer->options.drop(writer->options.ctx, &batch->entries[i]);
            batch->entries[i].outcome = NULL;
        }
    }
}

static void pause_ms(long ms)
{
    struct timespec ts = {0, ms * 1000000};
    (void)nanosleep(&ts, NULL);
}

static void make_pin(struct state_writer *writer)
{
    writer->pin_err = state_pin(writer->options.state, &writer->pin);
    writer->pin_wanted = false;
    atomic_store(&writer->pinned_ns, clock_boot_ns(writer->options.clock));
    CHECK(pthread_cond_broadcast(&writer->pinned) == 0);
}

/* While a full disk holds it up: durable points can still be taken. */
static bool is_stopping(struct state_writer *writer)
{
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    if (writer->pin_wanted) {
        make_pin(writer);
    }
    bool stopping = writer->stopping;
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    return stopping;
}

static enum err run_job(struct state_writer *writer, struct state_job *job, bool *out_refused)
{
    struct state *state = writer->options.state;
    *out_refused = false;
    TRY(state_begin(state));
    enum err err = job->run(job->ctx, state);
    if (err != OK) {
        state_abort(state);
        *out_refused = err != ERR_DISK_FULL;
        return err;
    }
    return state_commit(state);
}

static void add_wait(struct state_writer *writer, int ms)
{
    int waited_ms = atomic_load(&writer->stats.waited_ms);
    atomic_store(&writer->stats.waited_ms, MIN(waited_ms, INT_MAX - ms) + ms);
}

/* Waits a moment. A stop ends the writer instead, and returns false: what follows must not be applied either. */
static bool wait_for_room(struct state_writer *writer)
{
    if (is_stopping(writer)) {
        atomic_store(&writer->stats.err, ERR_SHUTTING_DOWN);
        return false;
    }
    atomic_store(&writer->stats.err, ERR_DISK_FULL);
    pause_ms(RETRY_MS);
    add_wait(writer, RETRY_MS);
    return true;
}

static void note_commit(struct state_writer *writer)
{
    atomic_store(&writer->stats.err, writer->policy.postponed > 0 ? ERR_DISK_FULL : OK);
    atomic_store(&writer->stats.waited_ms, 0);
    writer->has_committed = true;
    writer->quota_room = state_quota_room(writer->options.state);
}

static enum err complete_job(struct state_writer *writer, struct state_job *job)
{
    bool refused;
    enum err err = run_job(writer, job, &refused);
    if (err == ERR_IO) { /* a full disk shows as a short write too; nothing was committed, so once more is safe */
        pause_ms(RETRY_MS);
        err = run_job(writer, job, &refused);
    }
    while (err == ERR_DISK_FULL) {
        err = wait_for_room(writer) ? run_job(writer, job, &refused) : ERR_SHUTTING_DOWN;
    }
    atomic_store(&writer->stats.err, refused ? OK : (int)err);
    if (err == OK) {
        note_commit(writer);
    }
    return err;
}

static bool has_failed(const struct state_writer *writer, enum err *out)
{
    enum err err = (enum err)atomic_load(&writer->stats.err);
    *out = err == ERR_DISK_FULL ? OK : err;
    return *out != OK;
}

static void count(struct state_writer *writer, int64_t start_ns)
{
    struct state_writer_stats *stats = &writer->stats;
    uint64_t ns = (uint64_t)(clock_boot_ns(writer->options.clock) - start_ns);
    atomic_fetch_add_explicit(&stats->commits, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&stats->ns, ns, memory_order_relaxed);
    if (ns > atomic_load_explicit(&stats->ns_max, memory_order_relaxed)) {
        atomic_store_explicit(&stats->ns_max, ns, memory_order_relaxed);
    }
}

static void finish(struct state_writer *writer, struct list *batches, enum err err)
{
    for (struct list *link = list_pop(batches); link != NULL; link = list_pop(batches)) {
        struct apply_batch *batch = container_of(link, struct apply_batch, link);
        if (!batch->told) {
            drop_outcomes(writer, batch);
        }
        batch->err = err;
        batch->done(batch);
    }
}

static void release_shown(struct state_writer *writer)
{
    finish(writer, &writer->shown, OK);
    writer->shown_entries = writer->shown_bytes = 0;
}

static void notify(struct state_writer *writer, bool ends_period)
{
    writer->options.shown(writer->options.ctx, writer->options.state, writer->has_committed || ends_period);
    writer->has_committed = false;
}

/* ---- flushes ---- */

/* Without the file, offline commands see only what is flushed. */
static void save_positions(struct state_writer *writer)
{
    const struct state_writer_options *options = &writer->options;
    bool is_needed = false;
    for (unsigned p = 0; p < options->partitions; p++) {
        struct applied_position *position = &writer->positions[p];
        position->flushed_index = state_partition(options->state, p)->applied_index;
        position->flushed_term = state_partition(options->state, p)->applied_term;
        if (atomic_load(&writer->logs[p].synced) >= writer->logs[p].needed) {
            position->synced_index = position->index;
        }
        is_needed |= position->index > position->flushed_index;
    }
    if (is_needed && applied_file_write(options->data, state_last_txn(options->state), writer->positions,
                                        options->partitions) != OK) {
        flush_policy_want_all(&writer->policy);
    } else if (!is_needed && writer->has_applied_file) {
        applied_file_remove(options->data);
    }
    writer->has_applied_file = is_needed;
}

static void check_budget(struct state_writer *writer)
{
    uint64_t disk_room = atomic_load_explicit(&writer->disk_room, memory_order_relaxed);
    flush_policy_limit(&writer->policy, MIN(disk_room, writer->quota_room),
                       state_overlay_bytes(writer->options.state) - writer->policy.bytes);
    flush_policy_check_sums(&writer->policy);
}

/* Every flush passes this test. The flag is set before the number is read, so no wake-up is lost. */
static bool is_ready(struct state_writer *writer, unsigned partition)
{
    struct log_progress *log = &writer->logs[partition];
    if (!writer->policy.partitions[partition].is_due) {
        return false;
    }
    atomic_store(&log->is_awaited, true);
    return atomic_load(&log->synced) >= log->needed;
}

/* Chooses the oldest overlay that is ready, and others while the transaction stays small and the disk has room. False:
 * there is none. */
static bool choose_flush(struct state_writer *writer)
{
    const struct flush_policy *policy = &writer->policy;
    const struct unflushed *oldest = NULL;
    for (unsigned p = 0; policy->due > 0 && !writer->is_backing_off && p < policy->len; p++) {
        if (is_ready(writer, p) && (oldest == NULL || flush_policy_precedes(&policy->partitions[p], oldest))) {
            oldest = &policy->partitions[p];
        }
    }
    if (oldest == NULL || state_writer_has_failed(writer)) {
        return false;
    }
    size_t bytes = oldest->usage.bytes;
    writer->flushing_len = 0;
    for (unsigned p = 0; p < policy->len; p++) {
        const struct unflushed *other = &policy->partitions[p];
        if (other == oldest) {
            writer->flushing[writer->flushing_len++] = (uint16_t)p;
        } else if (policy->postponed == 0 && is_ready(writer, p) &&
                   (p == 0 || bytes + other->usage.bytes <= FLUSH_SMALL_BYTES)) {
            writer->flushing[writer->flushing_len++] = (uint16_t)p;
            bytes += other->usage.bytes;
        }
    }
    return true;
}

/* No page that is freed during a checkpoint is reused before the next one has ended, so the file grows by what is
 * written meanwhile. Concurrent reads take the disk from the checkpoint, and let writes come faster. So while it lasts,
 * first the preloads (node/modules/rehearsals/preloads.h) and then the flushes keep fewer in flight. Returns for how
 * long it has lasted. */
static int64_t update_brake(struct state_writer *writer, int64_t now_ns)
{
    const int64_t pinned_ns = atomic_load_explicit(&writer->pinned_ns, memory_order_relaxed);
    const int64_t lasted_ms = pinned_ns == 0 ? 0 : (now_ns - pinned_ns) / 1000000;
    atomic_store_explicit(&writer->stats.is_braking, lasted_ms > BRAKE_PRELOADS_MS, memory_order_relaxed);
    return lasted_ms;
}

static bool load_pages(struct state_writer *writer)
{
    const bool is_late = update_brake(writer, clock_boot_ns(writer->options.clock)) > BRAKE_FLUSHES_MS;
    const size_t in_flight = is_late ? FLUSH_READS_BRAKED : FLUSH_READS;
    thread_progress_step(&writer->stats.progress);
    const bool is_loaded =
        flush_pages_step(&writer->pages, writer->options.state, writer->flushing, writer->flushing_len, in_flight);
    atomic_store_explicit(&writer->stats.loaded_pages, writer->pages.total, memory_order_relaxed);
    return is_loaded;
}

/* The positions are saved first if other overlays stay: a replay then brings all partitions to the same moment. */
static void flush_chosen(struct state_writer *writer)
{
    int64_t start = clock_boot_ns(writer->options.clock);
    thread_progress_step(&writer->stats.progress);
    if (writer->flushing_len < writer->policy.dirty) {
        save_positions(writer);
    }
    enum err err = state_flush(writer->options.state, writer->flushing, writer->flushing_len);
    if (err == ERR_IO) { /* as for a job */
        pause_ms(RETRY_MS);
        err = state_flush(writer->options.state, writer->flushing, writer->flushing_len);
    }
    if (err == ERR_DISK_FULL) {
        writer->is_backing_off = true;
        for (size_t i = 0; i < writer->flushing_len; i++) {
            flush_policy_postpone(&writer->policy, writer->flushing[i]);
        }
    }
    if (err == OK) {
        for (size_t i = 0; i < writer->flushing_len; i++) {
            flush_policy_flushed(&writer->policy, writer->flushing[i]);
            writer->logs[writer->flushing[i]].needed = 0;
            atomic_store(&writer->logs[writer->flushing[i]].is_awaited, false);
            atomic_store(&writer->logs[writer->flushing[i]].is_overdue, false);
        }
        note_commit(writer);
        check_budget(writer);
    } else {
        atomic_store(&writer->stats.err, (int)err);
    }
    save_positions(writer);
    if (err == OK) {
        count(writer, start);
    }
}

/* For a flush that entries must wait for. */
static void flush_now(struct state_writer *writer)
{
    while (!load_pages(writer)) {
    }
    flush_pages_reset(&writer->pages);
    flush_chosen(writer);
}

/* One step between two batches does not keep up with entries that never pause, and only memory would bound their
 * replay. So while flushes are behind, their pages get as much time as the last batches have taken. */
static bool load_pages_in_turn(struct state_writer *writer)
{
    while (!load_pages(writer)) {
        if (clock_boot_ns(writer->options.clock) >= writer->loads_until_ns) {
            return false;
        }
    }
    return true;
}

/* Takes a step towards the next flush. Returns whether there was one. The system partition never waits for pages. */
static bool flush_if_loaded(struct state_writer *writer)
{
    if (!choose_flush(writer)) {
        return false;
    }
    const bool has_system = writer->flushing[0] == 0, has_others = !has_system || writer->flushing_len > 1;
    if (has_others && load_pages_in_turn(writer)) {
        flush_pages_reset(&writer->pages);
    } else if (has_system) {
        writer->flushing_len = 1;
    } else {
        return false;
    }
    flush_chosen(writer);
    return true;
}

static void end_flushes(struct state_writer *writer)
{
    if (writer->has_committed && !state_writer_has_failed(writer)) {
        notify(writer, false);
    }
    release_shown(writer);
}

/* Waits a moment for a sync. The thread counts as idle, because the stall is the log's. Returns what holds the log up.
 */
static enum err wait_for_log(struct state_writer *writer)
{
    enum err err = (enum err)atomic_load(writer->options.log_err);
    struct timespec until = cond_deadline(RETRY_MS * 1000000LL);
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    if (writer->pin_wanted && (!writer->pin_flushes_all || err != OK)) {
        make_pin(writer);
    }
    if (choose_flush(writer)) {
        err = OK;
    } else if (writer->stopping) {
        err = ERR_SHUTTING_DOWN;
    } else {
        thread_progress_idle(&writer->stats.progress);
        (void)pthread_cond_timedwait(&writer->wake, &writer->mutex, &until);
    }
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    return err;
}

/* A flush that cannot be postponed, or a part of the wait for it. If the log will never sync, the writer fails too.
 * Returns false if the disk is full. */
static bool force_flush(struct state_writer *writer)
{
    if (writer->is_backing_off) {
        for (int ms = 0; ms < LIMIT_APPLY_MS && wait_for_room(writer); ms += RETRY_MS) {
        }
        writer->is_backing_off = false;
    }
    if (choose_flush(writer)) {
        flush_now(writer);
        return !writer->is_backing_off;
    }
    enum err err = wait_for_log(writer);
    if (err != OK && err != ERR_DISK_FULL) {
        atomic_store(&writer->stats.err, (int)err);
    }
    return err != ERR_DISK_FULL;
}

/* Leaves overlays only if the writer has failed, or the disk is full. */
static void flush_all(struct state_writer *writer)
{
    flush_policy_want_all(&writer->policy);
    while (writer->policy.dirty > 0 && !writer->is_backing_off && !state_writer_has_failed(writer) &&
           force_flush(writer)) {
    }
    end_flushes(writer);
}

static void end_period(struct state_writer *writer, int64_t now_ns)
{
    for (unsigned p = 0; p < writer->policy.len && writer->policy.due > 0; p++) {
        atomic_store(&writer->logs[p].is_overdue, writer->policy.partitions[p].is_due);
    }
    if (writer->policy.postponed > 0 && atomic_load(writer->options.log_err) == ERR_DISK_FULL) {
        add_wait(writer, LIMIT_APPLY_MS);
    } else {
        atomic_store(&writer->stats.waited_ms, 0);
    }
    writer->is_backing_off = false;
    check_budget(writer);
    flush_policy_end_period(&writer->policy, now_ns);
    if (!flush_if_loaded(writer)) {
        save_positions(writer);
    }
    writer->period_ends_ns = 0;
    if (!state_writer_has_failed(writer)) {
        notify(writer, true);
        writer->period_ends_ns = writer->policy.dirty > 0 ? now_ns + LIMIT_APPLY_MS * 1000000LL : 0;
    }
    release_shown(writer);
}

/* ---- entries and jobs ---- */

static enum err apply_one(struct state_writer *writer, uint16_t group, struct apply_entry *entry, int64_t now_ns)
{
    struct state *state = writer->options.state;
    thread_progress_step(&writer->stats.progress);
    TRY(state_begin_overlays(state));
    struct state_partition *metadata = state_partition_edit(state, group);
    CHECK(entry->index == metadata->applied_index + 1);
    TRY(writer->options.apply(writer->options.ctx, state, group, entry));
    metadata->applied_index = entry->index;
    metadata->applied_term = entry->term;
    if (entry->index > writer->positions[group].index) {
        writer->positions[group].index = entry->index;
        writer->positions[group].term = entry->term;
    }
    flush_policy_add_entry(&writer->policy, group, state_overlay_usage(state, group), entry->payload.len, now_ns);
    writer->shown_bytes += entry->payload.len;
    return OK;
}

/* A batch has no bound: after a start it is all that the log has. So it may need flushes between its entries. */
static enum err end_overrun(struct state_writer *writer, uint16_t group)
{
    enum err err = OK;
    state_show(writer->options.state);
    while (!has_failed(writer, &err) && flush_policy_is_overrun(&writer->policy, group)) {
        flush_policy_check_sums(&writer->policy);
        if (writer->policy.due == 0) { /* the budget has shrunk; the next entry makes the overlay due */
            break;
        }
        (void)force_flush(writer);
    }
    return err;
}

/* *now_ns: the time before, and then after. */
static enum err apply_batch(struct state_writer *writer, struct apply_batch *batch, int64_t *now_ns)
{
    for (size_t i = 0; i < batch->len; i++) {
        if (flush_policy_is_overrun(&writer->policy, batch->group)) {
            TRY(end_overrun(writer, batch->group));
            *now_ns = clock_boot_ns(writer->options.clock);
        }
        writer->logs[batch->group].needed = MAX(writer->logs[batch->group].needed, batch->write_number);
        enum err err = apply_one(writer, batch->group, &batch->entries[i], *now_ns);
        if (err != OK) { /* the overlay has a part of the entry, so nothing is shown or flushed any more */
            err = err == ERR_DISK_FULL ? ERR_IO : err;
            atomic_store(&writer->stats.failed_in, batch->group);
            atomic_store(&writer->stats.err, (int)err);
            return err;
        }
    }
    int64_t start_ns = *now_ns;
    *now_ns = clock_boot_ns(writer->options.clock);
    flush_policy_add_time(&writer->policy, batch->group, *now_ns - start_ns);
    writer->shown_entries += batch->len;
    atomic_fetch_add_explicit(&writer->stats.entries, batch->len, memory_order_relaxed);
    return OK;
}

/* Then readers see them, and their outcomes are told. */
static void apply(struct state_writer *writer, struct list *batches)
{
    enum err err;
    (void)has_failed(writer, &err);
    const int64_t start_ns = clock_boot_ns(writer->options.clock);
    const bool may_wait = !read_ahead_is_resident(writer->options.state);
    const struct thread_usage before = may_wait ? thread_usage_now() : (struct thread_usage){0};
    int64_t now_ns = start_ns;
    if (writer->period_ends_ns == 0) {
        writer->period_ends_ns = now_ns + LIMIT_APPLY_MS * 1000000LL;
    }
    for (struct list *link = batches->next; link != batches && err == OK; link = link->next) {
        err = apply_batch(writer, container_of(link, struct apply_batch, link), &now_ns);
    }
    if (err != OK) {
        release_shown(writer);
        finish(writer, batches, err);
        return;
    }
    if (may_wait) {
        flush_policy_add_wait(&writer->policy, thread_usage_slept_ns(before, thread_usage_now(), now_ns - start_ns));
    }
    writer->applied_ns = now_ns;
    writer->loads_until_ns = flush_policy_is_behind(&writer->policy) ? now_ns + (now_ns - start_ns) : 0;
    state_show(writer->options.state);
    list_each(link, batches)
    {
        struct apply_batch *batch = container_of(link, struct apply_batch, link);
        if (batch->outcomes != NULL) {
            batch->told = true;
            batch->outcomes(batch);
        }
    }
    notify(writer, false);
    list_splice(&writer->shown, batches);
    if (writer->shown_entries >= LIMIT_APPLY_BATCH || writer->shown_bytes >= RELEASE_BYTES) {
        release_shown(writer);
    }
    check_budget(writer);
}

static void do_job(struct state_writer *writer, struct state_job *job)
{
    flush_all(writer);
    while (job->run != NULL && writer->policy.dirty > 0 && !state_writer_has_failed(writer)) {
        (void)force_flush(writer);
    }
    int64_t start = clock_boot_ns(writer->options.clock);
    if (!has_failed(writer, &job->err) && writer->policy.dirty > 0) {
        job->err = ERR_DISK_FULL;
    }
    if (job->err == OK && job->run != NULL) {
        job->err = complete_job(writer, job);
        end_flushes(writer);
        count(writer, start);
    }
    job->done(job);
}

static const struct state_job *next_job(const struct state_writer *writer)
{
    return list_empty(&writer->jobs) ? NULL : container_of(writer->jobs.next, struct state_job, link);
}

static bool is_idle(const struct state_writer *writer)
{
    return list_empty(&writer->queue) && list_empty(&writer->jobs);
}

/* With the mutex held: batches, up to a bound that keeps their outcomes prompt, and to the next job's turn. */
static void take_batches(struct state_writer *writer, struct list *out)
{
    size_t entries = 0;
    const struct state_job *next = next_job(writer);
    while (!list_empty(&writer->queue) && entries < LIMIT_APPLY_BATCH && (next == NULL || writer->taken < next->turn)) {
        struct list *link = list_pop(&writer->queue);
        entries += container_of(link, struct apply_batch, link)->len;
        list_add_tail(out, link);
        writer->taken++;
    }
}

/* From then on, a pause makes an overlay due; INT64_MAX: never. During a late checkpoint, entries pause because the
 * disk is saturated. */
static int64_t pause_begins_ns(const struct state_writer *writer)
{
    if (!flush_policy_can_use_pause(&writer->policy) || atomic_load(&writer->stats.is_braking)) {
        return INT64_MAX;
    }
    return writer->applied_ns + FLUSH_PAUSE_MS * 1000000LL;
}

/* With the mutex held, which is let go meanwhile: the job whose turn it is, or more batches. Then at most one flush, so
 * that entries never wait for several. */
static void work(struct state_writer *writer)
{
    struct list batches;
    struct state_job *job = NULL;
    list_init(&batches);
    if (next_job(writer) != NULL && next_job(writer)->turn == writer->taken) {
        job = container_of(list_pop(&writer->jobs), struct state_job, link);
    } else {
        take_batches(writer, &batches);
    }
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    if (job != NULL) {
        do_job(writer, job);
    } else if (!list_empty(&batches)) {
        apply(writer, &batches);
    }
    int64_t now_ns = clock_boot_ns(writer->options.clock);
    (void)update_brake(writer, now_ns);
    if (now_ns >= pause_begins_ns(writer)) {
        flush_policy_use_pause(&writer->policy);
    }
    if (writer->period_ends_ns != 0 && now_ns >= writer->period_ends_ns) {
        end_period(writer, now_ns);
    } else if (flush_if_loaded(writer)) {
        end_flushes(writer);
    }
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
}

/* With the mutex held, which is let go meanwhile. */
static void flush_and_pin(struct state_writer *writer)
{
    bool flushes_all = writer->pin_flushes_all;
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    flush_policy_before_checkpoint(&writer->policy);
    if (flushes_all) {
        writer->is_backing_off = false;
        flush_all(writer);
    } else if (flush_if_loaded(writer)) {
        end_flushes(writer);
    }
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    if (writer->pin_wanted && writer->pin_flushes_all == flushes_all) { /* on a full disk it was made meanwhile */
        make_pin(writer);
    }
}

/* With the mutex held: until there is work, a pause can be used, or the period ends. */
static void wait_for_work(struct state_writer *writer)
{
    if (writer->stopping || writer->pin_wanted || !is_idle(writer) || choose_flush(writer)) {
        return;
    }
    thread_progress_idle(&writer->stats.progress);
    if (writer->period_ends_ns == 0) {
        CHECK(pthread_cond_wait(&writer->wake, &writer->mutex) == 0);
        return;
    }
    int64_t ns = MIN(writer->period_ends_ns, pause_begins_ns(writer)) - clock_boot_ns(writer->options.clock);
    struct timespec until = cond_deadline(MAX(ns, 0));
    (void)pthread_cond_timedwait(&writer->wake, &writer->mutex, &until);
}

static void *writer_main(void *arg)
{
    (void)pthread_setname_np(pthread_self(), "state");
    void *signal_stack = signal_stack_new();
    struct state_writer *writer = arg;
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    while (!writer->stopping || !is_idle(writer)) {
        wait_for_work(writer);
        thread_progress_step(&writer->stats.progress);
        if (writer->pin_wanted) {
            flush_and_pin(writer);
        } else {
            work(writer);
        }
    }
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    writer->is_backing_off = false;
    flush_all(writer);
    save_positions(writer);
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    writer->stopped = true;
    CHECK(pthread_cond_broadcast(&writer->pinned) == 0);
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    signal_stack_free(signal_stack);
    return NULL;
}

struct state_writer *state_writer_new(const struct state_writer_options *options)
{
    struct state_writer *writer = mem_zalloc(sizeof *writer);
    writer->options = *options;
    list_init(&writer->queue);
    list_init(&writer->jobs);
    list_init(&writer->shown);
    flush_policy_init(&writer->policy, options->partitions, options->budget_bytes);
    writer->policy.age_ms = MIN(writer->policy.age_ms, FLUSH_AGE_CHECKPOINTS * options->checkpoint_ms);
    writer->policy.hand = (uint32_t)(options->node_id * UINT64_C(0x9E3779B97F4A7C15) >> 32); /* Fibonacci hashing */
    writer->quota_room = state_quota_room(options->state);
    writer->logs = mem_zalloc(options->partitions * sizeof *writer->logs);
    writer->flushing = mem_alloc(options->partitions * sizeof *writer->flushing);
    size_t size = options->partitions * sizeof *writer->positions;
    writer->positions = options->recovered == NULL ? mem_zalloc(size) : mem_copy(options->recovered, size);
    writer->has_applied_file = disk_exists(options->data, APPLIED_FILE);
    CHECK(pthread_mutex_init(&writer->mutex, NULL) == 0);
    cond_init(&writer->wake);
    CHECK(pthread_cond_init(&writer->pinned, NULL) == 0);
    CHECK(pthread_create(&writer->thread, NULL, writer_main, writer) == 0);
    return writer;
}

void state_writer_free(struct state_writer *writer)
{
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    writer->stopping = true;
    CHECK(pthread_cond_signal(&writer->wake) == 0);
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    CHECK(pthread_join(writer->thread, NULL) == 0);
    (void)pthread_cond_destroy(&writer->wake);
    (void)pthread_cond_destroy(&writer->pinned);
    (void)pthread_mutex_destroy(&writer->mutex);
    flush_policy_close(&writer->policy);
    flush_pages_reset(&writer->pages);
    free(writer->logs);
    free(writer->flushing);
    free(writer->positions);
    free(writer);
}

void state_writer_submit(struct state_writer *writer, struct list *batches)
{
    uint64_t count = 0;
    list_each(link, batches)
    {
        count++;
    }
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    bool idle = list_empty(&writer->queue);
    list_splice(&writer->queue, batches);
    writer->submitted += count;
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    if (idle) {
        CHECK(pthread_cond_signal(&writer->wake) == 0);
    }
}

void state_writer_run(struct state_writer *writer, struct state_job *job)
{
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    job->turn = writer->submitted;
    list_add_tail(&writer->jobs, &job->link);
    CHECK(pthread_cond_signal(&writer->wake) == 0);
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
}

void state_writer_synced(struct state_writer *writer, unsigned partition, uint64_t write_number)
{
    atomic_store(&writer->logs[partition].synced, write_number);
    if (atomic_load(&writer->logs[partition].is_awaited)) {
        CHECK(pthread_mutex_lock(&writer->mutex) == 0);
        CHECK(pthread_cond_signal(&writer->wake) == 0);
        CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    }
}

bool state_writer_takes_unsynced(const struct state_writer *writer, unsigned partition)
{
    return !atomic_load_explicit(&writer->logs[partition].is_overdue, memory_order_relaxed);
}

void state_writer_set_room(struct state_writer *writer, uint64_t bytes)
{
    atomic_store_explicit(&writer->disk_room, bytes, memory_order_relaxed);
}

enum err state_writer_pin(struct state_writer *writer, bool flushes_all, struct state_pin **out)
{
    CHECK(pthread_mutex_lock(&writer->mutex) == 0);
    writer->pin_wanted = true;
    writer->pin_flushes_all = flushes_all;
    CHECK(pthread_cond_signal(&writer->wake) == 0);
    while (writer->pin_wanted && !writer->stopped) {
        CHECK(pthread_cond_wait(&writer->pinned, &writer->mutex) == 0);
    }
    enum err err = writer->pin_wanted ? ERR_SHUTTING_DOWN : writer->pin_err;
    writer->pin_wanted = false;
    *out = err == OK ? writer->pin : NULL;
    writer->pin = NULL;
    CHECK(pthread_mutex_unlock(&writer->mutex) == 0);
    return err;
}

void state_writer_checkpointed(struct state_writer *writer)
{
    atomic_store(&writer->pinned_ns, 0);
    atomic_store(&writer->stats.is_braking, false);
}

bool state_writer_has_failed(const struct state_writer *writer)
{
    enum err err;
    return has_failed(writer, &err);
}

const struct state_writer_stats *state_writer_stats(const struct state_writer *writer)
{
    return &writer->stats;
}
