#include "node/turn_end.h"

#include "node/api/flow.h"
#include "node/core/module.h"
#include "node/core/snapshot.h"
#include "node/exec/call.h"
#include "node/modules/rehearsals/preloads.h"
#include "node/modules/rehearsals/rehearsals.h"
#include "node/partition/group_timer.h"
#include "node/partition/partition.h"
#include "node/partition/propose.h"
#include "node/partition/turn_log.h"
#include "node/peers/peer_net.h"
#include "node/ticks.h"

/* Publishes numbers for /metrics, which any thread may read. */
static void publish_actors(struct node_worker *worker)
{
    const struct actors *actors = &worker->actors;
    atomic_store_explicit(&worker->actors_live, actors_live(actors), memory_order_relaxed);
    atomic_store_explicit(&worker->mails, actors->mails, memory_order_relaxed);
    atomic_store_explicit(&worker->activated, actors->activated, memory_order_relaxed);
    atomic_store_explicit(&worker->passivated, actors->passivated, memory_order_relaxed);
    atomic_store_explicit(&worker->overloaded, actors->overloaded, memory_order_relaxed);
}

/* Returns true if these commands have woken procedures (waits_foretell), and the turn has time for them. */
static bool gather_commands(struct node_worker *worker)
{
    waits_turn_end(worker);
    bool has_time = list_empty(&worker->woken);
    while (!list_empty(&worker->resumed)) {
        flow_run_queue(&worker->resumed);
    }
    coalescers_turn_end(worker->coalescers);
    return has_time && !list_empty(&worker->woken);
}

static void run_readers(struct node_worker *worker)
{
    /* Set while we look, so that what is applied in between wakes us once more. */
    atomic_store(&worker->reads_wait, true);
    call_run_readers(worker);
    if (!modules_resume_reads(worker) && list_empty(&worker->read_waiters)) {
        atomic_store(&worker->reads_wait, false);
    }
}

static void deactivate_partitions(struct node_worker *worker)
{
    struct list *next;
    for (struct list *link = worker->active.next; link != &worker->active; link = next) {
        struct partition *partition = container_of(link, struct partition, active);
        next = link->next;
        group_timer_update(partition);
        if (!partition_has_work(partition)) {
            list_remove(link);
        }
    }
}

static void turn_end(struct worker *base, struct turn_hook *hook)
{
    struct node_worker *worker = node_worker_of(base);
    (void)hook;
    /* Also true if the last read was given up, because run_readers then resets reads_wait. */
    bool reads = !list_empty(&worker->read_waiters) || atomic_load_explicit(&worker->reads_wait, memory_order_relaxed);
    if (reads && !atomic_load(&worker->node->stopping)) {
        run_readers(worker);
    }
    modules_turn_end(worker, TURN_BEFORE_COMMANDS);
    if (gather_commands(worker)) {
        (void)gather_commands(worker); /* what they ask for follows in the same batch */
    }
    preloads_check(worker);
    struct list batches;
    list_init(&batches);
    list_each(link, &worker->active)
    {
        partition_turn_end(container_of(link, struct partition, active), &batches);
    }
    modules_turn_end(worker, TURN_BEFORE_FLUSH);
    peer_net_flush(worker->peers);
    /* After the frames: a writer that wakes may take this core, while the other nodes wait. */
    if (!list_empty(&batches)) {
        rehearsals_submit(worker->node, &batches);
        state_writer_submit(worker->node->state_writer, &batches);
    }
    turn_log_flush(worker);
    modules_turn_end(worker, TURN_AFTER_FLUSH);
    deactivate_partitions(worker);
    snapshot_end(worker);
    publish_actors(worker);
    ticks_turn_end(worker);
}

void turn_end_init(struct node_worker *worker)
{
    worker->turn_hook.run = turn_end;
    worker_add_hook(&worker->worker, &worker->turn_hook);
}
