/* Runs errands: work that goes on for as long as a row is there (actors/kind.h). Only the leader of the row's partition
 * does this. */
#ifndef BELFRY_ERRANDS_H
#define BELFRY_ERRANDS_H

#include "node/core/node.h"

struct errands; /* of one partition; opaque */

/* Begins errands for new rows, and gives up those of partitions that this node leads no longer, unless a mail server
 * has their text. Call this every 100 ms. */
void errands_tick(struct node_worker *worker);
/* For the test hooks (tests/hooks/), on the worker of a partition that this node leads. errands_wake searches for new
 * rows now, and ends the pauses between runs. errands_busy names an errand that neither pauses nor waits, or is NULL.
 */
void errands_wake(struct partition *partition);
const char *errands_busy(const struct partition *partition);
/* Gives up all errands of this worker. */
void errands_stop(struct node_worker *worker);
void errands_free(struct errands *errands);

#endif
