/* Tells procedures which partitions have no leader (actors/services/leaders.h). */
#include "actors/services/leaders.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/partition/partition.h"

static void serve(struct call *call, void *raw)
{
    struct unreachable_request *request = raw;
    const struct node *node = call->worker->node;
    if (request->partition < node->partitions_len) {
        const struct partition *partition = &node->partitions[request->partition];
        request->is_unreachable = partition_is_remote(partition) && atomic_load(&partition->leader_replica) == 0;
    }
}

static const struct module_service services[] = {{SERVICE_UNREACHABLE, serve, true}, {0}};

struct module leader_service_module = {.services = services};
