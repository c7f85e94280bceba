/* Event streams that clients open under a name, and on which they hear what they ask for later, in requests of their
 * own (node/api/streams/hearing.c). The facade says what there is to hear (struct facade, hears).
 *
 * What is asked for becomes a source of the stream, read with the rights of whoever asked. When another account asks,
 * the client has changed its user: then nothing of the one before is heard any more. */
#ifndef BELFRY_NAMED_STREAMS_H
#define BELFRY_NAMED_STREAMS_H

#include "actors/facades/facade.h"
#include "node/api/streams/streams.h"
#include "node/core/module.h"

struct named_stream;
/* The stream is open, and gets a name. An older one with this name keeps what it hears, and gets nothing more. */
struct named_stream *named_stream_add(struct stream *stream, const struct facade *facade, struct id name);
/* Before the stream is closed. NULL: it had no name. */
void named_stream_remove(struct named_stream *named);

enum { HEARING_FACADE_BYTES = 16, HEARING_WHAT_BYTES = 200, HEARING_DATA_BYTES = 4096 };

/* Workers and nodes send it to each other as a struct hear_body (node/peers/bodies.h), with `what` and the data. */
struct hearing {
    char facade[HEARING_FACADE_BYTES];
    struct id stream;                /* none: it is an event for all streams */
    struct id account, session, jti; /* who wants to hear it: from the claims of his token */
    int64_t lifetime_s;
};
/* Takes a message apart; false: it is none. */
bool hearing_read(struct bytes message, struct hearing *out, struct bytes *out_what, struct bytes *out_data) MUST_USE;
/* Applies such a message to this worker's streams. */
void named_streams_hear(struct node_worker *worker, struct bytes message);

extern struct module named_streams_module;

#endif
