/* Tells procedures which partitions have no leader (actors/services/leaders.h). */
#include "actors/services/leaders.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/exec/reads/leaderless.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"

static void serve(struct call *call, void *raw)
{
    struct unreachable_request *request = raw;
    const struct node *node = call->worker->node;
    if (request->partition < node->partitions_len && (partitions_any_remote(node) || halts_any(node))) {
        request->is_unreachable = leaderless_now(node, request->partition);
        request->is_down = leaderless_is_down(node, request->partition);
    }
}

static const struct module_service services[] = {{SERVICE_UNREACHABLE, serve, true}, {0}};

struct module leader_service_module = {.needs_storage = true, .services = services};
