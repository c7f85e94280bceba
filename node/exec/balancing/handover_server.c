/* The peer's side of handovers: catches up with the sender's state, then runs the query as its caller. */
#include "node/exec/balancing/handover_server.h"

#include <stdlib.h>

#include "node/core/damage.h"
#include "node/core/identity.h"
#include "node/exec/balancing/handover.h"
#include "node/exec/call.h"
#include "node/peers/bodies.h"
#include "node/peers/messages.h"
#include "node/remote/fetch.h"
#include "node/remote/query_wire.h"

enum {
    QUERIES_MAX = 1024,          /* of a worker; further ones are refused */
    LAG_MS_MAX = 250,            /* a replica that has not caught up by then returns the query */
    REPLY_BYTES_MAX = 256 * 1024 /* larger replies would delay Raft's messages on the link */
};

struct handover_server {
    struct list lagging, running; /* struct guest_query */
    unsigned len;                 /* of both */
    bool stopped;
};

struct guest_query {
    struct list link;
    uint64_t origin;
    int64_t ticket, lag_until_ms;
    struct read *reads; /* one for each floor */
    unsigned reads_len;
    struct arena arena;
    struct call call;
};

static struct handover_server *server_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &handover_server_module);
}

static void guest_free(struct guest_query *guest, bool is_served)
{
    const struct node *node = guest->call.worker->node;
    double service_ms = (double)atomic_load(&handover_reader_load(node)->service_ns) / 1e6;
    balance_served(handover_balance(node), guest->origin, is_served ? service_ms : 0);
    call_abandon(&guest->call);
    list_remove(&guest->link);
    server_of(guest->call.worker)->len--;
    reply_close(&guest->call.reply);
    arena_close(&guest->arena);
    free(guest);
}

static void respond(struct guest_query *guest, enum handover_outcome outcome, struct bytes reply)
{
    (void)fetch_send(guest->call.worker, guest->origin, PEER_QUERY_REPLY, handover_response_fields,
                     &(struct handover_response){.ticket = guest->ticket, .outcome = outcome, .reply = reply});
    guest_free(guest, outcome == HANDOVER_DONE);
}

/* The client gets the query's own errors, but none that are this node's. */
static void query_done(struct call *call)
{
    struct guest_query *guest = container_of(call, struct guest_query, call);
    struct buf reply = {0};
    if (call->err == ERR_OVERLOADED || call->err == ERR_SHUTTING_DOWN) {
        respond(guest, HANDOVER_REFUSED, BYTES_NONE);
    } else if (call->err != OK && err_status(call->err) >= 500) {
        respond(guest, HANDOVER_FAILED, BYTES_NONE);
    } else if (call->reply.body.len > REPLY_BYTES_MAX || !query_reply_pack(&reply, call->op, call->err, &call->reply)) {
        respond(guest, HANDOVER_UNSUITABLE, BYTES_NONE);
    } else {
        respond(guest, HANDOVER_DONE, buf_bytes(&reply));
    }
    buf_free(&reply);
}

/* ---- catching up ---- */

/* Returns false if the floors are malformed. */
static bool begin_reads(struct guest_query *guest, struct bytes floors)
{
    struct node_worker *worker = guest->call.worker;
    unsigned partitions = worker->node->data_partitions;
    guest->reads = arena_alloc(&guest->arena, (partitions + 1) * sizeof *guest->reads);
    for (struct bytes item; field_objects_next(&floors, &item);) {
        struct handover_floor floor = {0};
        if (guest->reads_len > partitions || body_unpack(handover_floor_fields, item, &floor) != OK ||
            floor.partition < 1 || floor.partition > partitions) {
            return false;
        }
        struct read *read = &guest->reads[guest->reads_len++];
        *read = (struct read){
            .first = (unsigned)floor.partition, .last = (unsigned)floor.partition, .index = (uint64_t)floor.index};
        (void)read_begin(read, worker, NULL);
    }
    return guest->reads_len > 1;
}

