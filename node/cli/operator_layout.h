/* Prints the layout and the moves of GET /v1/cluster, for `belfry nodes`. */
#ifndef BELFRY_OPERATOR_LAYOUT_H
#define BELFRY_OPERATOR_LAYOUT_H

#include <jansson.h>
#include <stdbool.h>

/* Whether nodes may differ in what they hold: the cluster is large, or has a gateway. */
bool operator_layout_matters(const json_t *cluster);
/* Adds the member `place` to a node: "set 2", "spare", and so on. */
void operator_layout_label_node(json_t *node);
/* Prints the copies, what the loss of a zone does, and the partitions that are at risk. */
void operator_layout_print_summary(const json_t *cluster);
void operator_layout_print_moves(const json_t *cluster);
/* Prints each data partition's size and load, if there are several nodes and a partition has 1 MiB. */
void operator_layout_print_weights(const json_t *cluster);

#endif
