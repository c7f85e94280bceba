/* Sends the fetches, or the responses, for one node in one message. Without this, a query over all partitions would
 * cost two messages for each partition. Only the transport changes: each fetch keeps its own ticket, read barrier and
 * retries, so a slow partition delays no other. Everything here belongs to one worker. */
#ifndef BELFRY_FETCH_BATCH_H
#define BELFRY_FETCH_BATCH_H

#include "node/core/module.h"

enum { PEER_FETCH_BATCH = 160 };

/* Messages are collected between these calls, which must be in the same turn of the loop. They may be nested. */
void fetch_batch_begin(struct node_worker *worker);
void fetch_batch_end(struct node_worker *worker);
/* Copies a PEER_FETCH or PEER_FETCHED into the node's batch. Returns false if the caller must send it alone. */
bool fetch_batch_add(struct node_worker *worker, uint64_t to, uint8_t type, struct bytes body);

extern struct module fetch_batch_module;

#endif
