/* The URLs that operators have declared public (url= of --listen), as every node knows them, so that a client can find
 * the other nodes. Each node announces its own once a second. Nothing is stored. */
#ifndef BELFRY_API_NODE_URLS_H
#define BELFRY_API_NODE_URLS_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

/* GET /v1/nodes */
int node_urls_page(struct node *node, const struct http_request *request, struct page_out *out);
extern const struct field node_urls_fields[];

/* Appends X-Belfry-Leader with that replica's URLs, unless it has none. */
void node_urls_add_hint(const struct node_worker *worker, uint64_t leader, struct buf *headers);

extern struct module node_urls_module;

#endif
