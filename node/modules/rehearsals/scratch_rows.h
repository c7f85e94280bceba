/* Writable rows over a snapshot. Writes stay in memory, where later reads find them, and are discarded at the end. A
 * put also looks its key up in the snapshot, as the state writer will. Beyond its bounds, every access fails with
 * ERR_IO. */
#ifndef BELFRY_REHEARSALS_SCRATCH_ROWS_H
#define BELFRY_REHEARSALS_SCRATCH_ROWS_H

#include "node/base/rows.h"
#include "storage/overlay.h"

enum { SCRATCH_ACCESSES_MAX = 2048, SCRATCH_BYTES_MAX = 256 << 10 };

struct scratch_rows {
    struct rows rows;
    struct rows *snapshot;
    struct overlay *changes;
    atomic_size_t bytes; /* of the changes */
    size_t accesses;
};

void scratch_rows_init(struct scratch_rows *scratch, struct rows *snapshot);
void scratch_rows_close(struct scratch_rows *scratch);

#endif
