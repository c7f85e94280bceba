/* Decides whether a start defers the check of its state, and runs the thread that makes up for it. */
#include "node/data/deferred_check.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/admission/memory.h"
#include "node/base/cond.h"
#include "node/base/last_words.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/data/compact.h"
#include "node/data/snapshot_expiry.h"
#include "storage/disk.h"
#include "storage/kill_hint.h"
#include "storage/state_check.h"
#include "storage/state_space.h"
#include "storage/verified_file.h"

enum {
    MEMORY_SHARE = 12, /* of the budget, most of which belongs to requests */
    GROWTH_SHARE = 4,  /* of the file's size at the start */
    GROWTH_BYTES_MIN = 8 << 20,
    CHECKED_FIRST_BYTES_MAX = 128 << 20, /* about a second on a cloud volume */
    BURST_NS = 5000000,
    REST_NS_MAX = 1000000000, /* the process may have been stalled */
    READY_WAIT_MS = 5000,     /* a node without a quorum never gets ready */
    READY_POLL_MS = 50,
    RETRY_S = 600
};

struct deferred_check {
    struct node *node;
    struct kill_hint *kill_hint; /* NULL in a node that has started read-only */
    pthread_t thread;
    bool has_thread;
    atomic_uint_fast64_t checked_bytes, total_bytes;

    pthread_mutex_t mutex; /* for `stop_signal` */
    pthread_cond_t stop_signal;
    atomic_bool is_stopping;

    char finding[SCRUB_FAULT_BYTES]; /* the first one; constant once has_new_finding was set */
    int finding_partition;
    atomic_bool has_new_finding;

    /* The thread's own. */
    struct state_pin *pin;
    uint64_t start_file_bytes, start_used_bytes; /* at the node's start */
    uint64_t pinned_file_bytes;
    int64_t burst_ns; /* when the work since the last rest began */
};

extern struct module deferred_check_module;

static struct deferred_check *check_of(const struct node *node)
{
    return module_state(node, &deferred_check_module);
}

/* ---- the hint ---- */

/* After a reboot, a state that fits in memory is not in memory. */
static uint64_t checked_first_bytes(void)
{
    return MIN(memory_budget(), (uint64_t)CHECKED_FIRST_BYTES_MAX);
}

static bool is_enabled(const struct node *node)
{
    return verified_file_is_needed(node->config.data, checked_first_bytes());
}

/* A compaction reads every page through LMDB, and then deletes the original, so it needs a verified file. */
struct state_size *deferred_check_take_hint(const struct node *node)
{
    struct state_size *sizes = verified_file_take(node->config.data, node->partitions_len);
    if (is_enabled(node) && !compact_is_requested(node)) {
        return sizes;
    }
    free(sizes);
    return NULL;
}

void deferred_check_follow_commits(struct node *node)
{
    check_of(node)->kill_hint = kill_hint_new(node->config.data, node->state, checked_first_bytes());
    log_on_fatal(kill_hint_revoke);
}

/* A full check has ended. If it has found anything, the hint is revoked by now. */
static void finish(struct deferred_check *check)
{
    if (check->kill_hint != NULL) {
        kill_hint_allow(check->kill_hint);
    }
    damage_set_unchecked(check->node->damage, false);
}

void deferred_check_leave_hint(const struct node *node)
{
    static const char message[] = "the next start checks the whole state first";
    if (!is_enabled(node) || damage_any(node->damage)) {
        return;
    }
    if (damage_is_unchecked(node->damage)) {
        log_text(node->log, LOG_WARN, message, "%s", "the deferred check had not finished");
        return;
    }
    enum err err = verified_file_write(node->config.data, node->state, node->partitions_len);
    if (err != OK) {
        log_text(node->log, LOG_WARN, message, "cannot write state/verified: %s", err_code(err));
    }
}

/* ---- pacing ---- */

/* Returns early when the node stops. */
static void rest(struct deferred_check *check, int64_t ns)
{
    struct timespec deadline = cond_deadline(ns);
    int result = 0;
    CHECK(pthread_mutex_lock(&check->mutex) == 0);
    while (!atomic_load(&check->is_stopping) && result == 0) {
        result = pthread_cond_timedwait(&check->stop_signal, &check->mutex, &deadline);
    }
    CHECK(pthread_mutex_unlock(&check->mutex) == 0);
}

/* The replay of the log gets the disk first. */
static void wait_until_ready(struct deferred_check *check)
{
    const struct node *node = check->node;
    for (int ms = 0; ms < READY_WAIT_MS && !atomic_load(&node->ready) && !damage_any(node->damage);
         ms += READY_POLL_MS) {
        rest(check, READY_POLL_MS * 1000000LL);
    }
}

/* The file's growth since the node's start that new rows do not explain. It is 0 while this attempt has not grown the
 * file: a later attempt may use the pages that an earlier one has released, but gets no new allowance. */
static uint64_t growth_bytes(const struct deferred_check *check)
{
    uint64_t file = state_file_bytes(check->node->state), used = state_used_bytes(check->node->state);
    uint64_t explained = check->start_file_bytes + (used - MIN(used, check->start_used_bytes));
    return file > check->pinned_file_bytes ? file - MIN(file, explained) : 0;
}

/* The thread rests as long as it has worked, which leaves half of the disk's time to requests. But its snapshot keeps
 * pages from reuse. So it stops resting at half of the allowed growth, and gives the snapshot up at all of it. */
