/* The pages behind `belfry partitions`. The two that act take ?partition=P&entry=INDEX, and respond with a `state` and
 * a `detail`. The command repeats its request while the state is "waiting", until it is "done" or "refused". */
#ifndef BELFRY_SKIP_PAGE_H
#define BELFRY_SKIP_PAGE_H

#include "node/api/responses/page.h"

int skip_list_page(struct node *node, const struct http_request *request, struct page_out *out);
int skip_entry_page(struct node *node, const struct http_request *request, struct page_out *out);
int skip_unblock_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
