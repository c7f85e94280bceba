/* Why a group has dropped messages: its counter `dropped`, by rule (ROW_DROPS). Since DROP_REASONS_SINCE. */
#ifndef BELFRY_ACTORS_QUEUE_DROPS_H
#define BELFRY_ACTORS_QUEUE_DROPS_H

#include "actors/queue/rows/topic.h"

/* Stored, so add only at DROP_REASONS. drop_counts_fields has their names, in this order. */
enum drop_reason {
    DROP_RETENTION,
    DROP_OVERFLOW,
    DROP_IDLE_GROUP,
    DROP_DELETED,
    DROP_DEAD_LETTER_RETENTION,
    DROP_UNDELIVERABLE_LIMIT,
    DROP_ERASED_IN_FLIGHT,
    DROP_UNDELIVERABLE_CHILD, /* since FORK_STEPS_SINCE */
    DROP_REASONS,
    DROP_UNCOUNTED = DROP_REASONS, /* the group loses no work */
    /* These ends have counters of their own. */
    DROP_AS_EXPIRED,
    DROP_AS_ACKED,
};
struct drop_counts {
    struct fieldset set;
    int64_t by[DROP_REASONS];
};
extern const struct field drop_counts_fields[];

struct queue;
struct queue_group;
/* Counts a message that the group loses unfinished. */
void drops_count(struct queue_group *group, enum drop_reason reason);
/* A part of queue_save. */
enum err drops_save(struct queue *queue, struct queue_group *group) MUST_USE;
/* Adds the group's stored counts to `sum`. */
enum err drops_add_stored(struct rows *rows, uint64_t tid, uint32_t gid, struct drop_counts *sum) MUST_USE;

#endif
