/* Converts a layout to its row in the system partition, and back. */
#ifndef BELFRY_LAYOUT_ROW_H
#define BELFRY_LAYOUT_ROW_H

#include "actors/system/layout.h"
#include "cluster/layout.h"

/* The row points into *storage, which must be empty. */
void layout_row_encode(const struct layout *layout, struct id cluster, struct buf *storage, struct system_layout *out);
/* A row of another cluster, or one whose parts do not fit together, gives a layout with its epoch and copies, and
 * without nodes. Then no group moves, and the next layout replaces it. */
void layout_row_decode(const struct system_layout *row, struct id cluster, unsigned partitions, struct layout *out);

#endif
