/* The consumers of a group. One that gives a name has a row (ROW_CONSUMER_NAME), and its deliveries carry a label that
 * derives from the name. Streams and webhooks are known by the deliveries that they hold. */
#ifndef BELFRY_ACTORS_QUEUE_CONSUMERS_H
#define BELFRY_ACTORS_QUEUE_CONSUMERS_H

#include "actors/queue/queue.h"

/* For struct delivery.consumer: it has CONSUMER_LABEL. */
uint64_t consumer_label(struct bytes name);
/* Whether the consumer's row is missing or due to be written again. */
enum err consumer_is_stale(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t label, int64_t now_ms,
                           bool *out) MUST_USE;
/* Records a receive of this consumer. */
enum err consumer_note(struct queue *queue, struct queue_group *group, struct bytes name, uint64_t label) MUST_USE;

enum { CONSUMER_REFRESH_MS = 20000 };
/* The time of the last recorded receive, from a ROW_CONSUMER_NAME. */
int64_t consumer_seen_at(struct bytes row);

#endif
