/* Counts the failures of background work, and reports those that persist. */
#include "node/exec/background/failure_streaks.h"

#include "node/core/metrics.h"

/* A streak must reach both, which a conflict with a former leader does not. */
enum { PERSISTENT_FAILURES = 5, PERSISTENT_MS = 3000 };
enum { EXPIRY_MS = 10000, STREAK_WARNING_INTERVAL_MS = 60000, NODE_WARNING_INTERVAL_MS = 1000 };

struct failure_streaks {
    _Atomic int64_t failures, persistent, quiet_until_ms;
};

/* A missing quorum, a timeout, overload, a full disk or topic: these end without a change to the work. */
static bool is_outage(enum err err)
{
    return err == ERR_STALE_REQUEST || err_status(err) == 503 || (err_retryable(err) && err_status(err) != 500);
}

/* Users choose how many background jobs there are, so the node has a rate limit too. */
static bool may_warn(struct failure_streaks *all, const struct failure_streak *streak, int64_t now_ms)
{
    int64_t until_ms = atomic_load(&all->quiet_until_ms);
    return now_ms >= streak->quiet_until_ms && now_ms >= until_ms &&
           atomic_compare_exchange_strong(&all->quiet_until_ms, &until_ms, now_ms + NODE_WARNING_INTERVAL_MS);
}

static void log_failing(struct node *node, struct background_work work, enum err err, int64_t failures)
{
    struct log_line line = log_begin(node->log, LOG_WARN, "background work keeps failing");
    log_word(&line, "kind", bytes_str(work.kind));
    log_word(&line, "work", bytes_str(work.name));
    log_int(&line, "partition", work.partition);
    log_word(&line, "error", bytes_str(err_code(err)));
    log_int(&line, "failures", failures);
    log_end(&line);
}

void failure_streak_add(struct node *node, struct failure_streak *streak, struct background_work work, enum err err)
{
    struct failure_streaks *all = module_state(node, &failure_streaks_module);
    if (is_outage(err)) {
        return;
    }
    int64_t now_ms = clock_boot_ms(node->clock);
    atomic_fetch_add(&all->failures, 1);
    streak->last_ms = now_ms;
    if (streak->failures++ == 0) {
        streak->first_ms = now_ms;
    }
    if (streak->failures < PERSISTENT_FAILURES || now_ms - streak->first_ms < PERSISTENT_MS) {
        return;
    }
    if (!streak->is_persistent) {
        streak->is_persistent = true;
        atomic_fetch_add(&all->persistent, 1);
    }
    if (log_wants(node->log, LOG_WARN) && may_warn(all, streak, now_ms)) {
        streak->quiet_until_ms = now_ms + STREAK_WARNING_INTERVAL_MS;
        log_failing(node, work, err, streak->failures);
    }
}

void failure_streak_end(struct node *node, struct failure_streak *streak)
{
    if (streak->is_persistent) {
        struct failure_streaks *all = module_state(node, &failure_streaks_module);
        atomic_fetch_sub(&all->persistent, 1);
    }
    *streak = (struct failure_streak){0};
}

void failure_streak_expire(struct node *node, struct failure_streak *streak)
{
    if (streak->failures > 0 && clock_boot_ms(node->clock) - streak->last_ms >= EXPIRY_MS) {
        failure_streak_end(node, streak);
    }
}

static void write_metrics(struct node *node, struct buf *out)
{
    const struct failure_streaks *all = module_state(node, &failure_streaks_module);
    metrics_single(out, "belfry_background_failures_total", "counter",
                   "Failed runs of alarms, relays and background jobs, except those that an outage caused.",
                   (double)atomic_load(&all->failures));
    metrics_single(out, "belfry_background_work_failing", "gauge",
                   "Alarms, relays and background jobs that keep failing on this node.",
                   (double)atomic_load(&all->persistent));
}

struct module failure_streaks_module = {.size = sizeof(struct failure_streaks), .metrics = write_metrics};
