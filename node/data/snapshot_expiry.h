/* While a snapshot of the state is open, LMDB reuses no page that is freed later, so every write grows the file. Before
 * that fills the disk, the node declares the snapshot expired, and the backup that reads it fails. A snapshot for a
 * replica goes on: under steady writes its next attempt would fare no better. */
#ifndef BELFRY_SNAPSHOT_EXPIRY_H
#define BELFRY_SNAPSHOT_EXPIRY_H

#include "node/core/module.h"

/* Any thread. Transaction 0, the state before its first commit, never expires. */
bool snapshot_is_expired(const struct node *node, uint64_t txn);
/* For another process: the transaction of the snapshot that has expired, or 0. */
uint64_t snapshot_expiry_read(const char *data);

#endif
