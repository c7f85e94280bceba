/* The volume under a data directory: what a new one holds, and who owns the files on it. */
#ifndef BELFRY_VOLUME_H
#define BELFRY_VOLUME_H

#include "node/base/bytes.h"
#include "node/base/err.h"

/* While a restore is not complete, its data directory has a file with this name. */
#define RESTORE_MARK "restoring"

/* Checks that a restore may use the directory. It may be missing, or hold what new volumes do: lost+found, a storage
 * system's snapshot directory, empty directories and mount points. It may also hold the restore's `inputs`, a list of
 * paths that ends with NULL. Errors: ERR_CONFLICT (out_why names an entry), ERR_FORBIDDEN. */
enum err volume_check_unused(const char *data, const char *const *inputs, char *out_why, size_t why_cap) MUST_USE;
/* Checks that this process can read and write the node's files. Of each subdirectory it samples a bounded number.
 * Errors: ERR_FORBIDDEN (out_why names a file, its owner, and the remedy). */
enum err volume_check_access(const char *data, char *out_why, size_t why_cap) MUST_USE;
/* Checks that the state and the log are not on a network file system, or would not be created on one. The state file is
 * mapped and locked, which is not coherent there. Errors: ERR_CONFLICT (out_why names the path and the remedy). */
enum err volume_check_local(const char *data, char *out_why, size_t why_cap) MUST_USE;
/* If root runs this, gives the node's files to the owner and group of the data directory. Errors: ERR_IO. */
enum err volume_hand_over(const char *data, char *out_why, size_t why_cap) MUST_USE;

#endif