/* Only the caller's partition may be remote here: the call then fetches its rows from the leader. */
static void start_if_caught_up(struct guest_query *guest)
{
    struct node_worker *worker = guest->call.worker;
    for (unsigned i = 0; i < guest->reads_len; i++) {
        if (!read_is_fresh(&guest->reads[i], worker)) {
            if (worker->worker.now_ms >= guest->lag_until_ms) {
                respond(guest, HANDOVER_FAILED, BYTES_NONE);
            }
            return;
        }
        if (i > 0 && guest->reads[i].skips) {
            respond(guest, HANDOVER_REFUSED, BYTES_NONE);
            return;
        }
    }
    list_remove(&guest->link);
    list_add_tail(&server_of(worker)->running, &guest->link);
    call_start(&guest->call);
}

/* Starts the queries for which this replica has caught up. Returns whether others still wait. */
static bool handover_server_run(struct node_worker *worker)
{
    struct list *lagging = &server_of(worker)->lagging;
    for (struct list *link = lagging->next, *next = NULL; link != lagging; link = next) {
        next = link->next;
        start_if_caught_up(container_of(link, struct guest_query, link));
    }
    return !list_empty(lagging);
}

/* ---- requests ---- */

static void serve(struct node_worker *worker, uint64_t origin, const struct handover_request *request)
{
    struct handover_server *server = server_of(worker);
    struct guest_query *guest = mem_zalloc(sizeof *guest);
    struct wire_query query;
    guest->origin = origin;
    guest->ticket = request->ticket;
    guest->lag_until_ms = worker->worker.now_ms + LAG_MS_MAX;
    guest->call.worker = worker;
    list_add_tail(&server->lagging, &guest->link); /* the turn's end starts it */
    server->len++;
    balance_serve(handover_balance(worker->node), origin);
    if (server->stopped || server->len > QUERIES_MAX || worker->draining || damage_any(worker->node->damage)) {
        respond(guest, HANDOVER_REFUSED, BYTES_NONE);
        return;
    }
    if (!query_unpack(request->query, &guest->arena, &query) || !begin_reads(guest, request->floors)) {
        respond(guest, HANDOVER_UNSUITABLE, BYTES_NONE);
        return;
    }
    guest->call.kind = query.kind;
    guest->call.op = query.op;
    guest->call.caller = query.caller;
    guest->call.in = query.in;
    guest->call.arena = &guest->arena;
    guest->call.is_handed_over = true;
    guest->call.done = query_done;
    atomic_store(&worker->reads_wait, true);
}

/* A cancellation comes over the same link as its query, and so to the same worker. */
static void cancel(struct list *guests, uint64_t origin, int64_t ticket)
{
    list_each(link, guests)
    {
        struct guest_query *guest = container_of(link, struct guest_query, link);
        if (guest->origin == origin && guest->ticket == ticket) {
            guest_free(guest, false);
            return;
        }
    }
}

static void on_request(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct handover_request request = {0};
    if (field_unpack(handover_request_fields, body, &request) != OK) {
        return;
    }
    if (request.query.len > 0) {
        serve(worker, replica_of(from->node), &request);
    } else {
        cancel(&server_of(worker)->lagging, replica_of(from->node), request.ticket);
        cancel(&server_of(worker)->running, replica_of(from->node), request.ticket);
    }
}

/* ---- the module ---- */

static void *server_new(struct node_worker *worker)
{
    struct handover_server *server = mem_zalloc(sizeof *server);
    (void)worker;
    list_init(&server->lagging);
    list_init(&server->running);
    return server;
}

/* The senders move their queries when the links close. */
static void server_stop(struct node_worker *worker)
{
    struct handover_server *server = server_of(worker);
    server->stopped = true;
    list_splice(&server->running, &server->lagging);
    for (struct list *link = server->running.next, *next = NULL; link != &server->running; link = next) {
        next = link->next;
        guest_free(container_of(link, struct guest_query, link), false);
    }
}

static const struct module_message messages[] = {{.type = PEER_QUERY, .handle = on_request}, {0}};

struct module handover_server_module = {
    .worker_create = server_new, .worker_stop = server_stop, .resume_reads = handover_server_run, .messages = messages};
