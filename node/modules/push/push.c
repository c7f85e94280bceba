/* Encrypts and signs Web Push messages, and sends them. The HTTP client checks addresses as that of webhooks does, and
 * is another instance, so that webhooks that hang delay no notification. */
#include <sodium.h>
#include <stdlib.h>

#include "actors/services/push.h"
#include "node/base/text.h"
#include "node/base/wipe.h"
#include "node/core/module.h"
#include "node/core/sealed.h"
#include "node/crypto/web_push.h"
#include "node/exec/call.h"
#include "node/outbound/client.h"

extern struct module push_module;

_Static_assert((int)PUSH_PUBLIC_KEY_BYTES == WEB_PUSH_PUBLIC_BYTES && (int)PUSH_AUTH_BYTES == WEB_PUSH_AUTH_BYTES,
               "both headers say it");

enum { TOKEN_S = 12 * 3600 /* half of what RFC 8292 allows, so the clocks may differ either way */ };

/* A request under way. It has copies of its inputs, because the procedure may end first. */
struct request {
    struct http_post http;
    struct call *call;        /* NULL: nobody waits any more */
    struct push_post *result; /* the procedure's */
    struct arena arena;
    struct web_push_receiver receiver;
    struct web_push_key key;
    struct vapid_claims claims;
    struct bytes payload;
    struct id id;
    int64_t ttl_s;
    bool is_urgent;
};

static void *create(struct node *node)
{
    struct networks allowed;
    struct buf why = {0};
    CHECK(networks_parse(node->config.webhook_allow, &allowed, &why)); /* config.c has checked it */
    return http_client_new(&allowed);
}

static void stopped(struct node *node)
{
    http_client_free(module_state(node, &push_module));
    module_set_state(node, &push_module, NULL);
}

/* On the HTTP client's thread, because it takes four operations on the curve. The keys were checked when they were
 * stored; if one is invalid all the same, the request has neither body nor headers, and the service refuses it. */
static void encrypt_and_sign(struct http_post *http, struct buf *headers)
{
    struct request *request = container_of(http, struct request, http);
    struct buf authorization = {0};
    if (vapid_authorization_add(&authorization, &request->key, &request->claims) &&
        web_push_encrypt(&request->receiver, request->payload, &http->body)) {
        buf_add_lit(headers, "Content-Type: application/octet-stream\0Content-Encoding: aes128gcm\0Authorization: ");
        buf_add_bytes(headers, buf_bytes(&authorization));
        buf_add_lit(headers, "\0TTL: ");
        buf_add_i64(headers, request->ttl_s);
        buf_add_lit(headers, "\0Urgency: ");
        buf_add_str(headers, request->is_urgent ? "high" : "normal");
        buf_add_lit(headers, "\0Topic: ");
        text_base64url_add(headers, id_bytes(&request->id));
        buf_add_char(headers, 0);
    }
    buf_free(&authorization);
}

static void request_free(struct request *request)
{
    sodium_memzero(&request->key, sizeof request->key);
    arena_close(&request->arena);
    buf_free(&request->http.url);
    buf_free(&request->http.body);
    free(request);
}

static void abandon(void *job)
{
    ((struct request *)job)->call = NULL;
}

static void on_response(struct http_post *http)
{
    struct request *request = container_of(http, struct request, http);
    struct call *call = request->call;
    if (call != NULL) {
        request->result->status = http->status;
        request->result->retry_after_s = http->retry_after_s;
        request->result->why = http->why;
        call_release(call, abandon);
        call_resume(call, OK);
    }
    request_free(request);
}

static struct request *request_new(struct call *call, struct push_post *post)
{
    struct request *request = mem_zalloc(sizeof *request);
    struct arena *arena = &request->arena;
    request->http = (struct http_post){.worker = &call->worker->worker, .sign = encrypt_and_sign, .done = on_response};
    request->call = call;
    request->result = post;
    request->receiver = (struct web_push_receiver){arena_copy(arena, post->p256dh), arena_copy(arena, post->auth)};
    request->claims = (struct vapid_claims){arena_copy(arena, post->origin), arena_copy(arena, post->contact),
                                            call->procedure.wall_ms / 1000 + TOKEN_S};
    request->payload = arena_copy(arena, post->payload);
    request->id = post->id;
    request->ttl_s = post->ttl_s;
    request->is_urgent = post->is_urgent;
    buf_add_bytes(&request->http.url, post->endpoint);
    buf_add_char(&request->http.url, 0);
    return request;
}

static bool open_key(const struct node *node, const struct sealed_secret *sealed, struct web_push_key *out)
{
    struct buf pair = {0};
    bool opened = sealed_open_secret(node, sealed, &pair) && pair.len == sizeof *out;
    if (opened) {
        memcpy(out, pair.ptr, sizeof *out);
    }
    buf_wipe(&pair);
    return opened;
}

static void serve_push(struct call *call, void *asked)
{
    struct push_post *post = asked;
    struct node *node = call->worker->node;
    struct request *request = request_new(call, post);
    if (!open_key(node, &post->key, &request->key)) {
        post->why = "the VAPID key was encrypted with a secret that this node does not have";
        sealed_log_unopened(node, "cannot sign a push message", &post->key);
        request_free(request);
    } else if (!http_client_send(module_state(node, &push_module), &request->http)) {
        post->unsent = true;
        request_free(request);
    } else {
        call_await_job(call, request, abandon, 0);
    }
}

static void serve_new_key(struct call *call, void *asked)
{
    struct new_push_key *out = asked;
    struct web_push_key key;
    struct buf sealed = {0};
    web_push_key_generate(&key);
    sealed_seal(call->worker->node, out->place, bytes_of(&key, sizeof key), &sealed);
    out->public_key = arena_copy(call->arena, bytes_of(key.public_key, sizeof key.public_key));
    out->sealed = arena_copy(call->arena, buf_bytes(&sealed));
    sodium_memzero(&key, sizeof key);
    buf_free(&sealed);
}

static void serve_check_key(struct call *call, void *asked)
{
    struct push_key_check *check = asked;
    (void)call;
    check->is_valid = web_push_is_public_key(check->public_key);
}

static const struct module_service services[] = {{SERVICE_PUSH, serve_push},
                                                 {SERVICE_NEW_PUSH_KEY, serve_new_key, .pure = true},
                                                 {SERVICE_CHECK_PUSH_KEY, serve_check_key, .pure = true},
                                                 {0}};

struct module push_module = {.create = create, .stopped = stopped, .services = services};
