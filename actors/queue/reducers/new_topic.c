/* Adds the defaults to a topic that a PUT creates. */
#include "actors/queue/reducers/new_topic.h"

#define ADD(name, value)                                           \
    if (!FIELD_HAS(topic_fields, topic, struct topic, name)) {     \
        FIELD_SET(topic_fields, topic, struct topic, name, value); \
    }

void new_topic_add_defaults(struct topic *topic)
{
    NEW_TOPIC_DEFAULTS(ADD)
}
