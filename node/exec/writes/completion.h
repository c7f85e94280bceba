/* What makes a request end whole: all that must follow a command is done before the procedure's next step.
 *
 * That is the command's audit lines (actors/shared/audit_lines.h) and its follow-ups (actors/shared/follow_up.h). Both
 * are stored with the command, so alarms finish them if this node does not. A procedure that writes to several
 * partitions in any other way must declare how it is finished (enum op_completion). For call.c only. */
#ifndef BELFRY_EXEC_COMPLETION_H
#define BELFRY_EXEC_COMPLETION_H

#include "node/exec/call_state.h"
#include "node/partition/command.h"

struct follow_up_request;

/* Before a command is encoded: adds the audit lines to it. Returns the value for call->sequel. */
struct completion *completion_prepare(struct call *call, const struct op *op, unsigned partition,
                                      struct bytes audit_lines, struct command *command);
/* After the command has succeeded: writes its audit lines. Returns the input of FOLLOW_UPS_DELIVER, or NULL if nothing
 * remains to do. */
const struct follow_up_request *completion_begin(struct call *call, bool is_replayed);
/* After that procedure. An error ends the call: no step may take it for the failure of its command. */
enum err completion_end(struct call *call, const struct call *delivery) MUST_USE;

/* Logs an internal error, which fails any test, if this command makes a request write to a second partition without a
 * declaration. The request goes on. */
void completion_check(struct call *call, const struct op *op, unsigned partition);

static inline struct call *call_outermost(struct call *call)
{
    while (call->outer != NULL) {
        call = container_of(call->outer, struct call, procedure);
    }
    return call;
}

#endif
