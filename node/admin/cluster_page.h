/* The cluster as one node sees it: its members, the leaders, how far each node lags, and how busy it is. */
#ifndef BELFRY_CLUSTER_PAGE_H
#define BELFRY_CLUSTER_PAGE_H

#include "node/api/responses/page.h"

extern const struct field cluster_in_fields[], cluster_out_fields[], drained_fields[], restarted_fields[];
/* GET /v1/cluster. */
int cluster_page(struct node *node, const struct http_request *request, struct page_out *out);
/* POST and DELETE /v1/cluster/nodes/{id}/drain. A node that drains leads nothing and takes no hashes, until this is
 * ended or the node restarts. */
int cluster_drain(struct node *node, const struct http_request *request, struct page_out *out);
int cluster_undrain(struct node *node, const struct http_request *request, struct page_out *out);
/* POST /v1/cluster/nodes/{id}/restart. The node hands over, stops in order, and executes its binary anew. 409: another
 * node is not ready. */
int cluster_restart(struct node *node, const struct http_request *request, struct page_out *out);

#endif
