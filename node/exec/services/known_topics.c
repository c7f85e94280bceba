/* The cache of actors/services/known_topics.h: a direct-mapped table for each worker. */
#include "actors/services/known_topics.h"

#include "node/base/map.h"
#include "node/core/module.h"
#include "node/exec/call.h"

/* A topic may have been recreated with fewer shards. Receives must not keep waiting for a former one that has no
 * leader, so an entry ends if its use is not followed by the settings within CONFIRM_MS. */
enum { SLOTS = 1024, CONFIRM_MS = 250 };

struct known_topic {
    uint64_t hash;
    unsigned shards;
    int64_t ends_ms; /* 0: confirmed since its last use */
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
        *slot = (struct known_topic){.hash = hash, .shards = request->shards};
    } else if (request->shards == 0 && slot->hash == hash) {
        int64_t now_ms = call->worker->worker.now_ms;
        slot->ends_ms = slot->ends_ms != 0 ? slot->ends_ms : now_ms + CONFIRM_MS;
        request->shards = now_ms < slot->ends_ms ? slot->shards : 0;
    }
}

static const struct module_service services[] = {{SERVICE_KNOWN_TOPIC, serve_known_topic, .pure = true}, {0}};

struct module known_topics_module = {.worker_size = SLOTS * sizeof(struct known_topic), .services = services};
