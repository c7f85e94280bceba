/* The answering side of fetches: waiting for the read index, pinned snapshots, and queries of other nodes. */
#include "node/modules/fetch_server/fetch_server.h"

#include <stdlib.h>

#include "node/core/damage.h"
#include "node/core/identity.h"
#include "node/core/snapshot.h"
#include "node/exec/call.h"
#include "node/modules/fetch_server/long_fetch.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/peers/messages.h"
#include "node/remote/fetch.h"
#include "node/remote/fetch_batch.h"
#include "node/remote/query_wire.h"
#include "node/remote/view_answer.h"
#include "node/time/stamp.h"
#include "storage/read_ahead.h"
#include "storage/reader_table.h"

enum {
    WAITING_MAX = 16384,                /* fetches and queries of a worker; further ones are refused, and asked again */
    PINS_OF_NODE = READERS_FOR_FETCHES, /* each takes one of LMDB's readers */
    PIN_MS = 200,                       /* after its last use */
    PIN_BUSY_MS = 10                    /* for this long after its last use, a pin does not make room for another */
};

/* A snapshot that is kept, so that a view of a partition that keeps changing can grow. */
struct pin {
    struct state_reader *reader;
    unsigned partition;
    uint64_t index; /* 0: the pin is free */
    int64_t used_ms;
};

struct fetch_server {
    struct list waiting; /* struct waiting_fetch */
    struct list loading; /* struct loading_fetch */
    struct list queries; /* struct served_query */
    unsigned len;        /* of all three */
    struct list long_fetches;
    bool stopped;
    unsigned pins_len;
    struct pin pins[PINS_OF_NODE];
};

struct waiting_fetch {
    struct list link;
    uint64_t origin;
    int64_t until_ms;
    struct read read;
    struct bytes body;
};

/* A fetch that has missed pages that are not in memory. */
struct loading_fetch {
    struct list link;
    struct node_worker *worker;
    uint64_t origin;
    struct buf request; /* packed */
    struct cold_read cold;
};

struct served_query {
    struct list link;
    uint64_t origin;
    int64_t ticket;
    struct arena arena;
    struct call call;
};

static struct fetch_server *server_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &fetch_server_module);
}

static void respond(struct node_worker *worker, uint64_t origin, struct fetch_response response)
{
    (void)fetch_send(worker, origin, PEER_FETCHED, fetch_response_fields, &response);
}

static void refuse(struct node_worker *worker, uint64_t origin, int64_t ticket)
{
    respond(worker, origin, (struct fetch_response){.ticket = ticket, .refused = true});
}

/* ---- pins ---- */

static struct pin *find_pin(struct fetch_server *server, const struct fetch_request *request)
{
    for (unsigned i = 0; i < server->pins_len && request->have != 0; i++) {
        if (server->pins[i].index == (uint64_t)request->have && server->pins[i].partition == request->partition) {
            return &server->pins[i];
        }
    }
    return NULL;
}

static void unpin(struct pin *pin)
{
    if (pin->index != 0) {
        state_reader_reset(pin->reader);
        pin->index = 0;
    }
}

/* Opens the newest snapshot. NULL: all pins are busy, or it cannot be opened. */
static struct pin *new_pin(struct node_worker *worker, unsigned partition)
{
    struct fetch_server *server = server_of(worker);
    struct state_partition metadata;
    struct pin *pin = &server->pins[0];
    for (unsigned i = 1; i < server->pins_len && pin->index != 0; i++) {
        struct pin *other = &server->pins[i];
        pin = other->index == 0 || other->used_ms < pin->used_ms ? other : pin;
    }
    if (pin->index != 0 && worker->worker.now_ms - pin->used_ms < PIN_BUSY_MS) {
        return NULL;
    }
    unpin(pin);
    if ((pin->reader == NULL && state_reader_new(worker->node->state, &pin->reader) != OK) ||
        state_reader_renew(pin->reader) != OK) {
        return NULL;
    }
    read_ahead_set_mode(pin->reader, READ_AHEAD_OFF);
    if (state_reader_partition(pin->reader, partition, &metadata) != OK || metadata.applied_index == 0 ||
        partition_is_remote(&worker->node->partitions[partition])) {
        state_reader_reset(pin->reader);
        return NULL;
    }
    pin->partition = partition;
    pin->index = metadata.applied_index;
    return pin;
}

