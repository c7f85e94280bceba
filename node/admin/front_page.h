/* The first pages that somebody sees who finds a node. */
#ifndef BELFRY_FRONT_PAGE_H
#define BELFRY_FRONT_PAGE_H

#include "node/api/routing/router.h"

/* GET /: the console for clients that accept HTML, such as browsers; for others, such as curl, a few lines of text that
 * say what runs here, whether it is ready, and how to begin. */
int front_page(struct node *node, const struct http_request *request, struct page_out *out);
/* GET /start: the same as a page, for whoever writes a program. */
int start_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
