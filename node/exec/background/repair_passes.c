/* Runs the repair pass in the partitions that this node leads (actors/consistency/consistency.md). Each worker runs one
 * batch at a time, and its partitions take turns. */
#include "node/exec/background/repair_passes.h"

#include <stdlib.h>

#include "actors/consistency/consistency.h"
#include "cluster/layout.h"
#include "node/core/damage.h"
#include "node/core/disabled_operations.h"
#include "node/core/upgrade.h"
#include "node/exec/call.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/time/clocks.h"

enum {
    BATCH_PAUSE_MS = 5,
    RETRY_MS = 1000,  /* after a batch has failed */
    REPEAT_MS = 30000 /* between two passes */
};

struct repair_pass {
    struct consistency_cursor cursor;
    int64_t due_ms;   /* by the worker's clock; INT64_MAX: it has finished */
    enum err skipped; /* why this pass has passed over a row; or OK */
};

struct repair_passes {
    struct repair_pass *by_partition[LAYOUT_PARTITIONS_MAX + 1];
    struct node_worker *worker;
    struct call call;
    struct arena arena;
    struct timer timer;
    unsigned current; /* the partition of the latest batch */
    bool is_active;   /* a batch runs, or the timer is set */
};

static const struct op *batch_op(void)
{
    return kind_op(&consistency_kind, CONSISTENCY_REPAIR);
}

static bool may_repair(struct node_worker *worker)
{
    struct node *node = worker->node;
    return upgrade_check(node, batch_op()->since) == OK && clocks_are_agreed(node) && !worker->draining &&
           damage_is_ruled_out(node->damage) && !node->config.read_only && !operation_is_disabled(batch_op());
}

bool repair_pass_is_due(const struct partition *partition)
{
    const struct repair_passes *passes = module_worker_state(partition->home, &repair_passes_module);
    const struct repair_pass *pass = passes->by_partition[partition->number];
    return (pass == NULL || pass->due_ms <= partition->home->worker.now_ms) && atomic_load(&partition->leader) &&
           halt_index(partition) == 0 && may_repair(partition->home);
}

/* Returns the partition whose turn it is, or NULL if none is due. */
static const struct partition *next_due(struct repair_passes *passes)
{
    const struct partition *first = NULL;
    bool is_past_current = false;
    list_each(link, &passes->worker->partitions)
    {
        const struct partition *partition = container_of(link, struct partition, link);
        if (repair_pass_is_due(partition)) {
            if (is_past_current) {
                return partition;
            }
            if (first == NULL) {
                first = partition;
            }
        }
        is_past_current = is_past_current || partition->number == passes->current;
    }
    return first;
}

static void log_result(struct log *log, const struct consistency_cursor *cursor, const struct reply *reply)
{
    if (reply->body.len == 0 || !log_wants(log, LOG_WARN)) {
        return;
    }
    struct log_line line = reply->status == CROSS_NEEDS_OPERATOR
                               ? log_begin(log, LOG_WARN, "an inconsistency needs the operator")
                               : log_begin(log, LOG_WARN, "repaired an inconsistency");
    log_word(&line, "check", bytes_str(cross_checks[cursor->check]->name));
    log_int(&line, "partition", cursor->partition);
    log_str(&line, "detail", buf_bytes(&reply->body));
    log_end(&line);
}

static void finish_pass(const struct repair_passes *passes, struct repair_pass *pass)
{
    bool repeats = pass->skipped != OK;
    if (repeats) {
        log_text(passes->worker->node->log, LOG_INFO, "the repair pass skipped rows, and will be repeated",
                 "partition %u: %s", passes->current, err_code(pass->skipped));
    }
    *pass = (struct repair_pass){.cursor.partition = passes->current,
                                 .due_ms = repeats ? passes->worker->worker.now_ms + REPEAT_MS : INT64_MAX};
}

static void close_batch(struct repair_passes *passes)
{
    reply_close(&passes->call.reply);
    arena_close(&passes->arena);
    passes->call.reply = (struct reply){0};
    passes->arena = (struct arena){0};
}

static void batch_done(struct call *call)
{
    struct repair_passes *passes = container_of(call, struct repair_passes, call);
    struct repair_pass *pass = passes->by_partition[passes->current];
    if (call->err == OK) {
        const struct consistency_batch *batch = call->state;
        log_result(call->worker->node->log, &batch->next, &call->reply);
        pass->cursor = batch->next;
        if (batch->skipped != OK) {
            pass->skipped = batch->skipped;
        }
    } else {
        pass->due_ms = call->worker->worker.now_ms + RETRY_MS;
    }
    if (cross_checks[pass->cursor.check] == NULL) {
        finish_pass(passes, pass);
    }
    close_batch(passes);
    worker_timer(&call->worker->worker, &passes->timer, BATCH_PAUSE_MS);
}

static void run_batch(struct timer *timer)
{
    struct repair_passes *passes = container_of(timer, struct repair_passes, timer);
    const struct partition *partition = next_due(passes);
    passes->is_active = partition != NULL;
    if (partition == NULL) {
        return;
    }
    struct repair_pass **pass = &passes->by_partition[partition->number];
    if (*pass == NULL) {
        *pass = mem_zalloc(sizeof **pass);
        (*pass)->cursor.partition = partition->number;
    }
    passes->current = partition->number;
    passes->call = (struct call){.worker = passes->worker,
                                 .kind = &consistency_kind,
                                 .op = batch_op(),
                                 .caller = {.role = ROLE_ADMIN},
                                 .arena = &passes->arena,
                                 .in = &(*pass)->cursor,
                                 .remote = BYTES_LIT("node"),
                                 .done = batch_done};
    call_start(&passes->call);
}

static void tick(struct node_worker *worker)
{
    struct repair_passes *passes = module_worker_state(worker, &repair_passes_module);
    if (!passes->is_active) {
        passes->worker = worker;
        passes->timer.fire = run_batch;
        run_batch(&passes->timer);
    }
}

static void stop(struct node_worker *worker)
{
    struct repair_passes *passes = module_worker_state(worker, &repair_passes_module);
    timers_clear(&worker->worker.timers, &passes->timer);
    call_abandon(&passes->call);
    close_batch(passes);
    for (size_t i = 0; i < ARRAY_LEN(passes->by_partition); i++) {
        free(passes->by_partition[i]);
        passes->by_partition[i] = NULL;
    }
}

struct module repair_passes_module = {
    .worker_size = sizeof(struct repair_passes), .worker_tick = tick, .needs_storage = true, .ticks_ended = stop};
