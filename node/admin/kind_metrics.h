/* What the kinds say of themselves in /metrics, and how many files and sockets are open. To count that one must look
 * at all of them, and users choose how many there are. So a reader thread does it, and the answer is used again for
 * twenty times as long as it took: however often somebody asks for /metrics, this costs at most a twentieth of a core.
 */
#ifndef BELFRY_KIND_METRICS_H
#define BELFRY_KIND_METRICS_H

#include "node/core/module.h"

void kind_metrics_write(struct node *node, struct buf *out);
/* For struct page_route.ready: false while a reader thread looks. */
bool kind_metrics_ready(struct node_worker *worker, bool first);
/* For tests: the next request counts again. */
void kind_metrics_expire(struct node *node);

extern struct module kind_metrics_module;

#endif
