/* The crash-safe end of `belfry migrate`: moves the original files aside and the staged ones into their place.
 *
 * The file `identity` tells how far a migration is (node/core/format.h). While the old one is in DIR, the original is
 * untouched and valid, and whatever is staged is discarded by the next run. Moving it aside commits the migration: from
 * then on no release starts on DIR, and the next run continues the swap. The new one moves in last. */
#ifndef BELFRY_MIGRATE_SWAP_H
#define BELFRY_MIGRATE_SWAP_H

#include <stddef.h>

#include "node/base/check.h"
#include "node/base/err.h"

/* The folder in DIR that keeps the original files. It is a complete data directory for the old release. */
#define MIGRATE_ORIGINAL "first-layout"

/* Finds what would make the swap fail or overwrite something. Errors: ERR_CONFLICT, explained in `why`. */
enum err migrate_swap_check(const char *data, char *why, size_t why_cap) MUST_USE;
/* Deletes the staged files of an uncommitted migration. */
enum err migrate_swap_discard(const char *data);
/* Call it when the staged files are synced and verified, or to continue after a crash. Errors: ERR_IO,
 * ERR_DISK_FULL. */
enum err migrate_swap(const char *data) MUST_USE;

#endif