/* ---- rows ---- */

/* From the pin, or if that is NULL from the worker's snapshot. */
static enum err find_rows(struct node_worker *worker, struct pin *pin, unsigned partition, struct rows **out_rows,
                          uint64_t *out_index)
{
    struct state_partition metadata;
    if (pin != NULL) {
        pin->used_ms = worker->worker.now_ms;
        *out_rows = state_reader_rows(pin->reader, partition);
        *out_index = pin->index;
        return OK;
    }
    TRY(snapshot_renew(worker));
    TRY(partition_is_remote(&worker->node->partitions[partition]) ? ERR_NOT_LEADER : OK);
    TRY(state_reader_partition(worker->reader, partition, &metadata));
    *out_rows = snapshot_rows(worker, partition);
    *out_index = metadata.applied_index;
    return OK;
}

/* Returns false, and sends nothing, if the guarded run `cold` has missed pages. */
static bool try_answer(struct node_worker *worker, uint64_t origin, const struct fetch_request *request,
                       struct pin *pin, const struct cold_read *cold)
{
    struct stamp now = stamp_now(worker->node);
    struct view_source source = {NULL, (unsigned)request->partition, worker->node->data_partitions, now.now_ms,
                                 now.wall_ms};
    struct buf answer = {0};
    uint64_t index = 0;
    pin = pin == NULL && request->pin ? new_pin(worker, source.partition) : pin;
    enum err err = find_rows(worker, pin, source.partition, &source.rows, &index);
    if (err == OK) {
        struct bytes earlier = index == (uint64_t)request->have ? BYTES_NONE : request->earlier;
        source.rows = cold_rows(worker, cold, source.partition, source.rows);
        source.budget = request->pin || pin != NULL ? VIEW_BUDGET_FETCH : VIEW_BUDGET_WORKER;
        err = view_answer(&source, request->questions, earlier, &answer);
        if (err == ERR_TOO_LARGE && !cold_has_missed(worker, cold)) {
            buf_free(&answer);
            if (long_fetch_start(worker, &server_of(worker)->long_fetches, origin, request)) {
                return true;
            }
            source.budget = VIEW_BUDGET_FETCH;
            err = view_answer(&source, request->questions, earlier, &answer);
        }
    }
    if (cold_has_missed(worker, cold)) {
        buf_free(&answer);
        return false;
    }
    respond(worker, origin,
            (struct fetch_response){.ticket = request->ticket,
                                    .refused = err != OK,
                                    .index = (int64_t)index,
                                    .pinned = pin != NULL,
                                    .answer = err == OK ? buf_bytes(&answer) : BYTES_NONE});
    buf_free(&answer);
    return true;
}

static void free_loading(struct loading_fetch *loading)
{
    cold_cancel(&loading->cold);
    list_remove(&loading->link);
    server_of(loading->worker)->len--;
    buf_free(&loading->request);
    free(loading);
}

/* Its read barrier has passed, so any later snapshot will do. */
static void on_pages(struct cold_read *cold)
{
    struct loading_fetch *loading = container_of(cold, struct loading_fetch, cold);
    struct node_worker *worker = loading->worker;
    struct fetch_request request = {0};
    CHECK(field_unpack(fetch_request_fields, buf_bytes(&loading->request), &request) == OK);
    (void)cold_begin(worker, cold);
    (void)try_answer(worker, loading->origin, &request, find_pin(server_of(worker), &request), cold);
    if (!cold_end(worker, cold)) {
        free_loading(loading);
    }
}

