/* Tells procedures which row keeps the response to their Idempotency-Key (actors/services/idempotency.h). */
#include "actors/services/idempotency.h"
#include "actors/shared/ordered_key.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/partition/apply.h"

static void serve(struct call *call, void *raw)
{
    struct idempotency_request *request = raw;
    request->table = TABLE_IDEM;
    if (call->idem_key.len > 0) {
        /* The procedure looks for the row by its plain name, so the key gives up its time. */
        uint8_t *plain = arena_zalloc(call->arena, DIGEST_BYTES + KEY_TIME_BYTES);
        memcpy(plain, call->idem_key.ptr, DIGEST_BYTES);
        call->idem_key = bytes_of(plain, DIGEST_BYTES + KEY_TIME_BYTES);
        request->row = apply_idempotency_row(call->caller.account, bytes_of(plain, DIGEST_BYTES), call->arena);
    }
}

static const struct module_service services[] = {{SERVICE_IDEMPOTENCY, serve, true}, {0}};

struct module idempotency_service_module = {.services = services};
