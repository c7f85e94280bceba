/* Notices that a new node advertises the address of another running node, as after a copied configuration.
 *
 * Members reach a node only by dialing it, so none can admit such a node, or tell it why. A node that is not admitted
 * within seconds therefore dials its own address, and looks who answers. */
#ifndef BELFRY_MEMBERSHIP_ADDRESS_CHECK_H
#define BELFRY_MEMBERSHIP_ADDRESS_CHECK_H

#include "node/core/module.h"

/* If another node answers at this one's address, appends that with what to do, as sentences. Any thread. */
bool address_check_explain(struct node *node, struct buf *out);

extern struct module address_check_module;

#endif
