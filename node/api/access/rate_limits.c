#include "node/api/access/rate_limits.h"

#include "actors/auth/email_proof.h"
#include "actors/services/rate_limit.h"
#include "node/base/map.h"
#include "node/exec/call.h"

enum { NS = 1000000000 };

static struct buckets *buckets_of(const struct node *node)
{
    return module_state(node, &rate_limits_module);
}

enum rate_class rate_class_of(const struct op *op, const void *in)
{
    if (op->in == email_proof_fields) {
        return in != NULL && email_proof_has_password(in) ? RATE_SIGN_IN : RATE_WRITE;
    }
    return (op->flags & OP_HASHES) != 0 ? RATE_SIGN_IN : op->method == METHOD_GET ? RATE_READ : RATE_WRITE;
}

/* A client has a bucket for each listener and class. When an operator changes the limit, all begin with a full one: a
 * bucket that the old limit emptied could take a day to fill. */
static uint64_t key_of(size_t listener, enum rate_class class, const struct bucket_rate *rate,
                       const struct rate_caller *caller)
{
    uint8_t key[2 + sizeof caller->account + sizeof *rate] = {(uint8_t)(listener * RATE_CLASSES + class),
                                                              (uint8_t)(caller->bucket << 1)};
    struct net_address owner = {{0}};
    const void *who = caller->account.b;
    if (id_is_none(caller->account)) {
        owner = net_address_owner(caller->address);
        who = owner.b;
        key[1] |= 1;
    }
    memcpy(key + 2, who, sizeof caller->account);
    memcpy(key + 2 + sizeof caller->account, rate, sizeof *rate);
    return map_hash(bytes_of(key, sizeof key));
}

static int64_t seconds(int64_t ns)
{
    return (ns + NS - 1) / NS;
}

bool rate_limits_take(struct node_worker *worker, const struct http_listener *listener, enum rate_class class,
                      const struct rate_caller *caller, int64_t now_ns, struct buf *headers, unsigned *out_wait_s)
{
    const struct rate_policy *policy = &listener->policies.list[class];
    struct bucket_left left;
    if (policy->rate.quota == 0) {
        return true;
    }
    uint64_t key = key_of((size_t)(listener - worker->listeners), class, &policy->rate, caller);
    bool taken = buckets_take(buckets_of(worker->node), key, &policy->rate, now_ns, &left);
    *out_wait_s = (unsigned)seconds(left.next_ns);
    buf_add(headers, policy->headers, policy->headers_len);
    buf_add_i64(headers, left.tokens);
    buf_add_lit(headers, ";t=");
    buf_add_i64(headers, seconds(left.full_ns));
    buf_add_lit(headers, "\r\n");
    return taken;
}

static void serve_limit(struct call *call, void *request)
{
    struct limit_request *asked = request;
    const struct node *node = call->worker->node;
    struct bucket_left left;
    bool may =
        buckets_take(buckets_of(node), map_hash(id_bytes(&asked->who)), asked->rate, clock_boot_ns(node->clock), &left);
    call->retry_after_s = (unsigned)((left.next_ns + NS - 1) / NS);
    asked->err = may ? OK : ERR_RATE_LIMITED;
}

static void *create(struct node *node)
{
    (void)node;
    return buckets_new(LIMIT_RATE_ROWS);
}

static void destroy(void *state)
{
    buckets_free(state);
}

static const struct module_service services[] = {{SERVICE_LIMIT, serve_limit}, {0}};

struct module rate_limits_module = {.create = create, .destroy = destroy, .services = services};
