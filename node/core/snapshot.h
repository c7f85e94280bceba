/* The state as a worker sees it: one snapshot (storage/state.h) for all reads in a turn of its loop. The snapshot ends
 * with the turn, because LMDB cannot reuse the pages that an open snapshot shows. */
#ifndef BELFRY_SNAPSHOT_H
#define BELFRY_SNAPSHOT_H

#include "node/core/node.h"

/* From now on the snapshot shows everything that was applied before this call. If anything was applied since the
 * last call, data that was read from the old snapshot is gone: its memory may be freed. */
enum err snapshot_renew(struct node_worker *worker) MUST_USE;
/* Whether nothing was applied since the last snapshot_renew. */
bool snapshot_is_newest(const struct node_worker *worker);
/* The rows of a partition in the snapshot. Only in a turn with a snapshot_renew. */
struct rows *snapshot_rows(struct node_worker *worker, unsigned partition);
/* Ends the snapshot. Call it at the end of a turn. */
void snapshot_end(struct node_worker *worker);

#endif
