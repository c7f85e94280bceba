/* Undoing and repeating steps and queries that have missed remote or cold rows, and queries that travel. */
#include "node/exec/call_remote.h"

#include <stdlib.h>

#include "node/base/empty_rows.h"
#include "node/core/snapshot.h"
#include "node/exec/call_bulkhead.h"
#include "node/exec/reads/query_input.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/remote/fetch.h"
#include "node/remote/query_wire.h"

struct call_remote {
    struct call *call;
    struct views *views;
    int64_t give_up_ms; /* of the step or query that is being repeated; 0: none is */
    bool lacks_leader;  /* a fetch of a stream that tolerates outages has failed */
    /* A long query that waits for rows. */
    struct views *long_views;
    const struct op *long_op;
    void *long_in;
    /* A query that travels. */
    struct fetch fetch;
    struct buf query;
};

/* ---- views ---- */

/* A leader may have died so recently that this node still counts on it. Then the stream opens without remote partitions
 * other than its own. */
static void on_optional_rows(struct call *call, enum err err)
{
    struct call_remote *remote = call->remote_reads;
    remote->lacks_leader = remote->lacks_leader || err != OK;
    if (views_are_fetching(remote->views)) {
        return;
    }
    if (remote->lacks_leader && !read_give_up_remote(&call->read, call->worker->node)) {
        call->engine->finish(call, ERR_NO_QUORUM);
        return;
    }
    remote->lacks_leader = false;
    call->engine->resume(call, OK);
}

static void on_rows(void *data, enum err err)
{
    struct call *call = data;
    if (call->read.required != 0 && (err == OK || err == ERR_NO_QUORUM || err == ERR_PARTITION_HALTED)) {
        on_optional_rows(call, err);
    } else if (err != OK || !views_are_fetching(call->remote_reads->views)) {
        call->engine->resume(call, err);
    }
}

static struct call_remote *remote_of(struct call *call)
{
    if (call->remote_reads == NULL) {
        call->remote_reads = mem_zalloc(sizeof *call->remote_reads);
        call->remote_reads->call = call;
    }
    return call->remote_reads;
}

/* A leader gets only the input that the field table describes, so a procedure that calls a query must use FIELD_SET. */
static void add_query_probe(struct call *call, struct views *views)
{
    struct buf packed = {0};
    if (query_can_be_packed(call->kind, call->op) && fetches_are_possible(call->worker)) {
        query_pack(&packed, &(struct wire_query){call->kind, call->op, call->caller, call->in});
        views_set_query(views, packed, call->read.first, call->read.last);
    }
}

static struct views *views_of(struct call *call)
{
    struct call_remote *remote = remote_of(call);
    if (remote->views == NULL) {
        struct views_options options = {
            .stale = call->local, .cached = !call->uncached, .arrived = on_rows, .data = call};
        remote->views = views_new(call->worker, &options);
        add_query_probe(call, remote->views);
    }
    return remote->views;
}

static struct views *existing_views(const struct call *call)
{
    return call->remote_reads == NULL ? NULL : call->remote_reads->views;
}

struct rows *call_rows(void *data, unsigned partition)
{
    struct call *call = data;
    if (UNLIKELY(partition >= call->worker->node->partitions_len)) {
        return empty_rows();
    }
    bool is_local =
        !call->may_be_remote || (existing_views(call) == NULL && !views_are_needed(call->worker->node, partition));
    struct rows *remote = is_local ? NULL : views_rows(views_of(call), partition);
    return remote != NULL ? remote
                          : cold_rows(call->worker, &call->cold, partition, snapshot_rows(call->worker, partition));
}

bool call_remote_has_missed(const struct call *call)
{
    return existing_views(call) != NULL && views_missed(existing_views(call));
}

struct call_remote *call_remote_detach(struct call *call)
{
    struct call_remote *remote = call->remote_reads;
    call->remote_reads = NULL;
    return remote;
}

void call_remote_free(struct call_remote *remote)
{
    if (remote != NULL) {
        fetch_cancel(&remote->fetch);
        views_free(remote->views);
        views_free(remote->long_views);
        buf_free(&remote->query);
        free(remote);
    }
}

static void mark_skipped(const struct read *read, struct views *views)
{
    for (unsigned p = read->first; p <= read->last; p++) {
        views_set_remote(views, p, read_has_skipped(read, p));
    }
}

void call_remote_after_read(struct call *call)
{
    call->has_barrier = true;
    if (call->read.skips || call->remote_reads != NULL || fetches_are_possible(call->worker)) {
        views_forget(views_of(call), call->read.first, call->read.last, true);
        mark_skipped(&call->read, views_of(call));
    }
}

