/* Advice about members that cannot be reached. */
#ifndef BELFRY_ADMIN_MISSING_ADVICE_H
#define BELFRY_ADMIN_MISSING_ADVICE_H

#include "node/core/node.h"

/* Returns false if all are reached. `is_led`: every partition has a leader. Any thread. */
bool missing_advice_write(struct node *node, bool is_led, struct buf *out);

#endif
