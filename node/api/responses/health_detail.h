/* The `detail` of an error that this node's own health has caused. */
#ifndef BELFRY_API_HEALTH_DETAIL_H
#define BELFRY_API_HEALTH_DETAIL_H

#include "node/core/node.h"

enum { HEALTH_DETAIL_BYTES = 320 };

/* Returns false, and writes nothing, unless a fault of this node explains the error. */
bool health_detail(struct node *node, enum err err, char out[HEALTH_DETAIL_BYTES]);

#endif
