/* GET /v1/logs: what the nodes have written into their logs. */
#ifndef BELFRY_LOGS_PAGE_H
#define BELFRY_LOGS_PAGE_H

#include "node/api/responses/page.h"

extern const struct field logs_in_fields[];
int logs_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
