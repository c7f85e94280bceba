/* GET …/stream: deliveries as events. As many messages are on their way as the client gives credit for;
 * acknowledging them (POST …/ack) makes room for the next. */
#include "actors/hint.h"
#include "actors/queue/client.h"
#include "actors/queue/limits.h"
#include "actors/shared/coalesced.h"

bool subscribe_watches(const void *in, size_t n, struct id *out)
{
    *out = topic_watch_id(((const struct subscribe_in *)in)->topic);
    return n == 0;
}

enum { SUBSCRIBE_FIND = 0, SUBSCRIBE_CHECK = 2, LEFT_SEND = 2, LEFT_WAIT = 4, LEFT_ROUNDS = 2, LEFT_AGAIN_MS = 1000 };

/* Remote rows are read behind a barrier: a shared view may lack what this subscriber has just received, and it would
 * get more than its credit. */
static enum err subscribe_find(struct procedure *p)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    TRY(client_find_home(p));
    struct rows *rows = procedure_rows(p, st->home);
    if (rows_are_remote(rows) && !st->asked) {
        st->asked = true;
        procedure_read(p, st->home);
        procedure_goto(p, SUBSCRIBE_FIND);
        return OK;
    }
    HINT(rows, PROBE_GROUP, .topic = in->topic, .group = in->group, .number = (int64_t)p->stream);
    return client_load_for(p, USE_CONSUME);
}

static enum err subscribe_begin(struct procedure *p)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    if (!topic_name_is_good(in->group)) {
        return ERR_NOT_FOUND;
    }
    TRY(id_is_none(p->caller.account) ? ERR_UNAUTHORIZED : OK);
    st->first = client_some_shard(p);
    if (p->stream != 0 && st->shards > 1 && client_is_spread(p)) {
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    }
    return p->stream == 0 ? procedure_done(p) : OK;
}

/* How many more may be on their way, and whether there are any. */
static enum err credit_left(struct procedure *p, uint64_t *out)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    uint64_t credit = in->credit > 0 ? (uint64_t)in->credit : LIMIT_CREDIT_DEFAULT, flying = 0;
    for (unsigned shard = 0; shard < st->shards; shard++) {
        uint64_t of_shard;
        TRY(client_flying(p, shard, in->topic, in->group, p->stream, &of_shard));
        flying += of_shard;
    }
    *out = flying < credit ? credit - flying : 0;
    return OK;
}

/* They are gone through from any of them on, so that none is forgotten. */
static unsigned this_shard(const struct client *st)
{
    return (st->first + st->shard) % st->shards;
}

static enum err subscribe_check(struct procedure *p)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    struct buf item = {0};
    uint64_t left;
    bool may = false;
    TRY(credit_left(p, &left));
    for (; left > 0 && st->shard < st->shards && !may; st->shard += !may) {
        TRY(client_may_have(p, this_shard(st), in->topic, in->group, &may));
    }
    if (!may) {
        return procedure_done(p);
    }
    bool given = FIELD_HAS(subscribe_in_fields, in, struct subscribe_in, visibility_ms);
    struct receive_ask ask = {.max = left > LIMIT_RECEIVE ? LIMIT_RECEIVE : (uint32_t)left,
                              .visibility_ms = given ? in->visibility_ms : -1,
                              .consumer = p->stream};
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, in->group);
    st->item = arena_copy(p->arena, buf_bytes(&item));
    buf_free(&item);
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_RECEIVE, client_address(p, this_shard(st)), st->item);
    return OK;
}

static enum err subscribe_got(struct procedure *p)
{
    struct client *st = p->state;
    if (p->answer.body.len != sizeof st->received) {
        return ERR_INTERNAL;
    }
    memcpy(&st->received, p->answer.body.ptr, sizeof st->received);
    if (st->received.id != 0) {
        procedure_applied(p, client_partition(p, this_shard(st)), p->answer.index);
        return OK;
    }
    TRY(st->received.more && ++st->tries > LIMIT_CREDIT_TRIES ? ERR_OVERLOADED : OK); /* it goes on in a moment */
    st->shard += !st->received.more; /* nothing there: the next shard */
    procedure_goto(p, SUBSCRIBE_CHECK);
    return OK;
}

static enum err subscribe_deliver(struct procedure *p)
{
    const struct client *st = p->state;
    unsigned partition = client_partition(p, this_shard(st));
    return client_deliver(p, procedure_rows(p, partition), &st->received, partition, DELIVER_EVENTS, &p->reply->body);
}

const struct step subscribe_steps[] = {{"find", subscribe_find, false},       {"begin", subscribe_begin, false},
                                       {"look", subscribe_check, false},      {"got", subscribe_got, false},
                                       {"deliver", subscribe_deliver, false}, {0}};

/* ---- the client is gone ---- */

static enum err left_begin(struct procedure *p)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    TRY(client_found(p));
    FIELD_SET(left_ask_fields, &st->left_ask, struct left_ask, group, in->group);
    FIELD_SET(left_ask_fields, &st->left_ask, struct left_ask, consumer, (int64_t)p->stream);
    return OK;
}

/* Where it holds anything; twice, as something may still have been on its way to it. */
static enum err left_send(struct procedure *p)
{
    const struct subscribe_in *in = p->in;
    struct client *st = p->state;
    uint64_t flying = 0;
    for (; st->shard < st->shards && flying == 0; st->shard += flying == 0) {
        TRY(client_flying(p, st->shard, in->topic, in->group, p->stream, &flying));
    }
    if (flying == 0) {
        procedure_goto(p, LEFT_WAIT);
        return OK;
    }
    procedure_command(p, KIND_QUEUE, QUEUE_DO_LEFT, client_address(p, st->shard), &st->left_ask, false);
    return OK;
}

static enum err left_sent(struct procedure *p)
{
    struct client *st = p->state;
    st->shard += p->err != OK || p->answer.body.len == 0; /* else it holds more there */
    procedure_goto(p, LEFT_SEND);
    return OK;
}

static enum err left_wait(struct procedure *p)
{
    struct client *st = p->state;
    st->shard = 0;
    if (++st->tries == LEFT_ROUNDS || p->draining) {
        return procedure_done(p);
    }
    procedure_wait(p, LEFT_AGAIN_MS);
    return OK;
}

static enum err left_waited(struct procedure *p)
{
    procedure_goto(p, LEFT_SEND);
    return OK;
}

const struct step left_steps[] = {{"find", client_find, false},
                                  {"begin", left_begin, false},
                                  {"send", left_send, false},
                                  {"sent", left_sent, true},
                                  {"wait", left_wait, false},
                                  {"waited", left_waited, false},
                                  {0}};
