/* With LATE_WORK_MS=N, each alarm and each run of a background job starts N ms late.
 *
 * A test that reads a result without waiting for an outbox, an email or an expiry passes on nearly every machine. With
 * this delay it fails. To its owner a delayed call is in progress, so it is neither started twice nor left behind. */
#include <stdlib.h>

#include "node/exec/call.h"
#include "tests/hooks/hooks.h"

HOOK(call_start);
HOOK(call_abandon);

static void on_delay_over(struct timer *timer)
{
    real_call_start(container_of(timer, struct call, deadline));
}

/* The delay borrows the timer of the call's deadline, which is unused until the call starts. */
void late_work_start(struct call *call)
{
    const char *delay_ms = bytes_is(call->remote, "node") ? getenv("LATE_WORK_MS") : NULL;
    if (delay_ms == NULL || settle_is_waiting()) { /* jobs that poll would never all be idle */
        real_call_start(call);
        return;
    }
    call->under_way = true;
    call->deadline.fire = on_delay_over;
    worker_timer(&call->worker->worker, &call->deadline, strtol(delay_ms, NULL, 10));
}

void hooked_call_abandon(struct call *call)
{
    if (call->under_way && call->deadline.fire == on_delay_over) {
        timers_clear(&call->worker->worker.timers, &call->deadline);
        call->under_way = false;
    }
    real_call_abandon(call);
}
