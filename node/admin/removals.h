/* Advice on removals of nodes that have begun. Each function returns whether it has written something. Any thread. */
#ifndef BELFRY_REMOVALS_H
#define BELFRY_REMOVALS_H

#include "node/core/node.h"

/* For a removal that cannot end, because a quorum needs the node. */
bool removals_advise_blocked(struct node *node, struct buf *out);
/* For any removal. */
bool removals_advise_pending(struct node *node, struct buf *out);

#endif
