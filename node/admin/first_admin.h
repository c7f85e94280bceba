/* While the cluster has no administrator, the log has a link that makes one (actors/auth/first_admin.h): when the node
 * is ready, and again every hour, because each link is good for an hour. */
#ifndef BELFRY_ADMIN_FIRST_ADMIN_H
#define BELFRY_ADMIN_FIRST_ADMIN_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

/* `belfry local` searches the log for this message. */
#define FIRST_ADMIN_MESSAGE "no administrator yet: create one with this link (single use, valid for an hour)"

/* Call this every second, on the first worker. */
void first_admin_tend(struct node_worker *worker);
/* GET /administrator: the page to which the link leads. */
int first_admin_page(struct node *node, const struct http_request *request, struct page_out *out);

extern struct module first_admin_module;

#endif
