#include "actors/events/stream.h"

#include "actors/events/cursor.h"
#include "actors/events/events.h"

const struct field events_stream_fields[] = {FIELD_CURSOR(1, events_stream_in), FIELDS_END};

enum err events_stream(struct query_context *ctx, const void *raw, uint64_t *cursor, size_t room, struct buf *out)
{
    const struct events_stream_in *in = raw;
    struct id account = ctx->caller.account;
    struct rows *rows = ctx->rows(ctx, id_partition(account));
    if (*cursor == STREAM_BEGIN && in->cursor.len > 0) {
        TRY(cursor_parse(in->cursor, cursor));
    } else if (*cursor == STREAM_BEGIN) {
        return events_newest(rows, account, cursor); /* nothing is behind it yet */
    }
    HINT(rows, PROBE_EVENTS, .account = account, .number = (int64_t)*cursor, .limit = (int64_t)room);
    return events_write(rows, account, cursor, room, out);
}

enum err probe_events(const struct probe *probe, const struct hint *hint)
{
    uint64_t cursor = (uint64_t)hint->number;
    struct buf events = {0};
    enum err err = events_write(probe->rows, hint->account, &cursor, (size_t)hint->limit, &events);
    buf_free(&events);
    return err;
}
