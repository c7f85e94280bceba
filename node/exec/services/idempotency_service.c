/* Tells procedures which row keeps the response to their Idempotency-Key (actors/services/idempotency.h). */
#include "actors/services/idempotency.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/partition/apply.h"

static void serve(struct call *call, void *raw)
{
    struct idempotency_request *request = raw;
    request->table = TABLE_IDEM;
    if (call->idem_key.len > 0) {
        request->row = apply_idempotency_row(call->caller.account, call->idem_key, call->arena);
    }
}

static const struct module_service services[] = {{SERVICE_IDEMPOTENCY, serve, true}, {0}};

struct module idempotency_service_module = {.services = services};
