/* Fails every relay and background job while the file that FAILING_WORK names exists. */
#include <stdlib.h>
#include <unistd.h>

#include "actors/events/relay.h"
#include "node/exec/call.h"
#include "tests/hooks/hooks.h"

HOOK(call_start);

void hooked_call_start(struct call *call)
{
    const char *path = call->errand != NULL || call->op->steps == relay_steps ? getenv("FAILING_WORK") : NULL;
    cold_pages_note_call(call);
    if (path == NULL || access(path, F_OK) != 0) {
        late_work_start(call);
        return;
    }
    call->err = ERR_INTERNAL;
    call->done(call);
}
