/* Tells procedures where they cannot write: in partitions without a leader, and on a read-only node. */
#include "actors/services/leaders.h"
#include "actors/services/read_only_node.h"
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

static void serve_read_only(struct call *call, void *request)
{
    *(bool *)request = call->worker->node->config.read_only;
}

static const struct module_service services[] = {
    {SERVICE_UNREACHABLE, serve, true}, {SERVICE_READ_ONLY, serve_read_only, true}, {0}};

struct module leader_service_module = {.needs_storage = true, .services = services};
