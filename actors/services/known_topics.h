/* A worker's cache of how many shards a topic had when its settings were last fetched
 * (node/exec/services/known_topics.c). With it a receive fetches the shards together with the settings. A wrong entry
 * never changes what is received. */
#ifndef BELFRY_ACTORS_SERVICES_KNOWN_TOPICS_H
#define BELFRY_ACTORS_SERVICES_KNOWN_TOPICS_H

#include "actors/procedure.h"

enum { SERVICE_KNOWN_TOPIC = SERVICE_ID('t', 'o', 'p', 'c') };
struct known_topic_request {
    struct bytes topic;
    unsigned shards; /* the number to store; 0: look it up, and return it here */
};

/* 0: unknown. */
static inline unsigned procedure_known_shards(struct procedure *p, struct bytes topic)
{
    struct known_topic_request request = {.topic = topic};
    procedure_ask(p, SERVICE_KNOWN_TOPIC, &request);
    return request.shards;
}

static inline void procedure_note_shards(struct procedure *p, struct bytes topic, unsigned shards)
{
    procedure_ask(p, SERVICE_KNOWN_TOPIC, &(struct known_topic_request){topic, shards});
}

#endif
