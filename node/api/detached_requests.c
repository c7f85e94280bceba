/* Owns the requests of a worker whose clients have gone. */
#include "node/api/detached_requests.h"

#include <stdlib.h>

#include "node/api/request_end.h"
#include "node/core/module.h"

enum { DETACHED_MAX = 4096 }; /* for each worker; administrators' requests have no ticket to bound them */

struct detached_requests {
    struct list all;
    unsigned len;
};

struct detached_request {
    struct list link;
    struct request *request;
    struct http_request_memory memory;
};

static struct detached_requests *requests_of(struct node_worker *worker)
{
    return module_worker_state(worker, &detached_requests_module);
}

unsigned detached_requests_count(struct node_worker *worker)
{
    return requests_of(worker)->len;
}

/* A receive ends with its client, because others could have the messages that it would lease. */
bool request_outlives_client(const struct request *request)
{
    const struct call *call = &request->call;
    return request->calling && call->has_written && call->op->type == OP_PROCEDURE &&
           (call->op->flags & OP_DELIVERS) == 0 && detached_requests_count(request->worker) < DETACHED_MAX;
}

static void on_done(struct call *call)
{
    struct request *request = container_of(call, struct request, call);
    requests_of(request->worker)->len--;
    list_remove(&request->detached->link);
    http_request_memory_close(&request->detached->memory);
    request_free(request);
}

void request_detach(struct request *request, struct http_request_memory memory)
{
    struct detached_requests *requests = requests_of(request->worker);
    request->detached = arena_alloc(&request->arena, sizeof *request->detached);
    *request->detached = (struct detached_request){.request = request, .memory = memory};
    list_add_tail(&requests->all, &request->detached->link);
    requests->len++;
    flow_cancel(&request->flow);
    request->conn = NULL;
    request->base = NULL;
    request->inner = NULL;
    request->http = NULL;
    request->call.done = on_done;
    call_finish_early(&request->call);
}

static void *create(struct node_worker *worker)
{
    struct detached_requests *requests = mem_zalloc(sizeof *requests);
    (void)worker;
    list_init(&requests->all);
    return requests;
}

static void stop(struct node_worker *worker)
{
    struct list *all = &requests_of(worker)->all;
    while (!list_empty(all)) {
        struct call *call = &container_of(all->next, struct detached_request, link)->request->call;
        call_abandon(call);
        on_done(call);
    }
}

struct module detached_requests_module = {.worker_create = create, .worker_destroy = free, .worker_stop = stop};
