/* Raises the data directory's format once no node can return to a release that does not know it, and turns on what the
 * new format allows (node/core/format.h). */
#include <stdatomic.h>

#include "actors/window.h"
#include "node/core/format.h"
#include "node/core/module.h"
#include "node/core/upgrade.h"
#include "node/loop/job_pool.h"
#include "node/peers/runs.h"

enum { RETRY_MS = 5000 };

extern struct module format_upgrade_module;

struct format_upgrade {
    struct node *node;
    struct job job;
    int64_t due_ms;
    atomic_bool is_running, is_done;
};

static struct format_upgrade *format_upgrade_of(const struct node *node)
{
    return module_state(node, &format_upgrade_module);
}

/* The number is synced before anything of the new format is written. */
static enum err raise_format(struct node *node)
{
    TRY(format_write(node->config.data));
    TRY(runs_record_timeout(node));
    segments_start_recycling(node->segments);
    log_text(node->log, LOG_INFO, "data format upgraded", "format %d, which earlier releases cannot open", FORMAT);
    return OK;
}

static void run_job(struct job *job)
{
    struct format_upgrade *upgrade = container_of(job, struct format_upgrade, job);
    enum err err = raise_format(upgrade->node);
    if (err != OK) {
        log_text(upgrade->node->log, LOG_WARN, "cannot upgrade the data format", "%s; retrying", err_code(err));
    }
    atomic_store(&upgrade->is_done, err == OK);
    atomic_store(&upgrade->is_running, false);
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct format_upgrade *upgrade = format_upgrade_of(node);
    if (atomic_load(&upgrade->is_running) || atomic_load(&upgrade->is_done) ||
        upgrade_check(node, WINDOW_VERSION) != OK || worker->worker.now_ms < upgrade->due_ms) {
        return;
    }
    upgrade->due_ms = worker->worker.now_ms + RETRY_MS;
    atomic_store(&upgrade->is_running, true);
    CHECK(job_submit(node->io_thread, &upgrade->job));
}

static void run(struct node *node)
{
    struct format_upgrade *upgrade = format_upgrade_of(node);
    upgrade->node = node;
    upgrade->job.work = run_job;
    if (node->segments != NULL && format_is_current(node->config.data)) {
        atomic_store(&upgrade->is_done, true);
        segments_start_recycling(node->segments);
    }
}

struct module format_upgrade_module = {
    .size = sizeof(struct format_upgrade), .run = run, .tick = tick, .needs_storage = true};
