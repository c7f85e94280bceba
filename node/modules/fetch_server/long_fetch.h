/* Answers a fetch on a reader thread, because the part of a query in it reads too much for a worker. It waits in the
 * same queue as the caller's other long queries (node/exec/reads/long_queries.h). */
#ifndef BELFRY_LONG_FETCH_H
#define BELFRY_LONG_FETCH_H

#include "node/remote/fetch.h"

/* Call it after the fetch's read barrier. Copies the request, and keeps it in `running` until it has responded. Returns
 * false if the queue refuses it. */
bool long_fetch_start(struct node_worker *worker, struct list *running, uint64_t origin,
                      const struct fetch_request *request);
/* Abandons the fetches whose senders have given up by this time; INT64_MAX: all. */
void long_fetch_expire(struct list *running, int64_t now_ms);

#endif
