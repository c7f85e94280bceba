/* The cluster's date, and how far the wall clocks are from it. For operators. */
#ifndef BELFRY_CLOCK_PAGE_H
#define BELFRY_CLOCK_PAGE_H

#include "node/api/responses/page.h"

enum { DUE_MOST = 10000 }; /* reminders that are counted at most */
extern const struct field clock_out_fields[];
/* GET /v1/cluster/clock. */
int clock_page(struct node *node, const struct http_request *request, struct page_out *out);
/* POST: the operator says that the wall clocks are right, and dates follow them. 409: no majority of them agrees. */
int clock_set_page(struct node *node, const struct http_request *request, struct page_out *out);
/* Writes lines for /metrics. */
void clock_metrics(struct node *node, struct buf *out);

#endif
