/* Runs the re-encryption of stored secrets in the partitions that this node leads (actors/rotation/rotation.md). */
#include "node/exec/background/reseal_passes.h"

#include <stdlib.h>

#include "actors/rotation/rotation.h"
#include "cluster/layout.h"
#include "node/core/damage.h"
#include "node/core/disabled_operations.h"
#include "node/core/metrics.h"
#include "node/core/sealed.h"
#include "node/core/upgrade.h"
#include "node/exec/background/failure_streaks.h"
#include "node/exec/call.h"
#include "node/membership/secret_reports.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/time/clocks.h"

enum { BATCH_PAUSE_MS = 5, RETRY_MS = 1000, PASS_EVERY_MS = 60000 };

struct reseal_pass {
    struct partition *partition;
    struct rotation_progress progress;
    struct call call;
    struct arena arena;
    struct timer timer; /* set between two batches */
    struct failure_streak streak;
    int64_t unreadable; /* when it last finished */
    bool has_finished;  /* once */
};

struct reseal_passes {
    struct reseal_pass *by_partition[LAYOUT_PARTITIONS_MAX + 1];
};

static bool has_several_secrets(const struct node *node)
{
    uint8_t ids[SEALS_MAX * SEAL_ID_BYTES];
    return seals_ids(sealed_seals(node), ids) > SEAL_ID_BYTES;
}

static void close_batch(struct reseal_pass *pass)
{
    reply_close(&pass->call.reply);
    arena_close(&pass->arena);
    pass->call.reply = (struct reply){0};
    pass->arena = (struct arena){0};
}

/* The module's state is the sum of its passes' counts. */
static void set_unreadable(struct reseal_pass *pass, int64_t count)
{
    _Atomic int64_t *sum = module_state(pass->partition->node, &reseal_passes_module);
    atomic_fetch_add(sum, count - pass->unreadable);
    pass->unreadable = count;
}

/* A pass is repeated if a command with an old value may have been in flight, or to see unreadable values go. */
static void finish_pass(struct reseal_pass *pass)
{
    pass->has_finished = true;
    set_unreadable(pass, pass->progress.unreadable);
    if (has_several_secrets(pass->partition->node) || pass->unreadable > 0) {
        pass->progress = (struct rotation_progress){.cursor.partition = pass->partition->number};
        worker_timer(&pass->partition->home->worker, &pass->timer, PASS_EVERY_MS);
    }
}

static void batch_done(struct call *call)
{
    struct reseal_pass *pass = container_of(call, struct reseal_pass, call);
    struct node *node = call->worker->node;
    unsigned number = pass->partition->number;
    int64_t pause_ms = RETRY_MS;
    if (call->err == OK) {
        const struct rotation_batch *batch = call->state;
        pass->progress = batch->next;
        pause_ms = BATCH_PAUSE_MS;
        failure_streak_end(node, &pass->streak);
    } else {
        failure_streak_add(node, &pass->streak, (struct background_work){call->kind->name, call->op->name, number},
                           call->err);
    }
    close_batch(pass);
    if (pass->progress.cursor.is_done) {
        finish_pass(pass);
    } else {
        worker_timer(&call->worker->worker, &pass->timer, pause_ms);
    }
}

static void run_batch(struct timer *timer)
{
    struct reseal_pass *pass = container_of(timer, struct reseal_pass, timer);
    pass->call = (struct call){.worker = pass->partition->home,
                               .kind = &rotation_kind,
                               .op = kind_op(&rotation_kind, ROTATION_RESEAL),
                               .caller = {.role = ROLE_ADMIN},
                               .arena = &pass->arena,
                               .in = &pass->progress,
                               .remote = BYTES_LIT("node"),
                               .done = batch_done};
    call_start(&pass->call);
}

static struct reseal_pass *pass_new(struct partition *partition)
{
    struct reseal_pass *pass = mem_zalloc(sizeof *pass);
    pass->partition = partition;
    pass->progress.cursor.partition = partition->number;
    pass->timer.fire = run_batch;
    worker_timer(&partition->home->worker, &pass->timer, 0);
    return pass;
}

static void pass_free(struct reseal_pass *pass)
{
    timers_clear(&pass->partition->home->worker.timers, &pass->timer);
    call_abandon(&pass->call);
    close_batch(pass);
    failure_streak_end(pass->partition->node, &pass->streak);
    set_unreadable(pass, 0);
    free(pass);
}

static bool leads(const struct partition *partition)
{
    return atomic_load(&partition->leader) && halt_index(partition) == 0;
}

static bool may_reseal(struct node_worker *worker)
{
    struct node *node = worker->node;
    return upgrade_check(node, kind_op(&rotation_kind, ROTATION_REPLACE)->since) == OK && clocks_are_agreed(node) &&
           !worker->draining && !damage_any(node->damage) && !node->config.read_only &&
           !operation_is_disabled(kind_op(&rotation_kind, ROTATION_RESEAL)) &&
           secret_reports_spread(worker) >= SECRET_FIRST;
}

/* A pass that is interrupted begins again at the first row. */
static void update_passes(struct node_worker *worker, bool may_run)
{
    struct reseal_passes *passes = module_worker_state(worker, &reseal_passes_module);
    list_each(link, &worker->partitions)
    {
        struct partition *partition = container_of(link, struct partition, link);
        struct reseal_pass **pass = &passes->by_partition[partition->number];
        bool is_wanted = may_run && leads(partition);
        if (*pass != NULL && !is_wanted) {
            pass_free(*pass);
            *pass = NULL;
        }
        if (is_wanted && *pass == NULL) {
            *pass = pass_new(partition);
        }
    }
}

static void tick(struct node_worker *worker)
{
    update_passes(worker, may_reseal(worker));
}

bool reseal_pass_is_pending(const struct partition *partition)
{
    const struct reseal_passes *passes = module_worker_state(partition->home, &reseal_passes_module);
    const struct reseal_pass *pass = passes->by_partition[partition->number];
    return has_several_secrets(partition->node) && leads(partition) && may_reseal(partition->home) &&
           (pass == NULL || !pass->has_finished);
}

static void stop(struct node_worker *worker)
{
    update_passes(worker, false);
}

static void write_metrics(struct node *node, struct buf *out)
{
    const _Atomic int64_t *sum = module_state(node, &reseal_passes_module);
    metrics_single(out, "belfry_stored_secrets_unreadable", "gauge",
                   "Stored values, in the partitions that this node leads, that need a cluster secret which it lacks.",
                   (double)atomic_load(sum));
}

struct module reseal_passes_module = {.size = sizeof(_Atomic int64_t),
                                      .metrics = write_metrics,
                                      .worker_size = sizeof(struct reseal_passes),
                                      .worker_tick = tick,
                                      .needs_storage = true,
                                      .ticks_ended = stop};
