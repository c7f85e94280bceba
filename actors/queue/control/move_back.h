/* Returns a dead letter only to the group in which it died. Since MOVE_BACK_SINCE.
 *
 * In the dead-letter topic, its metadata has origin_topic and origin_group. A move to that topic sets only_group. The
 * stored message keeps QUEUE_MESSAGE_MOVED, and other groups pass it as they pass an expired one.
 *
 * Its destinations wait in origin_slip, with their publisher, so an acknowledgement in the dead-letter topic forwards
 * nothing. A move restores them when the message arrives in the topic where it died, if it began with resumes_slips.
 * Since MOVED_SLIP_SINCE a move restores them in any topic, and carries those of other messages in the same way.
 * But if the message has died again in a dead-letter topic, and only returns there, they keep waiting.
 *
 * Older dead letters have only their headers, which a publisher can forge. These count if only the owner may publish
 * to the dead-letter topic, and if the group still sends its dead letters there (claimed_via). */
#ifndef BELFRY_ACTORS_QUEUE_MOVE_BACK_H
#define BELFRY_ACTORS_QUEUE_MOVE_BACK_H

#include "actors/queue/rows/group.h"

/* Prepares a message of a move, and returns its destination: `to`, or else its origin, which is empty if unknown. */
struct bytes move_back_address(const struct queue *queue, struct bytes to, bool resumes_slips,
                               struct queue_message *message);
/* At the destination. Errors: ERR_FORBIDDEN. */
enum err move_back_admit(struct queue *queue, struct queue_message *message) MUST_USE;
/* Once it is stored: groups that have nothing else to receive pass it now, so that their depth stays 0. */
enum err move_back_pass_others(struct queue *queue, const struct queue_message *message) MUST_USE;
/* The only group that gets this stored message; empty: all. It points into the message. */
struct bytes move_back_group(const struct queue_message *message);

static inline bool move_back_excludes(const struct queue_message *message, struct bytes group)
{
    return (message->flags & QUEUE_MESSAGE_MOVED) != 0 && !bytes_eq(move_back_group(message), group);
}

#endif
