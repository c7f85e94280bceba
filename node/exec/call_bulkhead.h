/* Tells admission control which partition a call waits for, so that a slow one holds back no other call. */
#ifndef BELFRY_CALL_BULKHEAD_H
#define BELFRY_CALL_BULKHEAD_H

#include "node/exec/call_state.h"

/* Call this before call->awaited begins, if that waits for a partition, or for AWAITS_SEVERAL. Returns true if it may
 * begin now. Otherwise the call has ended, or it is queued and `retry` runs at its turn. What its step has asked for is
 * held back until then. A call is queued at most once, and never after it has sent a command. */
bool call_enter_partition(struct call *call, unsigned partition, void (*retry)(struct call *call)) MUST_USE;
/* Begins the wait of a queued call. The call may have ended when this returns. */
void call_take_turn(struct call *call);
/* A queued call ends. */
void call_leave_bulkhead(struct call *call);

#endif
