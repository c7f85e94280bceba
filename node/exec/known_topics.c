/* The cache of actors/services/known_topics.h: a direct-mapped table for each worker. */
#include "actors/services/known_topics.h"

#include "node/base/map.h"
#include "node/core/module.h"
#include "node/exec/call.h"

enum { SLOTS = 1024 };

struct known_topic {
    uint64_t hash;
    unsigned shards;
};

extern struct module known_topics_module;

static void serve_known_topic(struct call *call, void *raw)
{
    struct known_topic_request *request = raw;
    struct known_topic *slots = module_worker_state(call->worker, &known_topics_module);
    uint64_t hash = map_hash(request->topic);
    struct known_topic *slot = &slots[hash % SLOTS];
    /* A topic with one shard gains nothing here, so it evicts no other. */
    if (request->shards > 1 || (request->shards == 1 && slot->hash == hash)) {
        *slot = (struct known_topic){hash, request->shards};
    }
    request->shards = slot->hash == hash ? slot->shards : 0;
}

static const struct module_service services[] = {{SERVICE_KNOWN_TOPIC, serve_known_topic, .pure = true}, {0}};

struct module known_topics_module = {.worker_size = SLOTS * sizeof(struct known_topic), .services = services};
