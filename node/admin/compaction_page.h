/* /v1/cluster/compaction: the size of this node's state file, and the request to compact it. */
#ifndef BELFRY_COMPACTION_PAGE_H
#define BELFRY_COMPACTION_PAGE_H

#include "node/api/responses/page.h"

extern const struct field compaction_fields[];

int compaction_page(struct node *node, const struct http_request *request, struct page_out *out);
/* Restarts the node, which compacts as it starts. 507: no room for the copy. 409: another node is away. */
int compaction_start_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
