/* Serves actors/services/secrets.h and member_secrets.h. */
#include "actors/services/secrets.h"
#include "node/base/wipe.h"
#include "node/core/sealed.h"
#include "node/crypto/totp.h"
#include "node/exec/call.h"
#include "node/membership/secret_reports.h"

static void serve_seal(struct call *call, void *request)
{
    const struct secret_request *asked = request;
    sealed_seal(call->worker->node, asked->sealed, asked->in, asked->out);
}

static void serve_open(struct call *call, void *request)
{
    struct secret_request *asked = request;
    asked->succeeded = sealed_open_secret(call->worker->node, asked->sealed, asked->out);
}

static void serve_identify(struct call *call, void *request)
{
    struct secret_request *asked = request;
    const struct seal_id id = seals_id(asked->sealed->value);
    memcpy(asked->out, id.b, sizeof id.b);
    asked->succeeded = seals_is_current(sealed_seals(call->worker->node), asked->sealed->value);
}

static void serve_members(struct call *call, void *request)
{
    struct cluster_secrets *secrets = request;
    secret_reports_list(call->worker->node, call->arena, secrets);
    secrets->reads_are_stale = call->local;
}

static void serve_derive(struct call *call, void *request)
{
    struct secret_request *asked = request;
    _Static_assert((int)PROCEDURE_DERIVED_BYTES == SEAL_DERIVED_BYTES, "both headers say it");
    asked->succeeded = seals_derive(sealed_seals(call->worker->node), (unsigned)asked->number, asked->in, asked->out);
}

static void serve_find_code(struct call *call, void *request)
{
    struct secret_request *asked = request;
    const struct node *node = call->worker->node;
    struct buf text = {0};
    bool opened = sealed_open_secret(node, asked->sealed, &text);
    asked->succeeded = opened && totp_find(buf_bytes(&text), asked->in, call->procedure.wall_ms, asked->out);
    buf_wipe(&text);
    if (!opened) {
        sealed_log_unopened(node, "cannot verify a second factor", asked->sealed);
    }
}

static const struct module_service services[] = {{SERVICE_SEAL, serve_seal, .pure = true},
                                                 {SERVICE_OPEN_SECRET, serve_open, .pure = true},
                                                 {SERVICE_IDENTIFY_SECRET, serve_identify, .pure = true},
                                                 {SERVICE_MEMBER_SECRETS, serve_members, .pure = true},
                                                 {SERVICE_DERIVE, serve_derive, .pure = true},
                                                 {SERVICE_FIND_CODE, serve_find_code, .pure = true},
                                                 {0}};

struct module secret_services_module = {.services = services};
