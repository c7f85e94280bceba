/* Wraps a fetch in a long query. */
#include "node/modules/fetch_server/long_fetch.h"

#include <stdlib.h>

#include "node/exec/balancing/handover.h"
#include "node/exec/reads/long_queries.h"
#include "node/partition/partition.h"
#include "node/peers/messages.h"
#include "node/remote/part_answer.h"
#include "node/remote/query_wire.h"
#include "node/remote/view_answer.h"
#include "node/time/stamp.h"

struct long_fetch {
    struct list link;
    struct node_worker *worker;
    struct long_query *query;
    uint64_t origin;
    int64_t ticket, until_ms;
    unsigned partition;
};

/* On the reader thread, which has set reply->index. */
static enum err answer(struct query_context *ctx, const void *in, struct reply *reply)
{
    const struct fetch_request *request = in;
    struct view_source source = {.rows = ctx->rows(ctx, (unsigned)request->partition),
                                 .partition = (unsigned)request->partition,
                                 .partitions = ctx->partitions,
                                 .now_ms = ctx->now_ms,
                                 .wall_ms = ctx->wall_ms,
                                 .budget = VIEW_BUDGET_UNLIMITED};
    struct bytes earlier = reply->index == (uint64_t)request->have ? BYTES_NONE : request->earlier;
    return view_answer(&source, request->questions, earlier, &reply->body);
}

static const struct op answer_op = {.type = OP_QUERY,
                                    .flags = OP_LONG,
                                    .name = "answer_fetch",
                                    .in = fetch_request_fields,
                                    .in_size = sizeof(struct fetch_request),
                                    .query = answer};

/* If the partition has left this node meanwhile, the snapshot may have lacked some of its rows. */
static void respond(void *data, enum err err, struct reply reply)
{
    struct long_fetch *fetch = data;
    struct fetch_response response = {.ticket = fetch->ticket, .index = (int64_t)reply.index, .was_long = true};
    response.refused =
        err != OK || reply.index == 0 || partition_is_remote(&fetch->worker->node->partitions[fetch->partition]);
    if (!response.refused) {
        response.answer = buf_bytes(&reply.body);
    }
    (void)fetch_send(fetch->worker, fetch->origin, PEER_FETCHED, fetch_response_fields, &response);
    reply_close(&reply);
    list_remove(&fetch->link);
    free(fetch);
}

/* Sets the caller and the operation from the first part of a query among the questions. */
static void find_owner(struct bytes questions, struct long_ask *ask)
{
    struct question question;
    struct arena arena = {0};
    while (ask->owner == NULL && question_next(&questions, &question)) {
        struct bytes packed, request;
        struct wire_query query;
        if (part_question_split(&question, &packed, &request) && query_unpack(packed, &arena, &query)) {
            ask->caller = query.caller;
            ask->owner = query.op;
        }
    }
    arena_close(&arena);
}

bool long_fetch_start(struct node_worker *worker, struct list *running, uint64_t origin,
                      const struct fetch_request *request)
{
    struct stamp now = stamp_now(worker->node);
    struct long_fetch *fetch = mem_alloc(sizeof *fetch);
    *fetch = (struct long_fetch){
        .worker = worker, .origin = origin, .ticket = request->ticket, .partition = (unsigned)request->partition};
    struct long_ask ask = {.worker = &worker->worker,
                           .op = &answer_op,
                           .now_ms = now.now_ms,
                           .wall_ms = now.wall_ms,
                           .partitions = worker->node->data_partitions,
                           .first = fetch->partition,
                           .last = fetch->partition,
                           .in = request,
                           .done = respond,
                           .data = fetch,
                           .load = handover_reader_load(worker->node),
                           .needs_index = true};
    find_owner(request->questions, &ask);
    find_owner(request->earlier, &ask);
    fetch->query = long_query_start(long_queries_of(worker->node), &ask);
    if (fetch->query == NULL) {
        free(fetch);
        return false;
    }
    fetch->until_ms = worker->worker.now_ms + LIMIT_READ_MS + LIMIT_LONG_QUERY_MS;
    list_add_tail(running, &fetch->link);
    (void)fetch_send(worker, origin, PEER_FETCHED, fetch_response_fields,
                     &(struct fetch_response){.ticket = request->ticket, .is_pending = true});
    return true;
}

void long_fetch_expire(struct list *running, int64_t now_ms)
{
    for (struct list *link = running->next, *next = NULL; link != running; link = next) {
        struct long_fetch *fetch = container_of(link, struct long_fetch, link);
        if (now_ms < fetch->until_ms) {
            return;
        }
        next = link->next;
        list_remove(link);
        long_query_abandon(fetch->query);
        free(fetch);
    }
}
