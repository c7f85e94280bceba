/* Writes the details of refusals for the size of a body, the length of an Idempotency-Key and the request rate. */
#include "node/api/responses/limit_detail.h"

#include <stdio.h>

#include "node/api/access/rate_limits.h"
#include "node/api/request_state.h"

enum { DETAIL_BYTES = 320, NS_PER_S = 1000000000 };

static const char *PRINTF_LIKE(2, 3) format_detail(struct request *request, const char *format, ...)
{
    char *detail = arena_alloc(&request->arena, DETAIL_BYTES);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(detail, DETAIL_BYTES, format, args);
    va_end(args);
    return detail;
}

/* The parser refuses a body before the request is routed, so this looks the operation up itself. */
static const char *body_detail(struct request *request)
{
    const struct http_request *http = request->http;
    struct route_match match = {0};
    router_match(router_of(node_of(request)), NULL, http->method, http->path, &match);
    const struct op *op = match.route == NULL ? NULL : match.route->op;
    unsigned limit = op != NULL && op->body_max != 0 ? op->body_max : LIMIT_BODY_BYTES;
    if (op != NULL && op->decode_body != NULL && limit > LIMIT_BODY_BYTES) { /* the rest is for a form's files */
        return format_detail(request,
                             "The request body is too large: at most %u bytes (%g MiB), of which %d bytes may be JSON",
                             limit, limit / (1024.0 * 1024.0), LIMIT_BODY_BYTES);
    }
    if (request->match.route != NULL && http->body.len <= limit) { /* the body fits, but not the command made of it */
        return format_detail(request, "The request is too large: its encoded command may have at most %d bytes",
                             LIMIT_COALESCED_ITEM_BYTES);
    }
    bool is_upload =
        op != NULL && bytes_start_with(bytes_str(op->path), BYTES_LIT("/v1/files")) && limit == LIMIT_BODY_BYTES_MAX;
    bool is_chunked = http_header(http, "transfer-encoding").ptr != NULL;
    return format_detail(request, "The request body is too large: at most %u bytes (%g MiB)%s%s", limit,
                         limit / (1024.0 * 1024.0), is_chunked ? ", plus 1 MiB of chunk framing" : "",
                         is_upload ? ". Upload a larger file in parts: send its total size as ?size= with the first "
                                     "part, and the rest with PUT /v1/files/{id}?at="
                                   : "");
}

static bool has_bad_idempotency_key(const struct request *request)
{
    struct bytes key = http_header(request->http, "idempotency-key");
    return key.ptr != NULL && (key.len == 0 || key.len > LIMIT_IDEMPOTENCY_KEY_BYTES);
}

static const char *rate_detail(struct request *request, const struct op *op)
{
    const struct bucket_rate *rate = &request->listener->policies.list[rate_class_of(op, request->in)].rate;
    return format_detail(request,
                         "Too many requests: at most %lld of this kind in %lld s. Retry after the delay in Retry-After",
                         (long long)rate->quota, (long long)(rate->window_ns / NS_PER_S));
}

const char *limit_detail(struct request *request, enum err err)
{
    const struct op *op = request->match.route == NULL ? NULL : request->match.route->op;
    bool before_call = op != NULL && request->call.op == NULL;
    if (err == ERR_TOO_LARGE) {
        return body_detail(request);
    }
    if (err == ERR_BAD_REQUEST && before_call && has_bad_idempotency_key(request)) {
        return format_detail(request, "An Idempotency-Key must have 1 to %d bytes", LIMIT_IDEMPOTENCY_KEY_BYTES);
    }
    if (err == ERR_RATE_LIMITED && before_call) {
        return rate_detail(request, op);
    }
    return err_detail(err);
}
