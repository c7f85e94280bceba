/* Where the ids that reducers make (context_new_id) stand in a partition's log. */
#ifndef BELFRY_ACTORS_ID_ORDER_H
#define BELFRY_ACTORS_ID_ORDER_H

#include "node/base/id.h"

/* Returns an id above those of all earlier commands, and not above any of the command with this stamp and sequence. */
struct id context_first_id(int64_t order_ms, unsigned partition, uint64_t sequence);

#endif
