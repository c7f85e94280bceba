/* Admits a snapshot only if it fits above the disk reserve, together with the rest of those that are being received. */
#ifndef BELFRY_INSTALL_ROOM_H
#define BELFRY_INSTALL_ROOM_H

#include "node/partition/partition.h"

/* A sender whose snapshot was refused offers the next one after this time. */
enum { INSTALL_REFUSED_MS = 5000 };

/* ---- on the partition's home worker ---- */

/* Returns false if the snapshot must be refused. */
bool install_room_claim(const struct partition *partition, uint64_t bytes);
/* No further rows will be staged. */
void install_room_release(const struct partition *partition);
/* All rows are staged, so earlier failures no longer count. */
void install_room_complete(const struct partition *partition);
/* Space has run out after all. Snapshots of the partition are refused for a time that doubles with each failure. */
void install_room_back_off(const struct partition *partition);

/* ---- any thread ---- */

/* While its group has no live majority without this replica, the next snapshot may use the reserve. */
void install_room_set_needed(const struct partition *partition, bool is_needed);
/* Whether a chunk of the admitted snapshot still fits. */
bool install_room_fits(const struct partition *partition, uint64_t chunk_bytes);
/* Returns the size of the snapshot that the partition is refusing, or 0. */
uint64_t install_room_refused_bytes(const struct partition *partition);
/* Whether the node is staging or erasing rows, so that its room is about to change. */
bool install_room_is_changing(const struct node *node);
/* How much of this room above the reserve snapshots may fill. The layout must plan no copy that would be refused. */
uint64_t install_room_usable(uint64_t room);

#endif
