/* Events for clients, one behind the other, as an operation gives them that streams (OP_STREAM in actors/kind.h). They
 * do not know how they reach a client: the protocol of its connection frames them, as Server-Sent Events
 * (node/http/event_stream.h) or as frames of a WebSocket (node/api/streams/socket.h). */
#ifndef BELFRY_BASE_EVENT_LIST_H
#define BELFRY_BASE_EVENT_LIST_H

#include "node/base/bytes.h"

struct listed_event {
    struct bytes type;   /* "reminder.fired" */
    struct bytes cursor; /* the client goes on behind this event with it; empty: it has none */
    struct bytes data;   /* one JSON value */
};

/* Appends an event but for its data. Whoever calls it appends the data to the same buffer, and ends the event with what
 * this returned. Type and cursor have no line breaks. */
size_t event_list_begin(struct buf *list, const char *type, struct bytes cursor) MUST_USE;
void event_list_end(struct buf *list, size_t event);
/* Takes the first event off; false: there is none. */
bool event_list_next(struct bytes *list, struct listed_event *out) MUST_USE;

/* The type of an entry without data that may open a stream's first list. Its cursor is where the stream begins. */
#define EVENT_LIST_START "stream.start"
/* Takes that entry off, and returns its cursor; empty: the list has none. */
struct bytes event_list_take_start(struct bytes *list);

#endif
