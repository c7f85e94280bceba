/* A worker's cache of ids that it has seen to be channels of communities (node/exec/services/known_channels.c). An id
 * never becomes anything else, so entries do not expire. They spare a message the fetch that tells it from a direct
 * one. */
#ifndef BELFRY_ACTORS_SERVICES_KNOWN_CHANNELS_H
#define BELFRY_ACTORS_SERVICES_KNOWN_CHANNELS_H

#include "actors/procedure.h"

enum { SERVICE_KNOWN_CHANNEL = SERVICE_ID('c', 'h', 'a', 'n') };
struct known_channel_request {
    struct id channel;
    bool adds;
    bool is_known; /* the result */
};

/* True does not mean that the channel still exists. */
static inline bool procedure_knows_channel(struct procedure *p, struct id channel)
{
    struct known_channel_request request = {.channel = channel};
    procedure_ask(p, SERVICE_KNOWN_CHANNEL, &request);
    return request.is_known;
}

static inline void procedure_note_channel(struct procedure *p, struct id channel)
{
    procedure_ask(p, SERVICE_KNOWN_CHANNEL, &(struct known_channel_request){.channel = channel, .adds = true});
}

#endif
