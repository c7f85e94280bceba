/* Chooses a request's lane and owner, and estimates the size of its response. */
#include "node/api/request_admission.h"

#include "actors/registry/long_query.h"
#include "node/api/responses/request_reply.h"
#include "node/api/routing/hosts.h"
#include "node/core/revocations.h"

enum { ESTIMATES = 1024, ESTIMATE_DECAY = 8 };

enum { REFUSALS_LOGGED_PER_S = 20 };
enum { COSTLY_BODY_BYTES = 4096 };

struct request_admission {
    /* A decaying maximum of the sizes of recent large responses to reads, by a hash of owner and route. */
    struct estimate {
        uint32_t key, bytes;
    } estimates[ESTIMATES];
    int64_t second;
    unsigned refusals; /* in that second */
};

struct module request_admission_module = {.worker_size = sizeof(struct request_admission)};

static uint32_t estimate_key(const struct request *request, uint64_t owner)
{
    return (uint32_t)owner + request->match.path_index;
}

static struct estimate *estimate_of(const struct request *request, uint32_t key)
{
    struct request_admission *state = module_worker_state(request->worker, &request_admission_module);
    return &state->estimates[key % ESTIMATES];
}

static uint64_t owner_of(struct id account, const struct net_address *address)
{
    if (!id_is_none(account)) {
        return admission_owner(account.b, sizeof account.b);
    }
    struct net_address network = net_address_owner(address);
    return admission_owner(network.b, sizeof network.b);
}

uint64_t request_owner(const struct request *request)
{
    return owner_of(request->caller.account, &request->client.address);
}

uint64_t request_head_owner(void *ctx, const struct http_conn *conn, const struct http_request *http)
{
    const struct http_listener *listener = hosts_find(conn, http);
    const struct token_entry *entry = NULL;
    struct http_client client;
    http_conn_client(conn, http, &client);
    if (listener != NULL) {
        entry = listener->api->find_sender(&(struct request_head){ctx, listener->facade, http, &client.address});
    }
    return owner_of(entry == NULL ? (struct id){{0}} : entry->claims.account, &client.address);
}

static bool is_operators(const struct request *request)
{
    const struct op *op = request->match.route->op;
    return conn_is_local(request->base) || (op != NULL && op->role == ROLE_ADMIN);
}

static bool is_read(const struct request *request)
{
    return request->http->method == METHOD_GET && !is_stream(request);
}

static enum queue_kind lane_of(const struct op *op)
{
    if ((op->flags & OP_SETTLES) != 0) {
        return QUEUE_OF_ACKS;
    }
    return op->method == METHOD_GET ? QUEUE_OF_READS : QUEUE_OF_WRITES;
}

/* The token may have been revoked during the wait. The flow runs at once, so that its time counts in this turn. */
static void on_resumed(struct ticket *ticket, enum err err)
{
    struct request *request = container_of(ticket, struct request, ticket);
    if (err == OK && !id_is_none(request->caller.account) &&
        !revocations_allow(node_of(request)->revocations, &request->claims)) {
        err = ERR_UNAUTHORIZED;
    }
    struct list now;
    list_init(&now);
    flow_resume(&request->flow, &now, err);
    flow_run_queue(&now);
}

enum flow_next request_queue(struct flow *flow)
{
    struct request *request = request_of(flow);
    const struct op *op = request->match.route->op;
    if (op == NULL || is_operators(request)) {
        return FLOW_NEXT;
    }
    uint64_t owner = request_owner(request);
    uint32_t key = estimate_key(request, owner);
    const struct estimate *estimate = estimate_of(request, key);
    const struct admission_work work = {.lane = lane_of(op),
                                        .owner = owner,
                                        .body_bytes = request->http->body.len,
                                        .response_bytes =
                                            estimate->key == key && is_read(request) ? estimate->bytes : 0,
                                        .now_ns = request->started_ns};
    request->ticket.resume = on_resumed;
    request->call.ticket = &request->ticket;
    enum admission_result result = admission_enter(&request->worker->server.admission, &request->ticket, &work);
    if (result == ADMISSION_REFUSED) {
        return flow_fail(flow, ERR_OVERLOADED);
    }
    return result == ADMISSION_GRANTED ? FLOW_NEXT : FLOW_WAIT;
}

enum flow_next request_fit_response(struct flow *flow)
{
    struct request *request = request_of(flow);
    size_t bytes = request->body.len, expected = request->ticket.output.bytes;
    if (LIKELY(bytes <= MEMORY_SMALL_BYTES && expected == 0) || !is_read(request)) {
        return FLOW_NEXT;
    }
    uint64_t owner = request_owner(request);
    uint32_t key = estimate_key(request, owner);
    size_t decayed = expected - expected / ESTIMATE_DECAY;
    *estimate_of(request, key) = (struct estimate){key, (uint32_t)(bytes > decayed ? bytes : decayed)};
    request->ticket.owner = owner; /* a page has taken no ticket */
    bool fits =
        bytes <= MEMORY_SMALL_BYTES || admission_claim_response(&request->ticket, bytes, !is_operators(request));
    memory_claim_release(&request->ticket.output); /* the connection claims what it cannot send at once */
    if (fits) {
        return FLOW_NEXT;
    }
    request->headers.len = request->common_headers;
    return flow_fail(flow, ERR_OVERLOADED);
}

/* TCP does not tell a client that has gone from one that has only closed its sending side. But the latter does so
 * right after its request. */
void request_drop_if_abandoned(struct request *request)
{
    bool has_waited = request_ns(request) >= queue_target_ms() * 1000000;
    bool is_queued = request->ticket.state == TICKET_WAITING;
    bool is_droppable = is_queued || (request->calling && call_is_droppable(&request->call));
    if (request->flow.waiting && is_droppable && (has_waited || admission_is_delayed(&request->ticket))) {
        call_abandon(&request->call);
        request->calling = false;
        admission_end(&request->ticket);
        flow_resume(&request->flow, &request->worker->resumed, ERR_OVERLOADED);
    }
}

/* Whether serving the request costs much more than refusing it. Its input is known only if its call has begun. */
static bool is_costly(const struct request *request)
{
    const struct route *route = request->match.route;
    const struct call *call = &request->call;
    if (route == NULL || route->op == NULL) {
        return false;
    }
    if (request->http->body.len >= COSTLY_BODY_BYTES || (route->op->flags & (OP_HASHES | OP_LONG)) != 0) {
        return true;
    }
    if (call->op != NULL) {
        return query_is_long(call->op, call->in);
    }
    return request->ticket.output.bytes > 0; /* a large response was expected, and has not been built */
}

bool request_count_overload(const struct request *request)
{
    if (request->conn == NULL || http_conn_is_multiplexed(request->conn)) {
        return false;
    }
    return conn_count_refusal(request->base, is_costly(request) ? REFUSED_COSTLY_WORK : REFUSED_CHEAP_WORK);
}

bool request_samples_refusal(const struct request *request)
{
    struct request_admission *state = module_worker_state(request->worker, &request_admission_module);
    int64_t second = request->worker->worker.now_ms / 1000;
    if (second != state->second) {
        state->second = second;
        state->refusals = 0;
    }
    return ++state->refusals <= REFUSALS_LOGGED_PER_S;
}
