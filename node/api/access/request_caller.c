/* Records a request's caller, and applies their rate limits. */
#include "node/api/access/request_caller.h"

#include "node/api/access/authenticate.h"
#include "node/api/access/rate_limits.h"

void request_set_caller(struct request *request, const struct token_entry *entry)
{
    request->claims = authenticate_claims(entry, request->listener);
    request->caller = (struct caller){request->claims.account, request->claims.session, request->claims.role};
}

enum flow_next request_refuse_role(struct request *request)
{
    buf_add_lit(&request->headers, "WWW-Authenticate: Bearer realm=\"belfry\", error=\"insufficient_scope\"\r\n");
    return flow_fail(&request->flow, ERR_FORBIDDEN);
}

/* Receiving and settling each have an allowance of their own, in every API. Otherwise a producer's burst, or the polls
 * of idle workers, would get an extension refused, and a running job would lose its lease. All requests with wrong
 * credentials share one allowance. */
static enum facade_allowance allowance_of(const struct request *request)
{
    const struct facade *facade = request->facade;
    const struct op *op = request->match.route->op;
    if (op == NULL || id_is_none(request->caller.account)) {
        return ALLOWANCE_USUAL;
    }
    if ((op->flags & OP_DELIVERS) != 0) {
        return ALLOWANCE_RECEIVES;
    }
    if ((op->flags & OP_SETTLES) != 0) {
        return ALLOWANCE_SETTLES;
    }
    return facade == NULL || facade->allowance_of == NULL ? ALLOWANCE_USUAL : facade->allowance_of(op);
}

bool request_is_within_limits(struct request *request)
{
    const struct op *op = request->match.route->op;
    struct rate_caller caller = {request->caller.account, &request->client.address, (uint8_t)allowance_of(request)};
    if (request->api->rate_account != NULL) {
        caller.account = request->api->rate_account(request);
    }
    return op == NULL || conn_is_local(request->base) ||
           rate_limits_take(request->worker, request->listener, rate_class_of(op, request->in), &caller,
                            request->started_ns, &request->headers, &request->retry_after_s);
}

bool request_input_is_within_limits(struct request *request)
{
    const struct op *op = request->match.route->op;
    return op == NULL || rate_class_of(op, request->in) == rate_class_of(op, NULL) || request_is_within_limits(request);
}
