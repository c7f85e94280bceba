/* The defaults of a topic that a PUT creates.
 *
 * They are not those of topic_settings.h, which say what a missing setting means in a stored row, an old log entry or
 * an export, and so can never change. These are written into the new topic instead, as if its request had named them.
 *
 * Only a PUT_ANY gets them, from TOPIC_DEFAULTS_SINCE on. A PUT_MAKE creates exactly what it names: so SQS queues and
 * tubes keep the retries of their protocols. */
#ifndef BELFRY_ACTORS_QUEUE_NEW_TOPIC_H
#define BELFRY_ACTORS_QUEUE_NEW_TOPIC_H

#include "actors/queue/rows/topic.h"

/* X(name, value). With these, a job that always fails is retried for about eight days. A reducer writes them, so a
 * change needs a command version. */
#define NEW_TOPIC_DEFAULTS(X)             \
    X(scope_by_tenant, true)              \
    X(max_attempts, 25)                   \
    X(backoff_ms, 1000)                   \
    X(backoff_max_ms, 24LL * 3600 * 1000) \
    X(backoff_jitter_percent, 20)         \
    X(retry_last_after, 3)

/* Sets those that the topic does not name. */
void new_topic_add_defaults(struct topic *topic);

#endif