static bool may_read(void *ctx)
{
    struct deferred_check *check = ctx;
    struct node *node = check->node;
    uint64_t growth = growth_bytes(check);
    uint64_t allowed = MAX(check->start_file_bytes / GROWTH_SHARE, (uint64_t)GROWTH_BYTES_MIN);
    int64_t worked_ns = clock_boot_ns(node->clock) - check->burst_ns;
    if (worked_ns >= BURST_NS && growth < allowed / 2) {
        rest(check, MIN(worked_ns, (int64_t)REST_NS_MAX));
        check->burst_ns = clock_boot_ns(node->clock);
    }
    return !atomic_load(&check->is_stopping) && growth < allowed &&
           !snapshot_is_expired(node, state_pin_txn(check->pin));
}

/* ---- the thread ---- */

static void on_fault(void *ctx, int partition, const char *text)
{
    struct deferred_check *check = ctx;
    damage_add(check->node->damage, DAMAGE_STATE, partition, text);
    if (check->finding[0] == 0) {
        (void)snprintf(check->finding, sizeof check->finding, "%s", text);
        check->finding_partition = partition;
        atomic_store(&check->has_new_finding, true);
    }
}

bool deferred_check_take_finding(struct node *node, char out_text[SCRUB_FAULT_BYTES], int *out_partition)
{
    struct deferred_check *check = check_of(node);
    if (!atomic_exchange(&check->has_new_finding, false)) {
        return false;
    }
    memcpy(out_text, check->finding, sizeof check->finding);
    *out_partition = check->finding_partition;
    return true;
}

static enum err attempt(struct deferred_check *check)
{
    struct node *node = check->node;
    char dir[PATH_MAX];
    if (check->pin == NULL) {
        TRY(state_scrub_pin(node->state, &check->pin));
    }
    disk_path(node->config.data, "state", dir);
    struct state_check full = {.dir = dir,
                               .partitions = node->partitions_len,
                               .meta = state_pin_meta(check->pin),
                               .fault = on_fault,
                               .may_read = may_read,
                               .ctx = check,
                               .bytes_read = &check->checked_bytes,
                               .memory_bytes = memory_budget() / MEMORY_SHARE,
                               .books = mem_alloc(node->partitions_len * sizeof *full.books)};
    atomic_store(&check->total_bytes, state_used_bytes(node->state));
    check->pinned_file_bytes = state_file_bytes(node->state);
    check->burst_ns = clock_boot_ns(node->clock);
    enum err err = state_check_run(&full);
    free(full.books);
    state_pin_free(check->pin);
    check->pin = NULL;
    return err;
}

static void *run_thread(void *arg)
{
    struct deferred_check *check = arg;
    struct node *node = check->node;
    (void)pthread_setname_np(pthread_self(), "deferred-check");
    wait_until_ready(check);
    do {
        enum err err = attempt(check);
        if (err == OK) {
            bool is_intact = check->finding[0] == 0;
            finish(check);
            log_text(node->log, is_intact ? LOG_INFO : LOG_ERROR, "deferred check finished", "%s",
                     is_intact ? "the state is intact" : check->finding);
            break;
        }
        if (!atomic_load(&check->is_stopping)) {
            log_text(node->log, LOG_WARN, "deferred check postponed", "%s; it starts again in %d s",
                     err == ERR_SHUTTING_DOWN ? "its snapshot made the state file grow too much" : err_code(err),
                     RETRY_S);
        }
        atomic_store(&check->checked_bytes, 0);
        rest(check, RETRY_S * 1000000000LL);
    } while (!atomic_load(&check->is_stopping));
    return NULL;
}

/* ---- the module ---- */

static void run(struct node *node)
{
    struct deferred_check *check = check_of(node);
    check->node = node;
    if (!damage_is_unchecked(node->damage)) {
        finish(check);
        return;
    }
    check->start_file_bytes = state_file_bytes(node->state);
    check->start_used_bytes = state_used_bytes(node->state);
    atomic_store(&check->total_bytes, check->start_used_bytes);
    if (state_scrub_pin(node->state, &check->pin) != OK) {
        check->pin = NULL; /* the thread tries again */
    }
    log_text(node->log, LOG_INFO, "deferred check started", "%llu MiB of state are verified while the node serves",
             (unsigned long long)check->start_used_bytes >> 20);
    CHECK(pthread_mutex_init(&check->mutex, NULL) == 0);
    cond_init(&check->stop_signal);
    check->has_thread = true;
    CHECK(pthread_create(&check->thread, NULL, run_thread, check) == 0);
}

static void stop(struct node *node)
{
    struct deferred_check *check = check_of(node);
    if (!check->has_thread) {
        return;
    }
    CHECK(pthread_mutex_lock(&check->mutex) == 0);
    atomic_store(&check->is_stopping, true);
    CHECK(pthread_cond_signal(&check->stop_signal) == 0);
    CHECK(pthread_mutex_unlock(&check->mutex) == 0);
    CHECK(pthread_join(check->thread, NULL) == 0);
    (void)pthread_cond_destroy(&check->stop_signal);
    (void)pthread_mutex_destroy(&check->mutex);
}

static void metrics(struct node *node, struct buf *out)
{
    struct deferred_check *check = check_of(node);
    bool is_pending = damage_is_unchecked(node->damage);
    uint64_t total = atomic_load(&check->total_bytes), checked = atomic_load(&check->checked_bytes);
    metrics_single(out, "belfry_state_check_pending", "gauge",
                   "1 until the check that this start has deferred is finished.", is_pending);
    metrics_single(out, "belfry_state_check_remaining_bytes", "gauge",
                   "Bytes of the state that the deferred check has yet to verify.",
                   is_pending ? (double)(total - MIN(total, checked)) : 0);
}

struct module deferred_check_module = {
    .size = sizeof(struct deferred_check), .run = run, .stop = stop, .metrics = metrics};
