#include "node/api/responses/request_reply.h"

#include "node/api/responses/node_urls.h"
#include "node/core/metrics.h"
#include "node/http/cors.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

/* Names the node that did the work: the one that computed the hash, or that carried out the command. */
static void add_node(struct request *request)
{
    const struct node *node = node_of(request);
    uint64_t by = request->call.by;
    char name[ID_TEXT_BYTES];
    if (LIKELY(by == 0 || by == node->replica) || !peers_name(node->peers, by, name)) {
        memcpy(name, node->name, sizeof name);
    }
    buf_add_lit(&request->headers, "X-Belfry-Node: ");
    buf_add(&request->headers, name, sizeof name);
    buf_add_lit(&request->headers, "\r\n");
}

/* Clients keep a hint for each topic, channel and community, and take that of any other path for their account's. */
static bool is_subject_of_hint(const struct request *request, unsigned partition)
{
    static const char *const prefixes[] = {"/v1/topics/{", "/v1/channels/{", "/v1/spaces/{"};
    const char *path = request->call.op->path;
    for (size_t i = 0; i < ARRAY_LEN(prefixes) && path != NULL; i++) {
        if (strncmp(path, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return partition == id_partition(request->call.caller.account);
}

/* Returns 0 unless the request has read one partition, which this node does not hold. */
static uint64_t leader_of_remote_read(const struct request *request)
{
    const struct call *call = &request->call;
    const struct node *node = node_of(request);
    unsigned number = call->read.first;
    if (number != call->read.last || number >= node->partitions_len ||
        !partition_is_remote(&node->partitions[number]) || call->local || call->err != OK ||
        !is_subject_of_hint(request, number)) {
        return 0;
    }
    return atomic_load(&node->partitions[number].leader_replica);
}

/* An empty receive has sent no command. Its client should still wait at the leader, which learns first of a message. */
static uint64_t leader_of_write(const struct request *request)
{
    const struct call *call = &request->call;
    const unsigned number = call->read.first;
    if (call->by != 0 || (call->op->flags & OP_DELIVERS) == 0 || call->err != OK || number == 0 ||
        number != call->read.last) {
        return call->by;
    }
    return atomic_load(&node_of(request)->partitions[number].leader_replica);
}

/* Names the leader that a write or a read was forwarded to. Only listeners that serve /v1/nodes do. */
static void add_leader_hint(struct request *request)
{
    const struct call *call = &request->call;
    if (!request->api->hints_leaders || call->op == NULL || call->hashed) {
        return;
    }
    uint64_t leader = call->op->method == METHOD_GET ? leader_of_remote_read(request) : leader_of_write(request);
    if (leader != 0 && leader != node_of(request)->replica) {
        node_urls_add_hint(request->worker, leader, &request->headers);
    }
}

int64_t request_ns(const struct request *request)
{
    return clock_boot_ns(node_of(request)->clock) - request->started_ns;
}

/* A browser shows a kept answer to its next user too, whatever the token. So nothing may be kept, except answers that
 * are the same for everybody. */
static void add_caching(struct request *request)
{
    if (request->kept_s > 0 && request->flow.err == OK) {
        buf_printf(&request->headers, "Cache-Control: public, max-age=%u%s\r\n", request->kept_s,
                   request->kept_s == PAGE_KEPT_FOR_EVER ? ", immutable" : "");
    } else {
        buf_add_lit(&request->headers, "Cache-Control: no-store\r\n");
    }
}

struct http_reply request_reply(struct request *request)
{
    add_caching(request);
    buf_add_lit(&request->headers, "X-Request-Id: ");
    buf_add_str(&request->headers, request->id);
    buf_add_lit(&request->headers, "\r\n");
    add_node(request);
    add_leader_hint(request);
    cors_add(request->worker->cors_origins, request->http, &request->headers);
    struct bytes origin = http_header(request->http, "origin");
    if (origin.len > 0 && cors_names(request->worker->cors_origins, origin) &&
        request->api->accepts_cookies(request, origin)) {
        buf_add_lit(&request->headers,
                    "Access-Control-Allow-Credentials: true\r\n"); /* else its cookie does not come */
    }
    metrics_request(node_of(request)->metrics, request->match.path_index, request->http->method, request->status,
                    request->call.wait_ms > 0 ? -1 : request_ns(request));
    return (struct http_reply){.status = request->status,
                               .type = bytes_str(request->type),
                               .headers = buf_bytes(&request->headers),
                               .length = request->length,
                               .body = buf_bytes(&request->body)};
}
