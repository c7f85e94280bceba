/* Checks whether this process can write at a path, and names the true cause if it cannot. Changes nothing. */
#ifndef BELFRY_DATA_WRITABLE_PATH_H
#define BELFRY_DATA_WRITABLE_PATH_H

#include <limits.h>

#include "node/base/bytes.h"
#include "node/base/err.h"

enum path_kind { PATH_FILE, PATH_DIRECTORY };

/* Returns true if the path can be written, or can be created in a directory that exists. */
bool writable_path_check(const char *path, enum path_kind kind, char *out_why, size_t why_cap) MUST_USE;
/* Explains EROFS at the path. The package's unit makes all but the data directory read-only, which no check outside the
 * service can see. So the text gives the drop-in that opens the path's directory, or its parent if that is missing. */
void writable_path_explain_read_only(const char *path, char *out_why, size_t why_cap);
/* The directory that contains the path, whether either exists or not. */
void writable_path_parent(const char *path, char out[PATH_MAX]);

#endif
