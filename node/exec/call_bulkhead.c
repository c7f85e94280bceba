/* Holds a call back while it is queued in the bulkhead of a slow partition. */
#include "node/exec/call_bulkhead.h"

#include "cluster/layout.h"
#include "node/core/revocations.h"
#include "node/exec/leaderless.h"
#include "node/partition/halt.h"

_Static_assert((int)LAYOUT_PARTITIONS_MAX < (int)AWAITS_SEVERAL, "admission control tells all partitions apart");

struct queued_call {
    struct bulkhead_waiter waiter;
    struct call *call;
    void (*retry)(struct call *call);
    struct timer leader_check;
    bool was_coalescing;
    struct coalescer_key key;
};

/* A call waits no longer for a leader in the queue than it would outside. */
static void check_leader(struct timer *timer)
{
    struct call *call = container_of(timer, struct queued_call, leader_check)->call;
    struct node *node = call->worker->node;
    unsigned partition = call->ticket->partition;
    if (partition != AWAITS_SEVERAL && leaderless_is_down(node, partition)) {
        call->engine->finish(call, halt_or_no_quorum(&node->partitions[partition]));
    } else {
        worker_timer(&call->worker->worker, timer, LIMIT_RETRY_MS);
    }
}

static void unqueue(struct call *call)
{
    struct queued_call *queued = container_of(call->ticket->waiter, struct queued_call, waiter);
    timers_clear(&call->worker->worker.timers, &queued->leader_check);
    call->is_queued = false;
}

static void on_turn(struct bulkhead_waiter *waiter, enum err err)
{
    struct queued_call *queued = container_of(waiter, struct queued_call, waiter);
    struct call *call = queued->call;
    if (err == OK && call->revocable != NULL && !revocations_allow(call->worker->node->revocations, call->revocable)) {
        err = ERR_UNAUTHORIZED;
    }
    if (err == OK && queued->was_coalescing) {
        err = coalescer_add(call->worker->coalescers, &queued->key, &call->coalesced);
        call->coalescing = err == OK;
    }
    if (err != OK) {
        call->engine->finish(call, err);
        return;
    }
    unqueue(call);
    queued->retry(call);
}

bool call_enter_partition(struct call *call, unsigned partition, void (*retry)(struct call *call))
{
    if (LIKELY(admission_await(call->ticket, partition, call->submission != NULL || call->coalescing))) {
        return true;
    }
    struct queued_call *queued = arena_alloc(call->arena, sizeof *queued);
    *queued = (struct queued_call){.waiter.resume = on_turn,
                                   .call = call,
                                   .retry = retry,
                                   .leader_check.fire = check_leader,
                                   .was_coalescing = call->coalescing};
    if (call->coalescing) {
        queued->key = coalescer_key_of(&call->coalesced);
        queued->key.key = arena_copy(call->arena, queued->key.key);
        coalescer_drop(&call->coalesced);
        call->coalescing = false;
    }
    call->is_queued = true;
    worker_timer(&call->worker->worker, &queued->leader_check, LIMIT_RETRY_MS);
    if (!admission_join_bulkhead(call->ticket, &queued->waiter)) {
        call->engine->finish(call, ERR_OVERLOADED);
    }
    return false;
}

void call_leave_bulkhead(struct call *call)
{
    unqueue(call);
    call->engine->withdraw(call);
    admission_leave_queue(call->ticket);
}
