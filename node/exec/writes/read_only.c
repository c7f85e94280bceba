/* Decides which calls may write on a node with --read-only. */
#include "node/exec/writes/read_only.h"

enum err read_only_refuse(struct call *call)
{
    while ((call->op->flags & OP_SIGN_IN) == 0) {
        if (call->outer == NULL) {
            return reply_limit(&call->reply, call->arena, ERR_READ_ONLY,
                               "This node serves a backup with --read-only: users can sign in and read, but not write");
        }
        call = container_of(call->outer, struct call, procedure);
    }
    return OK;
}
