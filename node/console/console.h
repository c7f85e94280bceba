/* The console: belfry in a browser. The node serves its files, and the browser does the rest by calls of /v1. */
#ifndef BELFRY_CONSOLE_H
#define BELFRY_CONSOLE_H

#include "node/api/responses/page.h"

/* The page itself, for GET /. */
int console_page(struct node *node, const struct http_request *request, struct page_out *out);
/* The page of the API, for GET /docs. The browser makes it from /openapi.json. */
int console_docs(struct node *node, const struct http_request *request, struct page_out *out);
/* The service worker, for GET /sw.js. Its address must stay the same in all releases, and no cache may keep it. */
int console_worker(struct node *node, const struct http_request *request, struct page_out *out);
/* What they are made of, GET /console/{version}/{file}. An address with another version leads on to the present one:
 * while nodes are upgraded, a page of one release may ask a node of another. */
int console_file(struct node *node, const struct http_request *request, struct page_out *out);

#endif
