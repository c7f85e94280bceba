/* How much new data a node can take before it refuses all writes. */
#ifndef BELFRY_STORAGE_ROOM_H
#define BELFRY_STORAGE_ROOM_H

#include <stdint.h>

/* In bytes; ROOM_AMPLE unless space is running short. */
struct storage_room {
    int64_t disk;  /* above --disk-reserve-mib, with the free pages of the state file */
    int64_t state; /* below --state-quota-mib */
};
#define ROOM_AMPLE INT64_MAX

#endif
