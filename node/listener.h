/* Passes on the reports of partitions, and of the state writer, to the rooms above them. */
#ifndef BELFRY_LISTENER_H
#define BELFRY_LISTENER_H

#include "node/partition/partition.h"

extern const struct partition_listener node_listener;

/* For the state writer (storage/state_writer.h), on its thread. ctx: &node->data_partitions. */
enum err listener_apply(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry);
void listener_shown(void *ctx, struct state *state, bool committed);

#endif