static void answer_rows(struct node_worker *worker, uint64_t origin, const struct fetch_request *request,
                        struct pin *pin)
{
    struct cold_read cold = {.retry = on_pages};
    (void)cold_begin(worker, &cold);
    if (try_answer(worker, origin, request, pin, &cold)) {
        cold_unguard(worker, &cold);
        return;
    }
    struct loading_fetch *loading = mem_alloc(sizeof *loading);
    *loading = (struct loading_fetch){.worker = worker, .origin = origin, .cold = cold};
    field_pack(&loading->request, fetch_request_fields, request);
    list_add_tail(&server_of(worker)->loading, &loading->link);
    server_of(worker)->len++;
    CHECK(cold_end(worker, &loading->cold));
}

/* A read skips a partition that has become remote: then this node has nothing to answer with. */
static void answer_read(struct node_worker *worker, uint64_t origin, const struct fetch_request *request,
                        const struct read *read)
{
    if (read_has_skipped(read, read->first)) {
        refuse(worker, origin, request->ticket);
    } else {
        answer_rows(worker, origin, request, NULL);
    }
}

static void serve_rows(struct node_worker *worker, uint64_t origin, const struct fetch_request *request,
                       struct bytes body)
{
    struct fetch_server *server = server_of(worker);
    struct read read = {.first = (unsigned)request->partition, .last = (unsigned)request->partition};
    struct pin *pin = find_pin(server, request);
    if (pin != NULL || request->stale) {
        answer_rows(worker, origin, request, pin);
    } else if (read_begin(&read, worker, NULL)) {
        answer_read(worker, origin, request, &read);
    } else {
        struct waiting_fetch *waiting = mem_alloc(sizeof *waiting + body.len);
        memcpy(waiting + 1, body.ptr, body.len);
        *waiting = (struct waiting_fetch){.origin = origin,
                                          .until_ms = clock_boot_ms(worker->node->clock) + LIMIT_READ_MS,
                                          .read = read,
                                          .body = bytes_of(waiting + 1, body.len)};
        waiting->read.points = &waiting->read.one;
        list_add_tail(&server->waiting, &waiting->link);
        server->len++;
        atomic_store(&worker->reads_wait, true); /* the turn's end looks again */
    }
}

/* Answers the fetches whose partitions are up to date now. Returns true if others still wait. */
static bool fetch_server_run(struct node_worker *worker)
{
    struct fetch_server *server = server_of(worker);
    struct list again;
    if (list_empty(&server->waiting)) {
        return false;
    }
    fetch_batch_begin(worker);
    list_init(&again);
    list_splice(&again, &server->waiting);
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct waiting_fetch *waiting = container_of(link, struct waiting_fetch, link);
        struct fetch_request request = {0};
        if (read_is_fresh(&waiting->read, worker)) {
            CHECK(field_unpack(fetch_request_fields, waiting->body, &request) == OK);
            answer_read(worker, waiting->origin, &request, &waiting->read);
        } else if (worker->worker.now_ms < waiting->until_ms) {
            list_add_tail(&server->waiting, link);
            continue;
        }
        server->len--;
        free(waiting);
    }
    fetch_batch_end(worker);
    return !list_empty(&server->waiting);
}

/* ---- queries ---- */

static void free_query(struct node_worker *worker, struct served_query *served)
{
    list_remove(&served->link);
    server_of(worker)->len--;
    reply_close(&served->call.reply);
    arena_close(&served->arena);
    free(served);
}

static void query_done(struct call *call)
{
    struct served_query *served = container_of(call, struct served_query, call);
    struct buf reply = {0};
    bool refused = call->err == ERR_SHUTTING_DOWN || call->err == ERR_QUARANTINED || call->err == ERR_OTHER_CLUSTER;
    bool travels = !refused && query_reply_pack(&reply, call->op, call->err, &call->reply);
    respond(call->worker, served->origin,
            (struct fetch_response){
                .ticket = served->ticket, .refused = refused, .answer = travels ? buf_bytes(&reply) : BYTES_NONE});
    buf_free(&reply);
    free_query(call->worker, served);
}

