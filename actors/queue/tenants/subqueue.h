/* A subqueue is a topic's messages of one tenant and one priority. The topic indexes them once for all groups, and each
 * group has a position in it (queue.md, "Tenants"). */
#ifndef BELFRY_ACTORS_QUEUE_SUBQUEUE_H
#define BELFRY_ACTORS_QUEUE_SUBQUEUE_H

#include "actors/queue/tenants/tenant.h"

struct subqueue_id {
    uint64_t tenant;
    uint32_t priority;
};
static inline struct subqueue_id subqueue_of(const struct queue_message *message)
{
    return (struct subqueue_id){message->tenant_hash, message->priority};
}
/* Reads an id that is part of a key. */
struct subqueue_id subqueue_id_read(const uint8_t *at);
struct queue_key subqueue_key(const struct queue *queue, enum queue_row row, struct subqueue_id id);
/* Walks the ROW_SUBQUEUE or ROW_SUBQUEUE_ENTRY rows of a tenant. Their keys go on with the priority. */
struct walk subqueues_of_tenant(const struct queue *queue, enum queue_row row, uint64_t tenant);
struct queue_key subqueue_newest_key(const struct queue *queue, uint64_t number, struct subqueue_id id);

/* ROW_SUBQUEUE. It exists while the topic retains one of its messages. */
struct subqueue {
    struct fieldset set;
    int64_t appended, retained;
    int64_t newest; /* the number of the last one appended, which may be erased */
};
/* Errors: ERR_NOT_FOUND, with *out zero. */
enum err subqueue_find(struct queue *queue, struct subqueue_id id, struct subqueue *out) MUST_USE;
/* Indexes the topic's newest message. */
enum err subqueue_append(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
/* Removes an erased message. is_claimed: a group may not have taken it; all groups must then be loaded. */
enum err subqueue_remove(struct queue *queue, struct subqueue_id id, uint64_t number, bool is_claimed) MUST_USE;
/* The first message with the number `from` or a greater one, and how many were appended before it. Errors:
 * ERR_NOT_FOUND. */
enum err subqueue_seek(struct queue *queue, struct subqueue_id id, uint64_t from, uint64_t *out_number,
                       int64_t *out_ordinal) MUST_USE;

/* Moves *number on, or back, to the nearest message of the tenant. It stays if the tenant has so many priorities that a
 * scan is cheaper. Errors: ERR_NOT_FOUND. */
enum err subqueues_skip_others(struct queue *queue, uint64_t tenant, bool goes_back, uint64_t *number) MUST_USE;

/* ROW_POSITION. A group without the row has taken nothing since its start. */
struct subqueue_position {
    struct fieldset set;
    int64_t cursor; /* messages before this number are taken */
    int64_t passed; /* appended messages that are taken or erased */
    /* What the tenant's rows know: the first untaken message (0: none), and how many there are. */
    int64_t head, counted;
};
struct subqueue_view {
    struct subqueue_id id;
    struct subqueue subqueue;
    struct subqueue_position position;
};
static inline int64_t subqueue_untaken(const struct subqueue_view *view)
{
    return view->subqueue.appended - view->position.passed;
}
/* Only reads. Errors: ERR_NOT_FOUND. */
enum err subqueue_view(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                       struct subqueue_view *out) MUST_USE;
/* The group's first untaken message. Errors: ERR_NOT_FOUND. */
enum err subqueue_head(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                       uint64_t *out) MUST_USE;
enum err subqueue_has_taken(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                            uint64_t number, bool *out) MUST_USE;
/* The group takes its head. */
enum err subqueue_pass(struct queue *queue, struct queue_group *group, struct subqueue_id id, uint64_t number) MUST_USE;
/* Counts new messages for the tenant, which gives it a turn. */
enum err subqueue_sync(struct queue *queue, struct queue_group *group, struct subqueue_id id) MUST_USE;
/* For a repair, after the index is rebuilt: sets a position of which the tenant's rows know nothing. */
enum err subqueue_reset(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                        uint64_t cursor) MUST_USE;

/* Sets the topic's TIME_CATCH_UP; 0: none. */
enum err subqueues_catch_up_at(struct queue *queue, int64_t at) MUST_USE;
/* Has all groups catch up within LIMIT_TENANT_LAG_MS, also those that nobody receives from. */
enum err subqueues_catch_up_soon(struct queue *queue) MUST_USE;

#endif
