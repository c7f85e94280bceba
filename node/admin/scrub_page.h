/* /v1/cluster/scrub of this node's scrub (node/modules/scrub/scrub.h). */
#ifndef BELFRY_SCRUB_PAGE_H
#define BELFRY_SCRUB_PAGE_H

#include "node/api/responses/page.h"

extern const struct field scrub_fields[];

int scrub_page(struct node *node, const struct http_request *request, struct page_out *out);
/* Starts a pass, unless one is under way. 503: the node knows that it is corrupt. */
int scrub_start_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
