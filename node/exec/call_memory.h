/* Counts the replies of calls against the memory budget as they are built. Many calls can end in one turn, as when a
 * publish wakes all long polls, so counting them only when they are sent would be too late. */
#ifndef BELFRY_EXEC_CALL_MEMORY_H
#define BELFRY_EXEC_CALL_MEMORY_H

#include "node/exec/call_state.h"

/* Before each step of an operation with OP_DELIVERS. Returns true if its account has no room for a full reply: then the
 * call waits and runs again later, or it has ended. */
bool call_awaits_memory(struct call *call);
/* The call has ended with a large reply, which its ticket holds from now on. A read that does not fit loses its reply,
 * and gets ERR_OVERLOADED. */
enum err call_claim_reply(struct call *call) MUST_USE;

#endif
