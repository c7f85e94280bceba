/* Which topics a caller sees in /metrics. A topic's name and its numbers are its users' data. */
#ifndef BELFRY_ADMIN_VISIBLE_METRICS_H
#define BELFRY_ADMIN_VISIBLE_METRICS_H

#include "node/api/responses/page.h"

/* Ends the page with the kinds' series that its caller may see. Returns as a page_fn does, so 0 if it waits. */
int visible_metrics_respond(struct node *node, struct page_out *out);

#endif
