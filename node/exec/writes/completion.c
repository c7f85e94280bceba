/* Attaches audit lines to commands, decides what follows a command, and checks declarations. */
#include "node/exec/writes/completion.h"

#include "actors/shared/audit_lines.h"
#include "actors/shared/follow_up_row.h"
#include "node/core/upgrade.h"
#include "node/exec/services/audit.h"

struct completion {
    struct audit_record audit;
    struct follow_up_request request;
};

struct completion *completion_prepare(struct call *call, const struct op *op, unsigned partition,
                                      struct bytes audit_lines, struct command *command)
{
    struct completion *completion = arena_zalloc(call->arena, sizeof *completion);
    completion->request = (struct follow_up_request){
        .source = partition, .has_follow_ups = op->has_follow_ups, .awaits_system = op->ends_access};
    AUDIT_RECORD_SET(&completion->audit, lines, audit_lines);
    AUDIT_RECORD_SET(&completion->audit, by, call->caller.account);
    AUDIT_RECORD_SET(&completion->audit, remote, call->remote);
    AUDIT_RECORD_SET(&completion->audit, request_id, call->request_text);
    /* No outbox is delivered below the window, so the end of such a hold is only logged. */
    if (audit_lines.len > 0 && !upgrade_is_below_window(call->worker->node)) {
        struct buf packed = {0};
        field_pack(&packed, audit_record_fields, &completion->audit);
        command->audit = arena_copy(call->arena, buf_bytes(&packed));
        buf_free(&packed);
        completion->request.erases_audit = true;
    }
    return completion;
}

const struct follow_up_request *completion_begin(struct call *call, bool is_replayed)
{
    struct follow_up_request *request = &call->sequel->request;
    if (is_replayed && request->erases_audit) {
        request->erases_audit = false; /* the first request's record stands for the change */
    } else {
        audit_write_record(call->worker->node->log, &call->sequel->audit);
    }
    request->index = call->procedure.answer.index;
    bool has_work = request->has_follow_ups || request->erases_audit;
    return has_work ? request : NULL;
}

enum err completion_end(struct call *call, const struct call *delivery)
{
    if (!call->sequel->request.has_follow_ups || delivery->reply.status == FOLLOW_UPS_APPLIED) {
        return OK;
    }
    /* Other errors would tell the client that nothing has changed. */
    bool is_down = delivery->err == ERR_NO_QUORUM || delivery->err == ERR_PARTITION_HALTED;
    return reply_limit(&call->reply, call->arena, is_down ? delivery->err : ERR_TIMEOUT,
                       "The change is stored, but has not reached all partitions yet: it will, without a retry");
}

void completion_check(struct call *call, const struct op *op, unsigned partition)
{
    while (call->op->completion == COMPLETION_ATOMIC && call->outer != NULL) {
        call = container_of(call->outer, struct call, procedure);
    }
    /* Background work has no path, and runs again until its rows say that it is done. */
    if (op->completion != COMPLETION_ATOMIC || call->op->completion != COMPLETION_ATOMIC || call->op->path == NULL) {
        return;
    }
    if (call->deciding != 0 && call->deciding != partition + 1) {
        log_text(call->worker->node->log, LOG_WARN, "internal error in a procedure",
                 "%s writes to partitions %u and %u (command %s), but declares no completion", call->op->name,
                 call->deciding - 1, partition, op->name);
    }
    call->deciding = partition + 1;
}
