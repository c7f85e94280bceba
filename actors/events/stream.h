/* The probe for a stream (actors/messages/live.h) whose account's event log is on another node. */
#ifndef BELFRY_ACTORS_EVENTS_STREAM_H
#define BELFRY_ACTORS_EVENTS_STREAM_H

#include "actors/hint.h"
#include "actors/kind.h"

enum err probe_events(const struct probe *probe, const struct hint *hint);

#endif