static void serve_query(struct node_worker *worker, uint64_t origin, const struct fetch_request *request)
{
    struct served_query *served = mem_zalloc(sizeof *served);
    struct wire_query query;
    served->origin = origin;
    served->ticket = request->ticket;
    list_add_tail(&server_of(worker)->queries, &served->link);
    server_of(worker)->len++;
    if (!query_unpack(request->query, &served->arena, &query)) {
        respond(worker, origin, (struct fetch_response){.ticket = request->ticket});
        free_query(worker, served);
        return;
    }
    served->call.worker = worker;
    served->call.kind = query.kind;
    served->call.op = query.op;
    served->call.caller = query.caller;
    served->call.arena = &served->arena;
    served->call.in = query.in;
    served->call.local = request->stale;
    served->call.stays = true;
    served->call.done = query_done;
    call_start(&served->call);
}

/* ---- the module ---- */

static bool may_serve(struct node_worker *worker, const struct fetch_request *request)
{
    const struct node *node = worker->node;
    const struct fetch_server *server = server_of(worker);
    if (server->stopped || server->len >= WAITING_MAX || request->partition < 1 ||
        request->partition >= node->partitions_len || node->durable == NULL || damage_any(node->damage)) {
        return false;
    }
    const struct partition *partition = &node->partitions[request->partition];
    return !partition_is_remote(partition) &&
           (request->stale || (atomic_load(&partition->leader) && halt_index(partition) == 0));
}

static void on_fetch(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct fetch_request request = {0};
    uint64_t origin = replica_of(from->node);
    if (field_unpack(fetch_request_fields, body, &request) != OK) {
        return;
    }
    if (!may_serve(worker, &request)) {
        refuse(worker, origin, request.ticket);
    } else if (request.query.len > 0) {
        serve_query(worker, origin, &request);
    } else {
        serve_rows(worker, origin, &request, body);
    }
}

static void server_tick(struct node_worker *worker)
{
    struct fetch_server *server = server_of(worker);
    long_fetch_expire(&server->long_fetches, worker->worker.now_ms);
    for (unsigned i = 0; i < server->pins_len; i++) {
        if (worker->worker.now_ms - server->pins[i].used_ms >= PIN_MS) {
            unpin(&server->pins[i]);
        }
    }
}

static void *server_new(struct node_worker *worker)
{
    struct fetch_server *server = mem_zalloc(sizeof *server);
    list_init(&server->waiting);
    list_init(&server->loading);
    list_init(&server->queries);
    list_init(&server->long_fetches);
    server->pins_len = PINS_OF_NODE / worker->node->workers_len;
    server->pins_len = server->pins_len < 1 ? 1 : server->pins_len;
    return server;
}

static void server_stop(struct node_worker *worker)
{
    struct fetch_server *server = server_of(worker);
    server->stopped = true;
    long_fetch_expire(&server->long_fetches, INT64_MAX);
    for (struct list *link = server->waiting.next, *next = NULL; link != &server->waiting; link = next) {
        next = link->next;
        free(container_of(link, struct waiting_fetch, link));
    }
    list_init(&server->waiting);
    for (struct list *link = server->loading.next, *next = NULL; link != &server->loading; link = next) {
        next = link->next;
        free_loading(container_of(link, struct loading_fetch, link));
    }
    for (struct list *link = server->queries.next, *next = NULL; link != &server->queries; link = next) {
        struct served_query *served = container_of(link, struct served_query, link);
        next = link->next;
        call_abandon(&served->call);
        free_query(worker, served);
    }
    for (unsigned i = 0; i < server->pins_len; i++) {
        unpin(&server->pins[i]);
        if (server->pins[i].reader != NULL) {
            state_reader_free(server->pins[i].reader);
            server->pins[i].reader = NULL;
        }
    }
}

static const struct module_message messages[] = {{PEER_FETCH, on_fetch}, {0}};

struct module fetch_server_module = {.worker_create = server_new,
                                     .worker_stop = server_stop,
                                     .worker_tick = server_tick,
                                     .resume_reads = fetch_server_run,
                                     .messages = messages};
