/* Events as Server-Sent Events, the media type text/event-stream (WHATWG HTML section 9.2). */
#ifndef BELFRY_HTTP_EVENT_STREAM_H
#define BELFRY_HTTP_EVENT_STREAM_H

#include "node/base/event_list.h"

/* Appends the block that says when a client comes back whose stream has ended. resumes: it is told then what it has
 * missed. chance: any random number. */
void event_stream_retry(struct buf *out, bool resumes, uint64_t chance);
/* Appends an `id` line to the block that follows, unless the cursor is empty. */
void event_stream_id(struct buf *out, struct bytes cursor);
/* Appends the blocks of all events of a list. */
void event_stream_add(struct buf *out, struct bytes events);

#endif
