/* The advice for copies that wait for disk space, and for a cluster that is not sharded yet. */
#ifndef BELFRY_ADMIN_ROOM_ADVICE_H
#define BELFRY_ADMIN_ROOM_ADVICE_H

#include "node/core/node.h"

/* Adds it to the other advice in `out`, since a lack of room usually follows from another problem. Any thread. */
void room_advice_append(struct node *node, struct buf *out);

#endif
