/* Applies topic_handle.h to the topic that a request names. */
#include "actors/queue/procedures/client.h"

static struct topic_handle *handle_of(const struct procedure *p)
{
    return &((struct client *)p->state)->handle;
}

/* Every input begins like struct topic_in. */
static enum err locate(struct procedure *p)
{
    return topic_locate(p, handle_of(p), ((const struct topic_in *)p->in)->topic);
}

enum err client_find_to_publish(struct procedure *p)
{
    TRY(locate(p));
    return topic_open(p, handle_of(p), USE_PUBLISH, TOPIC_AS_IT_IS);
}

enum err client_find_to_consume(struct procedure *p)
{
    TRY(locate(p));
    return topic_open(p, handle_of(p), USE_CONSUME, TOPIC_AS_IT_IS);
}

enum err client_find_to_manage(struct procedure *p)
{
    TRY(locate(p));
    return topic_open(p, handle_of(p), USE_MANAGE, TOPIC_AS_IT_IS);
}

enum err client_find_fresh(struct procedure *p)
{
    TRY(locate(p));
    procedure_read(p, handle_of(p)->home);
    return OK;
}

enum err client_found(struct procedure *p)
{
    return topic_found(p, handle_of(p));
}

unsigned client_partition(const struct procedure *p, unsigned shard)
{
    return topic_partition(p, handle_of(p), shard);
}

bool client_is_spread(struct procedure *p)
{
    return topic_is_spread(p, handle_of(p));
}

struct address client_address(const struct procedure *p, unsigned shard)
{
    return topic_address(p, handle_of(p), shard);
}

enum err client_may(struct procedure *p, enum topic_use use)
{
    return topic_allows(&handle_of(p)->topic, &p->caller, use) ? OK : ERR_FORBIDDEN;
}

enum err client_refuse_group(struct procedure *p)
{
    return topic_refuse_group(p, handle_of(p));
}

bool client_skips(struct procedure *p, unsigned shard)
{
    return topic_skips(p, handle_of(p), shard);
}

enum err client_require_all(struct procedure *p, unsigned shards)
{
    for (unsigned shard = 0; shard < shards; shard++) {
        TRY(topic_require(p, handle_of(p), shard));
    }
    return OK;
}

enum err client_locate_message(const struct procedure *p, struct bytes text, struct address *out_address,
                               int64_t *out_id)
{
    const struct client *client = p->state;
    unsigned partition;
    uint64_t id;
    if (!queue_message_id_parse(text, &partition, &id) || id > INT64_MAX) {
        return ERR_NOT_FOUND;
    }
    for (unsigned shard = 0; shard < client->handle.shards; shard++) {
        if (client_partition(p, shard) == partition) {
            *out_address = client_address(p, shard);
            *out_id = (int64_t)id;
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}
