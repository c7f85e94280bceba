/* How many requests each node answered in the last week, how fast, and how many failed: GET /v1/cluster/traffic. The
 * nodes keep this in memory and tell each other, so any of them knows it of all, also of one that is gone. A node that
 * starts asks another one for what it remembers. */
#ifndef BELFRY_TRAFFIC_H
#define BELFRY_TRAFFIC_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

int traffic_page(struct node *node, const struct http_request *request, struct page_out *out);
extern const struct field traffic_in_fields[], traffic_out_fields[];

extern struct module traffic_module;

#endif
