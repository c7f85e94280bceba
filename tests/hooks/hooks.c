/* Routes the hooks' requests, and ties the hooks to the node's start and stop. */
#include "tests/hooks/hooks.h"

#include "node/api/request.h"
#include "node/base/text.h"
#include "node/exec/background/alarms.h"
#include "node/net/conn.h"
#include "node/start.h"

HOOK(node_start);
HOOK(node_stop);
HOOK(request_handler);

enum { TIMEOUT_MAX_MS = 3600000, WHY_BYTES = 512 };

static struct http_handler product; /* its functions are the same for all workers */

static void on_advance(const struct node *node, struct http_conn *conn)
{
    char why[WHY_BYTES] = "";
    bool loaded = advance_load(node->config.data, why, sizeof why);
    alarms_reschedule(node);
    hook_respond(conn, loaded ? 200 : 400, bytes_str(why));
}

static void on_settle(struct node *node, struct http_conn *conn, struct bytes query)
{
    uint64_t timeout_ms = 0;
    struct bytes name = bytes_cut(&query, '=');
    if (!bytes_is(name, "timeout_ms") || !text_parse_u64(query, &timeout_ms) || timeout_ms > TIMEOUT_MAX_MS) {
        hook_respond(conn, 400, BYTES_LIT("settle needs ?timeout_ms=N, at most one hour"));
        return;
    }
    settle_begin(node, conn, (int64_t)timeout_ms);
}

static void on_request(void *ctx, struct http_conn *conn, struct http_request *request)
{
    struct node_worker *worker = ctx;
    bool operator_post = request->method == METHOD_POST && conn_is_local(http_conn_base(conn));
    if (operator_post && bytes_is(request->path, "/test/advance")) {
        on_advance(worker->node, conn);
    } else if (operator_post && bytes_is(request->path, "/test/settle")) {
        on_settle(worker->node, conn, request->query);
    } else if (operator_post && bytes_is(request->path, "/test/rows")) {
        rows_respond(worker, conn);
    } else if (operator_post && bytes_is(request->path, "/test/reads")) {
        reads_respond(worker->node, conn);
    } else if (operator_post && bytes_is(request->path, "/test/asked")) {
        asked_respond(worker->node, conn);
    } else if (operator_post && bytes_is(request->path, "/test/pages")) {
        cold_pages_respond(conn);
    } else {
        product.request(ctx, conn, request);
    }
}

static void on_gone(void *ctx, struct http_conn *conn)
{
    const struct node_worker *worker = ctx;
    if (worker->worker.index == 0) { /* it has the operator socket */
        settle_forget(conn);
    }
    product.gone(ctx, conn);
}

struct http_handler hooked_request_handler(struct node_worker *worker)
{
    product = real_request_handler(worker);
    struct http_handler handler = product;
    handler.request = on_request;
    handler.gone = on_gone;
    return handler;
}

enum err hooked_node_start(const struct config *config, struct log *log, struct node **out, char *out_why,
                           size_t why_cap)
{
    if (!advance_load(config->data, out_why, why_cap)) {
        return ERR_BAD_REQUEST;
    }
    paused_hashing_init(config->data);
    return real_node_start(config, log, out, out_why, why_cap);
}

void hooked_node_stop(struct node *node)
{
    settle_stop();
    real_node_stop(node);
}
