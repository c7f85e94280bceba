/* The cache of actors/services/known_usage.h: a direct-mapped table that the workers share. It holds no zeros. */
#include "actors/services/known_usage.h"

#include <stdlib.h>

#include "node/base/map.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/exec/call_remote.h"
#include "node/partition/partition.h"

enum { SLOTS = 32768 };

struct known_usage {
    pthread_mutex_t mutex;
    struct known_counter {
        uint64_t hash;
        int64_t used;
    } * slots; /* allocated for the first counter */
};

extern struct module known_usage_module;

static uint64_t hash_of(const struct usage_counter *counter)
{
    const struct {
        struct id account;
        uint32_t table, partition;
    } key = {counter->account, counter->table, counter->partition};
    return map_hash(bytes_of(&key, sizeof key));
}

static void serve(struct call *call, void *raw)
{
    struct known_usage_request *request = raw;
    struct known_usage *known = module_state(call->worker->node, &known_usage_module);
    if (request->stores && (!partitions_any_remote(call->worker->node) || call_has_missed(call))) {
        return;
    }
    uint64_t hash = hash_of(&request->counter);
    CHECK(pthread_mutex_lock(&known->mutex) == 0);
    if (known->slots == NULL) {
        known->slots = mem_zalloc(SLOTS * sizeof *known->slots);
    }
    struct known_counter *slot = &known->slots[hash % SLOTS];
    if (request->stores && (request->used > 0 || slot->hash == hash)) {
        *slot = (struct known_counter){hash, request->used};
    } else if (slot->hash == hash) {
        request->used = slot->used;
    }
    CHECK(pthread_mutex_unlock(&known->mutex) == 0);
}

static void *create(struct node *node)
{
    struct known_usage *known = mem_zalloc(sizeof *known);
    (void)node;
    CHECK(pthread_mutex_init(&known->mutex, NULL) == 0);
    return known;
}

static void destroy(void *state)
{
    struct known_usage *known = state;
    (void)pthread_mutex_destroy(&known->mutex);
    free(known->slots);
    free(known);
}

static const struct module_service services[] = {{SERVICE_KNOWN_USAGE, serve, .pure = true}, {0}};

struct module known_usage_module = {.create = create, .destroy = destroy, .services = services};
