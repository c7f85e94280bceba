/* Keeps one batch in flight for each pair of partitions, and remembers what its target has acknowledged. */
#include "actors/services/outbox_sender.h"

#include <stdlib.h>

#include "cluster/layout.h"
#include "node/core/module.h"
#include "node/exec/background/failure_streaks.h"
#include "node/exec/writes/parallel_commands.h"
#include "node/partition/partition.h"

enum {
    PROMPT_MS = 100, /* a round waits this long, but not for a target that took longer the last time */
    RETRY_MS = 200,
    TARGET_BYTES_MAX = 1 << 20, /* in flight from this node to one partition; further batches wait in their outboxes */
    RANGES = 2
};

extern struct module outbox_sender_module;

struct target_progress {
    int64_t busy_until_ms; /* boot clock */
    uint64_t acknowledged;
    uint64_t term; /* of the source; in another term its rows may be others, so `acknowledged` does not count */
    bool is_slow;
};

/* Belongs to the source partition's home worker. */
struct source_progress {
    struct failure_streak streak;
    struct target_progress targets[];
};

struct outbox_sender {
    struct source_progress *sources[LAYOUT_PARTITIONS_MAX + 1][RANGES];
    atomic_size_t bytes_in_flight[LAYOUT_PARTITIONS_MAX + 1]; /* by target */
};

struct sent_batch {
    struct node *node;
    struct outbox_source source;
    unsigned target;
    uint64_t last_number, term;
    int64_t sent_ms;
    size_t bytes;
};

static struct outbox_sender *sender_of(const struct node *node)
{
    return module_state(node, &outbox_sender_module);
}

static struct source_progress *progress_of(const struct node *node, struct outbox_source source)
{
    struct source_progress **progress = &sender_of(node)->sources[source.partition][source.is_follow_ups];
    if (*progress == NULL) {
        *progress = mem_zalloc(sizeof **progress + node->partitions_len * sizeof(struct target_progress));
    }
    return *progress;
}

static uint64_t term_of(const struct node *node, struct outbox_source source)
{
    return atomic_load(&node->partitions[source.partition].term);
}

static void serve_target(struct call *call, void *request)
{
    struct outbox_target *target = request;
    const struct node *node = call->worker->node;
    CHECK(target->partition < node->partitions_len);
    const struct target_progress *progress = &progress_of(node, target->source)->targets[target->partition];
    target->is_busy = call->worker->worker.now_ms < progress->busy_until_ms ||
                      atomic_load(&sender_of(node)->bytes_in_flight[target->partition]) >= TARGET_BYTES_MAX;
    target->acknowledged = progress->term == term_of(node, target->source) ? progress->acknowledged : 0;
}

static void on_ended(void *data, enum err err)
{
    struct sent_batch *batch = data;
    struct node *node = batch->node;
    struct source_progress *source = progress_of(node, batch->source);
    struct target_progress *target = &source->targets[batch->target];
    int64_t now_ms = clock_boot_ms(node->clock);
    atomic_fetch_sub(&sender_of(node)->bytes_in_flight[batch->target], batch->bytes);
    target->is_slow = now_ms - batch->sent_ms >= PROMPT_MS;
    if (err == OK) {
        target->busy_until_ms = 0;
        target->acknowledged = batch->last_number;
        target->term = batch->term;
    } else {
        struct background_work work = {"events", batch->source.is_follow_ups ? "follow-ups" : "relay",
                                       batch->source.partition};
        target->busy_until_ms = now_ms + RETRY_MS;
        log_text(node->log, LOG_DEBUG, "scheduled task failed", "%s: %s", work.name, err_code(err));
        failure_streak_add(node, &source->streak, work, err);
    }
    free(batch);
}

static void serve_send(struct call *call, void *request)
{
    const struct outbox_batches *batches = request;
    struct node *node = call->worker->node;
    int64_t now_ms = clock_boot_ms(node->clock);
    struct command_group *group = command_group_new(call, &batches->commands);
    for (size_t i = 0; i < batches->commands.len; i++) {
        struct sent_batch *batch = mem_alloc(sizeof *batch);
        *batch = (struct sent_batch){.node = node,
                                     .source = batches->source,
                                     .target = batches->commands.list[i].partition,
                                     .last_number = batches->last_numbers[i],
                                     .term = term_of(node, batches->source),
                                     .sent_ms = now_ms};
        struct target_progress *target = &progress_of(node, batch->source)->targets[batch->target];
        batch->bytes = command_group_send(group, i, (struct command_options){!target->is_slow, on_ended, batch});
        atomic_fetch_add(&sender_of(node)->bytes_in_flight[batch->target], batch->bytes);
        target->busy_until_ms = now_ms + LIMIT_COMMIT_MS;
        target->is_slow = true; /* until it responds */
    }
    command_group_await(group, PROMPT_MS);
}

static void expire_streaks(struct node_worker *worker)
{
    list_each(link, &worker->partitions)
    {
        unsigned partition = container_of(link, struct partition, link)->number;
        for (unsigned range = 0; range < RANGES; range++) {
            struct source_progress *source = sender_of(worker->node)->sources[partition][range];
            if (source != NULL) {
                failure_streak_expire(worker->node, &source->streak);
            }
        }
    }
}

static void destroy(void *state)
{
    struct outbox_sender *sender = state;
    for (unsigned partition = 0; partition <= LAYOUT_PARTITIONS_MAX; partition++) {
        for (unsigned range = 0; range < RANGES; range++) {
            free(sender->sources[partition][range]);
        }
    }
    free(sender);
}

static const struct module_service services[] = {
    {SERVICE_OUTBOX_TARGET, serve_target, true}, {SERVICE_OUTBOX_SEND, serve_send, false}, {0}};

struct module outbox_sender_module = {.size = sizeof(struct outbox_sender),
                                      .destroy = destroy,
                                      .worker_tick = expire_streaks,
                                      .needs_storage = true,
                                      .services = services};
