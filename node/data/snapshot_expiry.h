/* While a snapshot of the state is open, LMDB reuses no page that is freed later, so every write grows the file. Before
 * that fills the disk, the node declares the snapshot expired, and the backup that reads it fails. A snapshot for a
 * replica goes on: under steady writes its next attempt would fare no better. */
#ifndef BELFRY_SNAPSHOT_EXPIRY_H
#define BELFRY_SNAPSHOT_EXPIRY_H

#include "node/core/module.h"

/* Returns the transaction of the snapshot that has expired, or 0. Any thread. */
uint64_t snapshot_expiry_txn(const struct node *node);
/* The same for another process. */
uint64_t snapshot_expiry_read(const char *data);

#endif
