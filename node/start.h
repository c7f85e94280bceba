/* The begin and end of a node: all its parts are made and connected here. */
#ifndef BELFRY_START_H
#define BELFRY_START_H

#include "node/core/node.h"

/* Opens the data directory, recovers, and starts all threads. Returns when the node answers requests. After an error
 * *out_why has the text for the operator. */
enum err node_start(const struct config *config, struct log *log, struct node **out, char *out_why,
                    size_t why_cap) MUST_USE;
/* Whether the start is over. A node that is a cluster of its own is up when it can serve, which may need much of its
 * log applied. A node that needs others is up at once, and so is one that is damaged, or too old. */
bool node_is_up(struct node *node);
/* Of a node that is not up: whether a write of its log or state has failed, so that only a new start can help. */
bool node_has_failed(const struct node *node);
/* Waits until the present requests are answered, takes a last durable point, and stops all threads. */
void node_stop(struct node *node);

#endif
