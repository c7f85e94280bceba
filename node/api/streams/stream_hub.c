#include "node/api/streams/stream_hub.h"

#include <pthread.h>
#include <stdlib.h>

#include "node/base/limits.h"
#include "node/base/map.h"

struct account_streams {
    struct id account;
    unsigned count;
};

struct stream_hub {
    pthread_mutex_t lock;
    struct map accounts;
};

static bool same_account(const void *item, const void *key)
{
    return id_eq(((const struct account_streams *)item)->account, *(const struct id *)key);
}

static void *stream_hub_new(struct node *node)
{
    (void)node;
    struct stream_hub *hub = mem_zalloc(sizeof *hub);
    CHECK(pthread_mutex_init(&hub->lock, NULL) == 0);
    map_init(&hub->accounts, same_account);
    return hub;
}

static void stream_hub_free(void *state)
{
    struct stream_hub *hub = state;
    CHECK(hub->accounts.len == 0);
    map_close(&hub->accounts);
    (void)pthread_mutex_destroy(&hub->lock);
    free(hub);
}

bool stream_hub_enter(const struct node *node, struct id account)
{
    struct stream_hub *hub = module_state(node, &stream_hub_module);
    uint64_t hash = map_hash(id_bytes(&account));
    CHECK(pthread_mutex_lock(&hub->lock) == 0);
    struct account_streams *row = map_find(&hub->accounts, hash, &account);
    if (row == NULL) {
        row = mem_zalloc(sizeof *row);
        row->account = account;
        map_add(&hub->accounts, hash, row);
    }
    bool room = row->count < LIMIT_STREAMS;
    row->count += room;
    CHECK(pthread_mutex_unlock(&hub->lock) == 0);
    return room;
}

void stream_hub_leave(const struct node *node, struct id account)
{
    struct stream_hub *hub = module_state(node, &stream_hub_module);
    uint64_t hash = map_hash(id_bytes(&account));
    CHECK(pthread_mutex_lock(&hub->lock) == 0);
    struct account_streams *row = map_find(&hub->accounts, hash, &account);
    CHECK(row != NULL && row->count > 0);
    if (--row->count == 0) {
        map_remove(&hub->accounts, hash, row);
        free(row);
    }
    CHECK(pthread_mutex_unlock(&hub->lock) == 0);
}

struct module stream_hub_module = {.create = stream_hub_new, .destroy = stream_hub_free};
