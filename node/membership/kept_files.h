/* A node that discards its rows keeps its uploaded files. They take disk space, and are also part of the size of the
 * copies that it then waits for. Counted twice, they would keep it from rejoining on a disk that holds all data.
 *
 * So they count as room for files until the node has every partition again. Some may have been deleted since, which is
 * harmless: a snapshot is admitted only if it really fits (install_room.h). In a sharded cluster they do not count,
 * because the node may get other partitions than before. */
#ifndef BELFRY_KEPT_FILES_H
#define BELFRY_KEPT_FILES_H

#include "node/core/node.h"

/* Any thread may call these. */
void kept_files_set_sharded(const struct node *node, bool has_sharded);
uint64_t kept_files_bytes(const struct node *node);

#endif
