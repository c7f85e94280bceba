/* Common parts of the node's pages for people. All pages look alike, and have nothing from other servers, and no
 * JavaScript but what the policy names. */
#ifndef BELFRY_HTML_H
#define BELFRY_HTML_H

#include "node/api/responses/page.h"

/* Writes everything that comes before the content. The title must be our own text. */
void html_begin(struct buf *out, const char *title);
/* Sets the type, and a policy that lets a browser use only our style and icon. */
void html_headers(struct page_out *out);
/* A whole page with this one script, which may send requests to the node. */
int html_script_page(struct page_out *out, const char *title, const char *content, const char *script);
/* GET /favicon.ico */
int html_icon(struct node *node, const struct http_request *request, struct page_out *out);

#endif
