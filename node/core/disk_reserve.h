/* Decides whether the disk is full. Reusable pages of the state file count towards --disk-reserve-mib, but only for a
 * part of it: the log, checkpoints and uploaded files cannot use them (docs/operations/disk-space.md). */
#ifndef BELFRY_DISK_RESERVE_H
#define BELFRY_DISK_RESERVE_H

#include "node/core/node.h"

/* Measures the free space and returns whether it is below the reserve. On the first worker, or before it starts. */
bool disk_reserve_is_breached(struct node *node);
/* Returns whether the disk has room for a part of an uploaded file. Any thread. */
bool disk_reserve_admits_upload(const struct node *node);

#endif
