/* Routes an exported message to a topic with another number of partitions, as a publish would, so that its key keeps
 * its order and its unique_id is still found. The result depends only on the message: every part of a file, and every
 * repetition, sends it to the same shard. */
#ifndef BELFRY_ACTORS_QUEUE_REPARTITION_H
#define BELFRY_ACTORS_QUEUE_REPARTITION_H

#include "actors/queue/export/exported.h"

/* Whether a topic with so many partitions can have the message where it says. */
bool exported_message_is_placed(const struct exported_message *message, int64_t partitions);
/* New digests are arena memory. */
void exported_message_repartition(struct exported_message *message, int64_t from, int64_t to, bool scope_by_tenant,
                                  struct arena *arena);

#endif
