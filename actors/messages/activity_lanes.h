/* Where a stream stands in its account's activities. Normally that is one cursor. Activities from partitions that are
 * down cannot be shown yet, so these partitions get a lane: a cursor of their own, which stays behind while the others
 * go on. Lanes merge when their cursors meet.
 *
 * As text: the first lane's cursor, then _PARTITIONS_CURSOR for each further lane, all in decimal. */
#ifndef BELFRY_ACTORS_MESSAGES_ACTIVITY_LANES_H
#define BELFRY_ACTORS_MESSAGES_ACTIVITY_LANES_H

#include "actors/events/cursor.h"

enum { ACTIVITY_LANES_MAX = 4, ACTIVITY_LANES_CHARS = (2 * ACTIVITY_LANES_MAX - 1) * sizeof(struct cursor_text) };

/* All zero: one lane, before all activities. */
struct activity_lanes {
    unsigned last;
    struct activity_lane {
        uint64_t partitions; /* disjoint sets (stream_partition_bit); unused in the first lane, which has the rest */
        uint64_t cursor;
    } list[ACTIVITY_LANES_MAX];
};

uint64_t activity_lanes_partitions(const struct activity_lanes *lanes, unsigned lane);
/* Moves those of the lane's partitions that are in `partitions` to a new last lane. Returns false if that would leave
 * either lane empty, or if there is no room. */
bool activity_lanes_split(struct activity_lanes *lanes, unsigned lane, uint64_t partitions);
void activity_lanes_merge(struct activity_lanes *lanes);

void activity_lanes_encode(const struct activity_lanes *lanes, struct buf *out);
/* Errors: ERR_INVALID_CURSOR. */
enum err activity_lanes_decode(struct bytes text, struct activity_lanes *out) MUST_USE;

#endif
