/* The begin and end of a node: all its parts are made and connected here. */
#ifndef BELFRY_START_H
#define BELFRY_START_H

#include "node/core/node.h"

/* Opens the data directory, recovers, and starts all threads. Returns when the node answers requests. After an error
 * *out_why has the text for the operator. */
enum err node_start(const struct config *config, struct log *log, struct node **out, char *out_why,
                    size_t why_cap) MUST_USE;
/* Whether the start is over. A node that is a cluster of its own first applies its log, for as long as that takes. A
 * node that needs others is up at once, and so is one that cannot apply its log: it is damaged, or too old. */
bool node_is_up(struct node *node);
/* Waits until the present requests are answered, takes a last durable point, and stops all threads. */
void node_stop(struct node *node);

#endif
