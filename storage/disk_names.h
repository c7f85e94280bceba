/* Makes new names in the machine's file system durable. A sync of a file or directory does not cover its own name. */
#ifndef BELFRY_STORAGE_DISK_NAMES_H
#define BELFRY_STORAGE_DISK_NAMES_H

#include "node/base/check.h"
#include "node/base/err.h"

/* Syncs the directory that contains `path`. Does nothing if the user may not read that directory, or if its file system
 * cannot sync directories. ERR_IO, with errno. */
enum err disk_sync_parent(const char *path) MUST_USE;
/* Creates a directory with a durable name, unless it exists. ERR_NOT_FOUND, ERR_DISK_FULL, ERR_IO. */
enum err disk_create_dir(const char *path);

#endif
