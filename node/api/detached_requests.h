/* Requests that go on after their client has gone.
 *
 * A client can reset its connection at any moment, for example between two commands of a sign-up. A procedure that has
 * written therefore runs to its end, and its response is discarded. It keeps its ticket, so admission control still
 * counts it. A node that stops abandons these requests, and alarms finish them as after a crash. */
#ifndef BELFRY_API_DETACHED_REQUESTS_H
#define BELFRY_API_DETACHED_REQUESTS_H

#include "node/api/request_state.h"
#include "node/http/request_memory.h"

bool request_outlives_client(const struct request *request);
/* Takes over the request, and the memory into which its input points. */
void request_detach(struct request *request, struct http_request_memory memory);
unsigned detached_requests_count(struct node_worker *worker);

extern struct module detached_requests_module;

#endif
