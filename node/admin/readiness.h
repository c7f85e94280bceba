/* Finds out whether the node can serve. /readyz and the start of the node use this. */
#ifndef BELFRY_READINESS_H
#define BELFRY_READINESS_H

#include "node/core/module.h"

/* Whether this node knows a leader for every partition. */
bool readiness_is_led(struct node *node);
/* Whether this node has applied everything that is committed, except what is just on its way. */
bool readiness_has_applied(struct node *node);

/* Whether the state's limit comes from a small address space, and not from --state-quota-mib. */
bool readiness_map_limits_state(const struct node *node);

void readiness_now(struct node *node, struct readiness *out);
/* Writes the checks as lines of text: those that fail, with the damage, or with `verbose` all. Returns the number of
 * checks that fail. */
unsigned readiness_check(struct node *node, struct buf *out_text, bool verbose);

#endif
