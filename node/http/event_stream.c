#include "node/http/event_stream.h"

/* If a node, or a proxy before it, stops or dies, its clients do not all come to the others in one moment. A client
 * that does not resume misses what happens meanwhile, so it comes soon. But not at once: Beep's gives up after five
 * attempts, and these should outlast a restart. */
enum { RETRY_MS = 500, RETRY_SPREAD_MS = 9500, SOON_MS = 2000, SOON_SPREAD_MS = 500 };

void event_stream_retry(struct buf *out, bool resumes, uint64_t chance)
{
    uint64_t ms = resumes ? RETRY_MS + chance % RETRY_SPREAD_MS : SOON_MS + chance % SOON_SPREAD_MS;
    buf_printf(out, "retry: %u\n\n", (unsigned)ms);
}

void event_stream_id(struct buf *out, struct bytes cursor)
{
    if (cursor.len > 0) {
        buf_add_lit(out, "id: ");
        buf_add_bytes(out, cursor);
        buf_add_char(out, '\n');
    }
}

void event_stream_add(struct buf *out, struct bytes events)
{
    struct listed_event event;
    while (event_list_next(&events, &event)) {
        event_stream_id(out, event.cursor);
        if (event.type.len > 0) {
            buf_add_lit(out, "event: ");
            buf_add_bytes(out, event.type);
            buf_add_char(out, '\n');
        }
        buf_add_lit(out, "data: ");
        buf_add_bytes(out, event.data);
        buf_add_lit(out, "\n\n");
    }
}
