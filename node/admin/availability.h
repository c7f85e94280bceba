/* Since when this cluster takes writes, and when it did not: GET /v1/cluster/availability. Each node looks at itself
 * once a second, keeps that over restarts (DIR/availability), and tells the others. So an outage is known to a second.
 * While a node does not run, nobody writes down anything; at its next start the file's time says when it ran last. */
#ifndef BELFRY_AVAILABILITY_H
#define BELFRY_AVAILABILITY_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

int availability_page(struct node *node, const struct http_request *request, struct page_out *out);
extern const struct field availability_out_fields[];

extern struct module availability_module;

#endif
