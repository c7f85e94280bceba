/* The metrics of the messages that a node sends to its peers, by type. */
#ifndef BELFRY_PEERS_PEER_METRICS_H
#define BELFRY_PEERS_PEER_METRICS_H

#include "node/base/bytes.h"

struct node;
/* Appends the sums over all workers to /metrics. */
void peer_metrics_write(struct node *node, struct buf *out);

#endif
