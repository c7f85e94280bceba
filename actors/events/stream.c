#include "actors/events/stream.h"

#include "actors/events/events.h"

enum err probe_events(const struct probe *probe, const struct hint *hint)
{
    uint64_t cursor = (uint64_t)hint->number;
    struct buf events = {0};
    enum err err = events_write(probe->rows, hint->account, &cursor, (size_t)hint->limit, &events);
    buf_free(&events);
    return err;
}
