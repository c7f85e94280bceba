/* Splits, merges, encodes and decodes the lanes of an activity cursor. */
#include "actors/messages/activity_lanes.h"

#include "node/base/text.h"

uint64_t activity_lanes_partitions(const struct activity_lanes *lanes, unsigned lane)
{
    uint64_t rest = UINT64_MAX;
    for (unsigned i = 1; i <= lanes->last; i++) {
        rest &= ~lanes->list[i].partitions;
    }
    return lane == 0 ? rest : lanes->list[lane].partitions;
}

bool activity_lanes_split(struct activity_lanes *lanes, unsigned lane, uint64_t partitions)
{
    uint64_t all = activity_lanes_partitions(lanes, lane), moved = all & partitions;
    if (moved == 0 || moved == all || lanes->last + 1 == ACTIVITY_LANES_MAX) {
        return false;
    }
    lanes->list[lane].partitions &= ~moved;
    lanes->last++;
    lanes->list[lanes->last] = (struct activity_lane){moved, lanes->list[lane].cursor};
    return true;
}

void activity_lanes_merge(struct activity_lanes *lanes)
{
    for (unsigned i = lanes->last; i > 0; i--) {
        unsigned same = 0;
        while (lanes->list[same].cursor != lanes->list[i].cursor) {
            same++;
        }
        if (same < i) {
            lanes->list[same].partitions |= lanes->list[i].partitions;
            lanes->list[i] = lanes->list[lanes->last--];
        }
    }
}

void activity_lanes_encode(const struct activity_lanes *lanes, struct buf *out)
{
    buf_add_u64(out, lanes->list[0].cursor);
    for (unsigned i = 1; i <= lanes->last; i++) {
        buf_add_char(out, '_');
        buf_add_u64(out, lanes->list[i].partitions);
        buf_add_char(out, '_');
        buf_add_u64(out, lanes->list[i].cursor);
    }
}

enum err activity_lanes_decode(struct bytes text, struct activity_lanes *out)
{
    *out = (struct activity_lanes){0};
    TRY(cursor_parse(bytes_cut(&text, '_'), &out->list[0].cursor));
    while (text.ptr != NULL) {
        uint64_t partitions = 0;
        if (!text_parse_u64(bytes_cut(&text, '_'), &partitions) || text.ptr == NULL ||
            !activity_lanes_split(out, 0, partitions) || out->list[out->last].partitions != partitions) {
            return ERR_INVALID_CURSOR;
        }
        TRY(cursor_parse(bytes_cut(&text, '_'), &out->list[out->last].cursor));
    }
    return OK;
}
