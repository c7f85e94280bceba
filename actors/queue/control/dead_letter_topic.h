/* A group's dead-letter topic. A message that dies there is a dead letter whose time is due at once; the alarm then
 * sends it on as a routing slip does, exactly once (routing_slip.h). */
#ifndef BELFRY_ACTORS_QUEUE_DEAD_LETTER_TOPIC_H
#define BELFRY_ACTORS_QUEUE_DEAD_LETTER_TOPIC_H

#include "actors/queue/rows/group.h"
#include "actors/queue/rows/returned.h"

/* ROW_DEAD_LETTER_TOPIC. */
struct dead_letter_topic {
    struct id sender; /* who owned the source topic when it was set */
    struct bytes name;
};
/* In whose name messages are moved. */
static inline struct caller dead_letter_sender(struct id owner)
{
    return (struct caller){.account = owner, .role = id_is_none(owner) ? ROLE_ADMIN : ROLE_USER};
}
/* The name points into the row. Errors: ERR_NOT_FOUND, also if the topic has another owner now. */
enum err dead_letter_topic_find(struct rows *rows, const struct topic *topic, uint32_t gid,
                                struct dead_letter_topic *out) MUST_USE;
/* The same for a group and its topic by their names, in the topic's home partition. */
enum err dead_letter_topic_of(struct rows *rows, struct bytes topic, struct bytes group,
                              struct dead_letter_topic *out) MUST_USE;
/* An empty name removes it. */
enum err dead_letter_topic_put(struct queue *queue, struct queue_group *group,
                               const struct dead_letter_topic *target) MUST_USE;

static inline bool dead_letter_is_moving(const struct dead *dead)
{
    return dead->until == dead->at;
}
/* Sends a copy of the message to that topic, without its time to live and its destinations. */
enum err dead_letter_send(struct queue *queue, struct queue_group *group, uint64_t number, struct queue_message message,
                          const struct dead_letter_topic *target, struct returned_past past) MUST_USE;
/* Sends such a dead letter on. If the group has no dead-letter topic any more, it stays as any other. */
enum err dead_letter_move(struct queue *queue, struct queue_group *group, uint64_t number,
                          const struct dead *dead) MUST_USE;

#endif
