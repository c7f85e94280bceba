/* Finds the link for the first administrator. It is a credential, so no response has it: it is read from the log. */
#ifndef BELFRY_LOCAL_ADMIN_LINK_H
#define BELFRY_LOCAL_ADMIN_LINK_H

#include "node/local/local_node.h"

/* Whether the node reports that no account is an administrator. A used link stays in the log, so ask this first. */
bool admin_link_is_needed(const struct local_node *node);
/* Replaces *out with the node's last link since node->log_start, if there is one. */
void admin_link_find(const struct local_node *node, struct buf *out);

#endif
