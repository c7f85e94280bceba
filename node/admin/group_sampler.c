/* Once a minute, samples the consumer groups of the partitions that this node holds, on a reader thread. */
#include "actors/queue/inspection/group_samples.h"
#include "actors/queue/queue.h"
#include "node/core/damage.h"
#include "node/core/disabled_operations.h"
#include "node/core/module.h"
#include "node/exec/reads/long_queries.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"

/* Of the first worker. */
struct group_sampler {
    int64_t due_ms; /* by now_ms; 0: the node has just started */
    bool is_running;
};
extern struct module group_sampler_module;

struct sampler_in {
    struct fieldset set;
    struct bytes held; /* a byte for each partition */
};
static const struct field sampler_in_fields[] = {FIELD_BLOB(1, sampler_in, held, 0), FIELDS_END};

static enum err sample(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct sampler_in *in = raw;
    (void)reply;
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(in->held.ptr[partition] != 0 ? group_history_sample(ctx, partition) : OK);
    }
    return OK;
}

static const struct op sample_op = {.type = OP_QUERY,
                                    .flags = OP_ALL_PARTITIONS | OP_LONG,
                                    .name = "sample_groups",
                                    .method = METHOD_GET,
                                    .in = sampler_in_fields,
                                    .in_size = sizeof(struct sampler_in),
                                    .query = sample};

/* A failure leaves a gap in the history. */
static void on_sampled(void *data, enum err err, struct reply reply)
{
    (void)err;
    ((struct group_sampler *)data)->is_running = false;
    reply_close(&reply);
}

static void start(struct node_worker *worker, struct group_sampler *sampler, struct stamp now)
{
    struct node *node = worker->node;
    uint8_t held[ID_PARTITION_MAX + 1];
    struct sampler_in in = {0};
    for (unsigned i = 0; i < node->partitions_len; i++) {
        held[i] = !partition_is_remote(&node->partitions[i]) && halt_index(&node->partitions[i]) == 0;
    }
    FIELD_SET(sampler_in_fields, &in, struct sampler_in, held, bytes_of(held, node->partitions_len));
    const struct long_ask ask = {.worker = &worker->worker,
                                 .op = &sample_op,
                                 .owner = kind_op(&queue_kind, QUEUE_HISTORY), /* disabling that ends the sampling */
                                 .caller.role = ROLE_ADMIN,
                                 .now_ms = now.now_ms,
                                 .wall_ms = now.wall_ms,
                                 .partitions = node->data_partitions,
                                 .first = 1,
                                 .last = node->data_partitions,
                                 .in = &in,
                                 .done = on_sampled,
                                 .data = sampler};
    sampler->is_running = !operation_is_disabled(ask.owner) && long_query_start(long_queries_of(node), &ask) != NULL;
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct group_sampler *sampler = module_state(node, &group_sampler_module);
    if (sampler->is_running || worker->draining || !clocks_are_agreed(node) || long_queries_of(node) == NULL ||
        damage_any(node->damage)) {
        return;
    }
    const struct stamp now = stamp_now(node);
    if (sampler->due_ms == 0) { /* it may still be catching up */
        sampler->due_ms = now.now_ms + GROUP_SAMPLE_MS;
    } else if (now.now_ms >= sampler->due_ms) {
        sampler->due_ms = (now.now_ms / GROUP_SAMPLE_MS + 1) * GROUP_SAMPLE_MS;
        start(worker, sampler, now);
    }
}

struct module group_sampler_module = {.size = sizeof(struct group_sampler), .tick = tick, .needs_storage = true};
