/* The lines of /metrics on copies and moves. */
#ifndef BELFRY_ADMIN_LAYOUT_METRICS_H
#define BELFRY_ADMIN_LAYOUT_METRICS_H

#include "node/core/node.h"

void layout_metrics(struct node *node, struct buf *out);

#endif
