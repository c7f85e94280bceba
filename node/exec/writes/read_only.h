/* What a node with --read-only refuses: all writes but those of signing in. It also runs no alarms and no background
 * jobs, so nothing expires, and no webhook, push or email leaves (docs/operations/restore.md). */
#ifndef BELFRY_READ_ONLY_H
#define BELFRY_READ_ONLY_H

#include "node/exec/call_state.h"

/* ERR_READ_ONLY, with a detail in the call's reply, unless the call is part of an operation with OP_SIGN_IN. */
enum err read_only_refuse(struct call *call) MUST_USE;

/* Whether the call may change something. */
static inline enum err read_only_check(struct call *call)
{
    return UNLIKELY(call->worker->node->config.read_only) ? read_only_refuse(call) : OK;
}

#endif
