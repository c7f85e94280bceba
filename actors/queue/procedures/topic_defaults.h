/* Names a new topic's defaults (reducers/new_topic.h) in its command, while the cluster's version is below
 * TOPIC_DEFAULTS_SINCE and so its reducers do not add them.
 *
 * A PUT also changes a topic, and only its reducer knows which of the two happens: another request may create or delete
 * the topic after the procedure has looked. So the procedure sends either a command that only creates, with the
 * defaults, or one that only changes, without them. If it has guessed wrong, nothing is written, and it sends the
 * other. Thus every new topic gets the defaults, and no existing one does. */
#ifndef BELFRY_ACTORS_QUEUE_TOPIC_DEFAULTS_H
#define BELFRY_ACTORS_QUEUE_TOPIC_DEFAULTS_H

#include "actors/queue/queue.h"

struct topic_defaults {
    bool expects_new; /* the guess; the procedure makes the first one */
    bool is_guessing; /* `command` was sent */
    unsigned misses;
    struct put_topic command;
};

/* Returns the command to send for `put` of `topic`: `put` itself, unless it is a PUT_ANY and the defaults apply. */
const struct put_topic *topic_defaults_apply(struct procedure *p, struct topic_defaults *defaults,
                                             const struct topic *topic, const struct put_topic *put);
/* In the step after the command: whether the guess was wrong, and the step before must be repeated. Errors:
 * ERR_OVERLOADED. */
enum err topic_defaults_check(const struct procedure *p, struct topic_defaults *defaults, bool *out_missed) MUST_USE;

#endif
