/* The services of actors/services/post_pool.h. */
#ifndef BELFRY_WEBHOOKS_POOL_SERVICE_H
#define BELFRY_WEBHOOKS_POOL_SERVICE_H

#include "actors/services/post_pool.h"
#include "node/exec/call.h"

void post_pool_serve(struct call *call, void *request);
void post_pool_serve_start(struct call *call, void *request);
void post_pool_serve_await(struct call *call, void *request);

#endif
