/* A partition's leader copies the notes of its terms (term_history.h) into the system partition, before they leave the
 * metadata. So an old backup without a record can still be compared after any number of elections. */
#ifndef BELFRY_TERM_RECORDS_H
#define BELFRY_TERM_RECORDS_H

#include "node/partition/partition.h"

/* Call this regularly on the partition's worker, with a renewed snapshot. */
void term_records_tend(struct partition *partition, int64_t now_ms);

#endif
