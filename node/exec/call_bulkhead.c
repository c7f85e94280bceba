/* Holds a call back while it is queued in the bulkhead of a slow partition. */
#include "node/exec/call_bulkhead.h"

#include "cluster/layout.h"
#include "node/exec/reads/leaderless.h"
#include "node/partition/halt.h"

_Static_assert((int)LAYOUT_PARTITIONS_MAX < (int)AWAITS_SEVERAL, "admission control tells all partitions apart");

struct queued_call {
    struct bulkhead_waiter waiter;
    struct call *call;
    void (*retry)(struct call *call);
    struct timer leader_check;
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
    call->awaited.is_queued = false;
}

static void on_turn(struct bulkhead_waiter *waiter, enum err err)
{
    struct call *call = container_of(waiter, struct queued_call, waiter)->call;
    call->engine->resume(call, err);
}

void call_take_turn(struct call *call)
{
    struct queued_call *queued = container_of(call->ticket->waiter, struct queued_call, waiter);
    if (call->awaited.type == CALL_WAIT_COALESCED) {
        enum err err = coalescer_add(call->worker->coalescers, &queued->key, &call->awaited.coalesced.ask);
        if (err != OK) {
            call->engine->finish(call, err);
            return;
        }
    }
    unqueue(call);
    queued->retry(call);
}

bool call_enter_partition(struct call *call, unsigned partition, void (*retry)(struct call *call))
{
    struct call_wait *wait = &call->awaited;
    bool writes = wait->type == CALL_WAIT_COMMAND || wait->type == CALL_WAIT_COALESCED;
    if (LIKELY(admission_await(call->ticket, partition, writes))) {
        return true;
    }
    struct queued_call *queued = arena_alloc(call->arena, sizeof *queued);
    *queued =
        (struct queued_call){.waiter.resume = on_turn, .call = call, .retry = retry, .leader_check.fire = check_leader};
    if (wait->type == CALL_WAIT_COALESCED) {
        queued->key = coalescer_key_of(&wait->coalesced.ask);
        queued->key.key = arena_copy(call->arena, queued->key.key);
        coalescer_drop(&wait->coalesced.ask);
    }
    wait->is_queued = true;
    worker_timer(&call->worker->worker, &queued->leader_check, LIMIT_RETRY_MS);
    if (!admission_join_bulkhead(call->ticket, &queued->waiter)) {
        call->engine->finish(call, ERR_OVERLOADED);
    }
    return false;
}

void call_leave_bulkhead(struct call *call)
{
    unqueue(call);
    admission_leave_queue(call->ticket);
}