void call_remote_forget(struct call *call, unsigned first, unsigned last)
{
    call->has_barrier = call->has_barrier || first <= last;
    if (call->remote_reads != NULL || (first <= last && fetches_are_possible(call->worker))) {
        views_forget(views_of(call), 0, ID_PARTITION_MAX, false);
        views_forget(views_of(call), first, last, first <= last);
    }
}

static void fetch_misses(struct call *call, struct views *views)
{
    struct call_remote *remote = call->remote_reads;
    int64_t now_ms = call->worker->worker.now_ms;
    remote->give_up_ms = remote->give_up_ms != 0 ? remote->give_up_ms : now_ms + LIMIT_LONG_QUERY_MS;
    if (now_ms >= remote->give_up_ms) {
        call->engine->finish(call, ERR_TIMEOUT);
        return;
    }
    fetches_count_round_trip(call->worker->node);
    views_fetch(views);
    CHECK(views_are_fetching(views));
}

static void await_rows(struct call *call)
{
    unsigned partition = 0;
    bool is_one = views_missed_partitions(existing_views(call), &partition) == 1;
    if (call_enter_partition(call, is_one ? partition : AWAITS_SEVERAL, await_rows)) {
        fetch_misses(call, existing_views(call));
    }
}

/* Waits for what a run has missed. Remote rows come first: a run without them is no guide to the pages needed. */
static void await_misses(struct call *call)
{
    if (call_remote_has_missed(call)) {
        cold_unguard(call->worker, &call->cold);
        call_wait_ask(&call->awaited, CALL_WAIT_REMOTE);
        await_rows(call);
    } else {
        call_wait_ask(&call->awaited, CALL_WAIT_PAGES);
        CHECK(cold_end(call->worker, &call->cold));
    }
}

/* ---- steps ---- */

enum { REPLY_BUFS = 5 };

static struct buf *buf_of(struct reply *reply, size_t number)
{
    struct buf *all[REPLY_BUFS] = {&reply->body, &reply->cursor, &reply->position, &reply->headers, &reply->record_key};
    return all[number];
}

static void copy_reply(struct reply *out, struct reply *from)
{
    *out = *from;
    for (size_t i = 0; i < REPLY_BUFS; i++) {
        *buf_of(out, i) = (struct buf){0};
        if (buf_of(from, i)->len > 0) {
            buf_add_bytes(buf_of(out, i), buf_bytes(buf_of(from, i)));
        }
    }
}

/* In place where that is possible, because the state may point into a buffer that the step has left alone. */
static void restore_reply(struct reply *reply, struct reply *copy)
{
    struct reply changed = *reply;
    *reply = *copy;
    for (size_t i = 0; i < REPLY_BUFS; i++) {
        struct buf *buf = buf_of(reply, i);
        *buf = *buf_of(&changed, i);
        buf->len = 0;
        if (buf_of(copy, i)->len > 0) {
            buf_add_bytes(buf, buf_bytes(buf_of(copy, i)));
        }
    }
}

bool call_step_begin(struct call *call, struct step_copy *out)
{
    call->deliveries = 0;
    call->deliveries_counted = call_step_is_repeated(call) ? call->deliveries_counted : 0;
    call->may_be_remote = call->remote_reads != NULL || fetches_are_possible(call->worker);
    if (LIKELY(!cold_begin(call->worker, &call->cold) && !call->may_be_remote)) {
        return false;
    }
    if (existing_views(call) != NULL) {
        views_begin(existing_views(call));
    }
    if (call->state_copy == NULL) {
        call->state_copy = arena_alloc(call->arena, call->op->state_size + 1);
    }
    memcpy(call->state_copy, call->state, call->op->state_size);
    out->procedure = call->procedure;
    copy_reply(&out->reply, &call->reply);
    copy_reply(&out->answer, &call->procedure.answer);
    out->watched_len = call->wait.watched_len;
    if (call->errand != NULL) {
        out->errand_memory = *call->errand->memory;
        out->again_ms = *call->errand->again_ms;
    }
    call->has_acted = false;
    return true;
}

static void undo_step(struct call *call, struct step_copy *copy)
{
    struct reply answer = call->procedure.answer;
    if (call->has_acted) {
        log_text(call->worker->node->log, LOG_WARN, "a step acted before it read", "operation %s, step %s",
                 call->op->name, copy->procedure.steps[copy->procedure.next].name);
    }
    call->engine->cancel_wait(call);
    call->refused = OK;
    restore_reply(&call->reply, &copy->reply);
    restore_reply(&answer, &copy->answer);
    call->procedure = copy->procedure;
    call->procedure.answer = answer;
    memcpy(call->state, call->state_copy, call->op->state_size);
    call->wait.watched_len = copy->watched_len;
    if (call->errand != NULL) {
        *call->errand->memory = copy->errand_memory;
        *call->errand->again_ms = copy->again_ms;
    }
}

