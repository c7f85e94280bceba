/* Gives procedures the node's --defaults. */
#include "actors/services/defaults.h"
#include "node/core/upgrade.h"
#include "node/exec/call.h"

static void serve_defaults(struct call *call, void *request)
{
    const struct node *node = call->worker->node;
    struct node_defaults *defaults = request;
    defaults->are_recommended = config_has_defaults(&node->config);
    defaults->version = upgrade_is_unknown(node) ? 0 : upgrade_version(node);
}

static const struct module_service services[] = {{SERVICE_DEFAULTS, serve_defaults, .pure = true}, {0}};

struct module defaults_service_module = {.services = services};
