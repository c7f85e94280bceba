/* GET /.well-known/openid-configuration */
#ifndef BELFRY_DISCOVERY_PAGE_H
#define BELFRY_DISCOVERY_PAGE_H

#include "node/api/responses/page.h"

int discovery_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
