/* Clients of some facades open a stream under a name of their own, and say in later requests what they want to hear on
 * it (procedure_hear). Such a request may come to any worker of any node, so all of them are told, and the one that has
 * the stream adds it there (node/api/streams/named_streams.h). In the same way an event reaches all streams that hear
 * what it is about (procedure_tell). Nothing is stored: whoever is not connected hears nothing. */
#include <stdio.h>
#include <stdlib.h>

#include "node/api/streams/named_streams.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/peers/bodies.h"
#include "node/peers/messages.h"
#include "node/peers/peers.h"

_Static_assert(HEARING_FACADE_BYTES == BODY_FACADE_MAX + 1 && HEARING_WHAT_BYTES == (int)BODY_TOPIC_MAX &&
                   HEARING_DATA_BYTES == (int)BODY_EVENT_MAX,
               "these limits are a part of the peer protocol");

/* ---- the workers of this node ---- */

struct word {
    struct worker_message message;
    size_t len;
    uint8_t body[];
};

static void hear(struct worker *base, struct worker_message *message)
{
    struct node_worker *worker = container_of(base, struct node_worker, worker);
    struct word *word = container_of(message, struct word, message);
    named_streams_hear(worker, bytes_of(word->body, word->len));
    free(word);
}

/* This worker hears it at once. */
static void tell_workers(struct node_worker *worker, struct bytes body)
{
    struct node *node = worker->node;
    for (unsigned w = 0; w < node->workers_len; w++) {
        if (&node->workers[w] != worker) {
            struct word *word = mem_alloc(sizeof *word + body.len);
            *word = (struct word){.message.run = hear, .len = body.len};
            memcpy(word->body, body.ptr, body.len);
            worker_post(&node->workers[w].worker, &word->message);
        }
    }
    named_streams_hear(worker, body);
}

/* ---- the other nodes ---- */

static void hearing_send(struct node_worker *worker, const struct hearing *hearing, struct bytes what,
                         struct bytes data)
{
    struct hear_body message = {.facade = bytes_str(hearing->facade),
                                .stream = hearing->stream,
                                .account = hearing->account,
                                .session = hearing->session,
                                .jti = hearing->jti,
                                .lifetime_s = hearing->lifetime_s,
                                .topic = what,
                                .event = data};
    struct buf body = {0};
    if (what.len > HEARING_WHAT_BYTES || data.len > HEARING_DATA_BYTES) {
        return;
    }
    body_pack(&body, hear_body_fields, &message);
    tell_workers(worker, buf_bytes(&body));
    peers_broadcast(worker, PEER_HEAR, buf_bytes(&body));
    buf_free(&body);
}

static void hearing_on_message(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct hearing hearing;
    struct bytes what, data;
    (void)from;
    if (hearing_read(body, &hearing, &what, &data)) {
        tell_workers(worker, body);
    }
}

/* Of whoever has no token only the facade is known; he hears what needs no rights. */
static struct hearing hearing_of(const struct call *call)
{
    struct hearing hearing = {0};
    if (call->claims != NULL) {
        hearing.account = call->claims->account;
        hearing.session = call->claims->session;
        hearing.jti = call->claims->jti;
        hearing.lifetime_s = call->claims->lifetime_s;
    }
    (void)snprintf(hearing.facade, sizeof hearing.facade, "%s", call->facade == NULL ? "" : call->facade);
    return hearing;
}

static void serve_hear(struct call *call, void *request)
{
    const struct hear_request *asked = request;
    struct hearing hearing = hearing_of(call);
    hearing.stream = asked->stream;
    hearing_send(call->worker, &hearing, asked->what, asked->data);
}

static const struct module_message messages[] = {{PEER_HEAR, hearing_on_message}, {0}};
static const struct module_service services[] = {{SERVICE_HEAR, serve_hear}, {0}};

struct module hearing_module = {.messages = messages, .services = services};
