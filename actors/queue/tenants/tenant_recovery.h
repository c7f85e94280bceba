/* Checks and rebuilds the rows of tenants. All follow from messages, pending rows and deliveries, except the cursors of
 * positions. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_RECOVERY_H
#define BELFRY_ACTORS_QUEUE_TENANT_RECOVERY_H

#include "actors/queue/tenants/turns.h"

/* Errors of the checks: ERR_CORRUPT, or ERR_NOT_FOUND for a missing row. */
enum err tenants_check_topic(struct queue *queue) MUST_USE;
enum err tenants_check_group(struct queue *queue, struct queue_group *group) MUST_USE;
enum err tenants_check_time(struct queue *queue, struct queue_group *group, uint64_t hash, int64_t at) MUST_USE;

/* Erases the topic's index, before its messages are indexed again. */
enum err tenants_reset_topic(struct queue *queue) MUST_USE;
/* Keeps only the group's limits and cursors, before its messages are placed again. */
enum err tenants_reset_group(struct queue *queue, struct queue_group *group) MUST_USE;

#endif
