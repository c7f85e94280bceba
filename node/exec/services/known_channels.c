/* The cache of actors/services/known_channels.h: a direct-mapped table for each worker. */
#include "actors/services/known_channels.h"

#include "node/base/map.h"
#include "node/core/module.h"
#include "node/exec/call.h"

enum { SLOTS = 16384 };

extern struct module known_channels_module;

static void serve_known_channel(struct call *call, void *raw)
{
    struct known_channel_request *request = raw;
    struct id *slots = module_worker_state(call->worker, &known_channels_module);
    struct id *slot = &slots[map_hash(id_bytes(&request->channel)) % SLOTS];
    if (request->adds) {
        *slot = request->channel;
    }
    request->is_known = id_eq(*slot, request->channel);
}

static const struct module_service services[] = {{SERVICE_KNOWN_CHANNEL, serve_known_channel, .pure = true}, {0}};

struct module known_channels_module = {.worker_size = SLOTS * sizeof(struct id), .services = services};
