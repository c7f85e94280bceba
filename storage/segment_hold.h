/* Holds entries in the log beyond keep_bytes, for a replica that is getting a snapshot and needs them afterwards. */
#ifndef BELFRY_STORAGE_SEGMENT_HOLD_H
#define BELFRY_STORAGE_SEGMENT_HOLD_H

#include <stdint.h>

struct segments; /* storage/segments.h */

#define SEGMENTS_HOLD_NOTHING UINT64_MAX

/* Any thread: segments_drop keeps the group's entries after `index`, in place of what was held before. A hold is
 * bounded: it keeps at most a tenth of the file system, and nothing when the disk is short of its reserve. */
void segments_hold(struct segments *log, uint16_t group, uint64_t index);

#endif
