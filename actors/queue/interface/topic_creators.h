/* Who may create a topic, or be given one. */
#ifndef BELFRY_ACTORS_QUEUE_TOPIC_CREATORS_H
#define BELFRY_ACTORS_QUEUE_TOPIC_CREATORS_H

#include "actors/queue/queue.h"

/* Applies --topic-creators to the caller. Errors: ERR_FORBIDDEN. */
enum err topic_check_creator(struct procedure *p) MUST_USE;
/* The same for a beanstalkd client. The operator has opened that listener for programs, so they count as bots. */
enum err topic_check_tube_creator(const struct procedure *p) MUST_USE;
/* Responds to a caller whom topic_check_creator has refused, with the remedies. */
enum err topic_refuse_creator(struct procedure *p) MUST_USE;
/* For a transfer: sets put->owner_pays if the caller is one of --topic-provisioners. */
enum err topic_apply_provisioners(struct procedure *p, struct put_topic *put) MUST_USE;
/* Checks that the new owner could accept the topic, and does not block the caller. Needs a read of all partitions.
 * Errors: ERR_LIMIT_REACHED, ERR_FORBIDDEN. */
enum err topic_check_receiver(struct procedure *p, struct id receiver, int64_t partitions) MUST_USE;

#endif
