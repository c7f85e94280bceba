/* Chooses the shard at which a receive begins, so that priorities and tenants' turns count across partitions.
 *
 * The choice is only a preference. It reads without a barrier, and each shard's reducer decides what it delivers. */
#ifndef BELFRY_ACTORS_QUEUE_SHARD_CHOICE_H
#define BELFRY_ACTORS_QUEUE_SHARD_CHOICE_H

#include "actors/queue/interface/topic_handle.h"

/* What a group could get from a shard now. */
struct shard_offer {
    bool has_messages;
    uint32_t priority;                /* of the most urgent one */
    bool has_priorities, has_tenants; /* among all that the shard retains */
    bool orders_by_load;              /* the group has TENANT_ORDER_FEWEST_IN_FLIGHT */
    int64_t load;                     /* of the tenant whose turn it is */
};
enum err shard_offer_find(struct command_context *reader, struct bytes topic, struct bytes group,
                          struct shard_offer *out) MUST_USE;

/* Moves *shard on to the first one with the most urgent message, and among those the least load. A batch comes from one
 * shard, so with an order by load *max is cut to that shard's part. Only shards in `partitions` are compared
 * (stream_partition_bit). is_random: *shard was drawn by chance, and is drawn again if others are better. */
enum err shard_choose(struct procedure *p, const struct topic_handle *handle, struct bytes group, uint64_t partitions,
                      bool is_random, unsigned *shard, uint32_t *max) MUST_USE;
/* The same for a consumer whose last batch came from *shard. To stay there saves it a command. */
enum err shard_choose_next(struct procedure *p, const struct topic_handle *handle, struct bytes group,
                           unsigned *shard) MUST_USE;

#endif
