#include "node/modules/presence/presence.h"

#include <pthread.h>
#include <stdlib.h>

#include "actors/services/typing.h"
#include "node/core/identity.h"
#include "node/exec/call.h"
#include "node/exec/reads/watch.h"
#include "node/modules/presence/roll.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

struct presence {
    struct present view;
    struct clock *clock;
    pthread_mutex_t lock; /* of the roll */
    struct roll *roll;
    struct buf unsent; /* repetitions that wait for a change or the next renewal; for the first worker only */
};

static struct presence *presence_of(const struct node *node)
{
    return module_state(node, &presence_module);
}

static int64_t begin(const struct presence *presence)
{
    CHECK(pthread_mutex_lock((pthread_mutex_t *)(uintptr_t)&presence->lock) == 0);
    return clock_boot_ms(presence->clock);
}

static void end(const struct presence *presence)
{
    CHECK(pthread_mutex_unlock((pthread_mutex_t *)(uintptr_t)&presence->lock) == 0);
}

/* ---- for streams ---- */

static enum presence_state view_state(const struct present *view, struct id account)
{
    const struct presence *presence = container_of(view, const struct presence, view);
    int64_t now_ms = begin(presence);
    enum presence_state state = roll_state(presence->roll, account, now_ms);
    end(presence);
    return state;
}

static size_t view_typists(const struct present *view, struct id channel, struct id out[LIMIT_TYPISTS])
{
    const struct presence *presence = container_of(view, const struct presence, view);
    (void)begin(presence);
    size_t len = roll_typists(presence->roll, channel, out);
    end(presence);
    return len;
}

static void *presence_new(struct node *node)
{
    struct presence *presence = mem_zalloc(sizeof *presence);
    presence->view = (struct present){view_state, view_typists};
    presence->clock = node->clock;
    presence->roll = roll_new();
    CHECK(pthread_mutex_init(&presence->lock, NULL) == 0);
    return presence;
}

static void presence_free(void *state)
{
    struct presence *presence = state;
    roll_free(presence->roll);
    buf_free(&presence->unsent);
    (void)pthread_mutex_destroy(&presence->lock);
    free(presence);
}

/* ---- what people do here ---- */

void presence_move(struct node *node, struct id account, enum presence_state from, enum presence_state to)
{
    int64_t now_ms = begin(presence_of(node));
    roll_move(presence_of(node)->roll, account, from, to, now_ms);
    end(presence_of(node));
}

static bool take_sign(struct node *node, const struct typing_body *sign)
{
    int64_t now_ms = begin(presence_of(node));
    struct roll_typed typed = roll_type(presence_of(node)->roll, sign->channel, sign->account, sign->typing, now_ms);
    end(presence_of(node));
    if (typed.changed) {
        watch_touch(node, presence_typing_id(sign->channel));
    }
    return typed.tells;
}

void presence_typing(struct node_worker *worker, struct id channel, struct id account, bool types)
{
    struct typing_body sign = {.channel = channel, .account = account, .typing = types};
    if (take_sign(worker->node, &sign)) {
        struct buf body = {0};
        body_pack(&body, typing_body_fields, &sign);
        peers_broadcast(worker, PEER_TYPING, buf_bytes(&body));
        buf_free(&body);
    }
}

static void presence_tend(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct presence *presence = presence_of(node);
    struct buf told = {0};
    struct id channel;
    int64_t now_ms = begin(presence);
    bool has_changes = roll_tell(presence->roll, now_ms, &told);
    roll_hear(presence->roll, node->replica, buf_bytes(&told), now_ms);
    while (roll_typing_ends(presence->roll, now_ms, &channel)) {
        watch_touch(node, presence_typing_id(channel));
    }
    end(presence);
    if (told.len > 0) {
        buf_add_bytes(&presence->unsent, buf_bytes(&told));
    }
    if (presence->unsent.len > 0 && (has_changes || renewals_are_due(worker))) {
        peers_broadcast(worker, PEER_PRESENT, buf_bytes(&presence->unsent));
        buf_free(&presence->unsent);
    }
    buf_free(&told);
}

/* ---- what other nodes say ---- */

static void presence_on_present(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct presence *presence = presence_of(worker->node);
    int64_t now_ms = begin(presence);
    roll_hear(presence->roll, replica_of(from->node), body, now_ms);
    end(presence);
}

static void presence_on_typing(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct typing_body sign = {0};
    (void)from;
    if (body_unpack(typing_body_fields, body, &sign) == OK) {
        (void)take_sign(worker->node, &sign);
    }
}

/* ---- the module ---- */

static void lend_view(struct node *node)
{
    for (unsigned w = 0; w < node->workers_len; w++) {
        node->workers[w].present = &presence_of(node)->view;
    }
}

static void serve_typing(struct call *call, void *request)
{
    const struct typing_request *typing = request;
    presence_typing(call->worker, typing->channel, call->procedure.caller.account, typing->types);
}

static void serve_present(struct call *call, void *request)
{
    *(const struct present **)request = call->worker->present;
}

static const struct module_message messages[] = {
    {PEER_PRESENT, presence_on_present}, {PEER_TYPING, presence_on_typing}, {0}};
static const struct module_service services[] = {
    {SERVICE_TYPING, serve_typing}, {SERVICE_PRESENT, serve_present, .pure = true}, {0}};

struct module presence_module = {.create = presence_new,
                                 .destroy = presence_free,
                                 .run = lend_view,
                                 .tick = presence_tend,
                                 .needs_storage = true,
                                 .messages = messages,
                                 .services = services};