bool call_step_end(struct call *call, struct step_copy *copy)
{
    bool missed = call_has_missed(call);
    if (missed) {
        undo_step(call, copy);
    } else if (call->remote_reads != NULL) {
        call->remote_reads->give_up_ms = 0;
    }
    reply_close(&copy->reply);
    reply_close(&copy->answer);
    if (missed) {
        await_misses(call);
    } else {
        cold_unguard(call->worker, &call->cold);
    }
    return missed;
}

bool call_step_is_repeated(const struct call *call)
{
    return call->cold.rounds > 0 || (call->remote_reads != NULL && call->remote_reads->give_up_ms != 0);
}

/* ---- queries ---- */

void call_query_begin(struct call *call)
{
    call->may_be_remote = true;
    (void)cold_begin(call->worker, &call->cold);
    if (existing_views(call) != NULL) {
        views_begin(existing_views(call));
    }
}

bool call_query_end(struct call *call)
{
    if (LIKELY(!call_has_missed(call))) {
        if (existing_views(call) != NULL && views_had_long_fetch(existing_views(call))) {
            cold_count_moved(call->worker->node);
        }
        cold_unguard(call->worker, &call->cold);
        return false;
    }
    reply_close(&call->reply);
    await_misses(call);
    return true;
}

static void on_query_reply(struct fetch *fetch, const struct fetch_response *response)
{
    struct call *call = container_of(fetch, struct call_remote, fetch)->call;
    if (response == NULL) {
        call->engine->finish(call, halt_or_no_quorum(&call->worker->node->partitions[call->read.first]));
    } else if (response->answer.len == 0) {
        call_end_wait(call);
        call->engine->start_query_here(call);
    } else {
        call->by = fetch->target;
        views_note_change(call->worker->node, call->read.first); /* the client may now know more than the cache */
        call->engine->finish(call, query_reply_unpack(response->answer, call->op, call->arena, &call->reply));
    }
}

static void send_query(struct call *call)
{
    if (call_enter_partition(call, call->read.first, send_query)) {
        fetches_count_round_trip(call->worker->node);
        fetch_start(call->worker, &call->remote_reads->fetch);
    }
}

bool call_query_travels(struct call *call)
{
    const struct op *op = call->op;
    if (LIKELY(!partition_is_remote(&call->worker->node->partitions[call->read.first])) ||
        call->read.first != call->read.last || call->stays || (call->outer != NULL && !op->travels) ||
        call->facade != NULL || op->out == NULL || !query_can_be_packed(call->kind, op)) {
        return false;
    }
    struct call_remote *remote = remote_of(call);
    query_pack(&remote->query, &(struct wire_query){call->kind, op, call->caller, call->in});
    remote->fetch = (struct fetch){
        .request = {.partition = call->read.first, .stale = call->local, .query = buf_bytes(&remote->query)},
        .is_long = (op->flags & OP_LONG) != 0,
        .done = on_query_reply};
    call_wait_ask(&call->awaited, CALL_WAIT_REMOTE);
    send_query(call);
    return true;
}

/* ---- long queries ---- */

static void on_long_rows(void *data, enum err err)
{
    struct call *call = data;
    struct call_remote *remote = call->remote_reads;
    struct views *views = remote->long_views;
    if (err != OK) {
        call->engine->finish(call, err);
    } else if (!views_are_fetching(views)) {
        remote->long_views = NULL;
        call_end_wait(call);
        call->engine->start_long_query(call, remote->long_op, remote->long_in, views);
    }
}

struct views *call_long_views(struct call *call, const struct op *op)
{
    struct views_options options = {.stale = call->local, .arrived = on_long_rows, .data = call};
    struct views *views = views_new(call->worker, &options);
    if (call->read.skips) {
        mark_skipped(&call->read, views);
    }
    if (op == call->op) {
        add_query_probe(call, views);
    }
    return views;
}

void call_long_query_missed(void *data, const struct op *op, const void *in, struct views *views)
{
    struct call *call = data;
    struct call_remote *remote = remote_of(call);
    call_end_wait(call);
    call_wait_ask(&call->awaited, CALL_WAIT_REMOTE);
    remote->long_views = views;
    remote->long_op = op;
    remote->long_in = query_input_copy(op, in, call->arena);
    fetch_misses(call, views);
}
