/* While the identity stays the same, a process sees what an earlier one has written, also without a sync. */
#ifndef BELFRY_STORAGE_RUN_IDENTITY_H
#define BELFRY_STORAGE_RUN_IDENTITY_H

#include "storage/disk.h"

/* Names this boot of the machine and the directory's device: one line. */
enum err durable_run_identity(const char *dir, struct buf *out) MUST_USE;

#endif
