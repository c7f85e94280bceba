/* Gives unit tests the files of the source tree, such as fixtures, whatever their working directory is. */
#ifndef BELFRY_TESTS_SUPPORT_SOURCE_TREE_H
#define BELFRY_TESTS_SUPPORT_SOURCE_TREE_H

#include <limits.h>

#include "node/base/bytes.h"

/* name: relative to the repository's root. */
void source_tree_path(const char *name, char out[PATH_MAX]);
/* Appends the file's content. Returns false if it cannot be read. */
bool source_tree_read(const char *name, struct buf *out) MUST_USE;

#endif
