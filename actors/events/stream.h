/* The caller's event log as a stream: GET /v1/events, which also tells of channels (actors/messages/live.h). */
#ifndef BELFRY_ACTORS_EVENTS_STREAM_H
#define BELFRY_ACTORS_EVENTS_STREAM_H

#include "actors/hint.h"
#include "actors/kind.h"

/* Behind which event the stream begins; empty: from now on. */
struct events_stream_in {
    struct fieldset set;
    struct bytes cursor;
};
extern const struct field events_stream_fields[];
enum err events_stream(struct query_context *ctx, const void *in, uint64_t *cursor, size_t room,
                       struct buf *out) MUST_USE;
enum err probe_events(const struct probe *probe, const struct hint *hint);

#endif
