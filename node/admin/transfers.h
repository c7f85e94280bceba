/* The progress of the snapshots that leaders are sending, as every node knows it. A leader tells the others twice a
 * second while it sends one. Nothing is stored. */
#ifndef BELFRY_ADMIN_TRANSFERS_H
#define BELFRY_ADMIN_TRANSFERS_H

#include "node/core/module.h"
#include "node/partition/install_send.h"

/* Returns false if that node is getting no snapshot of the partition. Any thread. */
bool transfers_find(struct node *node, unsigned partition, uint64_t to, struct install_progress *out);

extern struct module transfers_module;

#endif
