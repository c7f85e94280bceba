/* Receiving: the procedure that looks for messages, sends DO_RECEIVE, and waits. It may acknowledge first. */
#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/client.h"
#include "actors/queue/consumers.h"
#include "actors/queue/limits.h"
#include "actors/queue/throttle.h"
#include "actors/services/known_topics.h"
#include "actors/services/leaders.h"

enum {
    RECEIVE_FIND = 0,
    RECEIVE_CHECK = 2,
    RECEIVE_ASK = 4,
    RECEIVE_DELIVER = 6,
    RECEIVE_NEXT = 7,
    RECEIVE_ANSWER = 8,
    RECEIVE_WAIT = 9,
    RECEIVE_ACK = 11,
    RECEIVE_AFTER_ACK = 13,
    TRIES_MAX = 1000,
    BATCHES_PER_SHARD = 8 /* on average, before a consumer that acknowledges moves on */
};
#define RECEIVE_HAS(member) FIELD_HAS(receive_in_fields, in, struct receive_in, member)

/* Reads remote settings. The shards that the topic had last time are fetched in the same round trip, unless the receive
 * acknowledges, which goes straight to one of them. */
static enum err load_with_shards(struct procedure *p)
{
    const struct receive_in *in = p->in;
    const struct client *st = p->state;
    unsigned shards = RECEIVE_HAS(ack) ? 0 : procedure_known_shards(p, in->topic);
    for (unsigned shard = 1; shard < shards; shard++) {
        unsigned partition = client_partition(p, shard);
        if (!procedure_is_unreachable(p, partition)) {
            PREFETCH(procedure_rows(p, partition), PROBE_GROUP, .topic = in->topic, .group = in->group);
        }
    }
    TRY(client_load_for(p, USE_CONSUME));
    procedure_note_shards(p, in->topic, st->shards);
    return OK;
}

/* With remote rows one fetch brings the settings and the group's counters. A receive that may wait must look behind its
 * watch and a barrier, so both come first. */
static enum err receive_find(struct procedure *p)
{
    const struct receive_in *in = p->in;
    struct client *st = p->state;
    TRY(client_find_home(p));
    struct rows *rows = procedure_rows(p, st->home);
    if (rows_are_remote(rows) && in->wait_ms > 0 && !st->watches) {
        st->watches = st->asked = true;
        procedure_watch(p, topic_watch_id(in->topic));
        procedure_read(p, st->home);
        procedure_goto(p, RECEIVE_FIND);
        return OK;
    }
    HINT(rows, PROBE_GROUP, .topic = in->topic, .group = in->group);
    return rows_are_remote(rows) ? load_with_shards(p) : client_load_for(p, USE_CONSUME);
}

/* The name is ignored until all nodes know it: it is no reason to refuse a receive. */
static struct bytes consumer_name(const struct procedure *p)
{
    return p->known >= JOB_CONTROL_SINCE ? ((const struct receive_in *)p->in)->consumer : BYTES_NONE;
}

/* The item of DO_RECEIVE, or that of DO_ACK_RECEIVE. */
static void make_item(struct procedure *p, bool with_acks)
{
    const struct receive_in *in = p->in;
    struct client *st = p->state;
    struct buf item = {0};
    struct receive_ask ask = {.max = RECEIVE_HAS(max) ? (uint32_t)in->max : 1,
                              .name_len = (uint32_t)consumer_name(p).len,
                              .visibility_ms = RECEIVE_HAS(visibility_ms) ? in->visibility_ms : -1};
    if (in->visibility_min_ms > 0) {
        ask.visibility_ms =
            MAX(in->visibility_min_ms, RECEIVE_HAS(visibility_ms) ? in->visibility_ms : st->topic.visibility_ms);
    }
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, consumer_name(p));
    if (with_acks) {
        settle_add_acks(p, &item);
    } else {
        buf_add_bytes(&item, in->group);
    }
    st->item = arena_copy(p->arena, buf_bytes(&item));
    buf_free(&item);
}

static enum err receive_begin(struct procedure *p)
{
    const struct receive_in *in = p->in;
    const struct settle_state *acks = p->state;
    struct client *st = p->state;
    if (!topic_name_is_good(in->group)) {
        return reply_invalid(p->reply, "group", "not_a_name",
                             "A name has 1 to 200 letters, digits or -+/;.$_() and does not start with -");
    }
    TRY(settle_take_receipts(p, in->ack, "/ack"));
    if (acks->len > 0) {
        procedure_goto(p, RECEIVE_ACK);
    } else {
        make_item(p, false);
    }
    const int64_t wait_ms = RECEIVE_HAS(wait_ms) ? in->wait_ms : st->topic.wait_ms;
    st->until_ms = p->now_ms + wait_ms;
    st->shard = st->first = client_some_shard(p);
    if (wait_ms > 0 && !st->watches) {
        procedure_watch(p, topic_watch_id(in->topic));
    }
    if (wait_ms > 0) {
        procedure_stand_in_line(p, in->group);
    }
    return OK;
}

/* The group, as this replica knows it. ERR_NOT_FOUND. */
static enum err look_at_group(struct procedure *p, unsigned shard, struct bytes topic, struct bytes group,
                              uint64_t consumer, uint64_t *out_tid, uint32_t *out_gid, struct topic_state *out_topic,
                              struct queue_group_state *out)
{
    struct rows *rows = procedure_rows(p, client_partition(p, shard));
    struct topic settings;
    struct bytes name;
    HINT(rows, PROBE_GROUP, .topic = topic, .group = group, .number = (int64_t)consumer);
    TRY(topic_find(rows, topic, &settings));
    *out_tid = (uint64_t)settings.tid;
    TRY(topic_state_find(rows, *out_tid, out_topic, &name));
    TRY(queue_group_find_gid(rows, *out_tid, group, out_gid));
    return queue_group_find(rows, *out_tid, *out_gid, out, &name);
}

enum err client_may_have(struct procedure *p, unsigned shard, struct bytes topic, struct bytes group, bool *out)
{
    struct topic_state state;
    struct queue_group_state found;
    uint64_t tid;
    uint32_t gid;
    if (client_skips(p, shard)) {
        *out = false;
        return OK;
    }
    enum err err = look_at_group(p, shard, topic, group, 0, &tid, &gid, &state, &found);
    *out = err != OK || (throttle_is_open(&found, p->now_ms) && (found.ready > 0 || found.passed < state.available));
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err client_flying(struct procedure *p, unsigned shard, struct bytes topic, struct bytes group, uint64_t consumer,
                       uint64_t *out)
{
    struct topic_state state;
    struct queue_group_state found;
    uint64_t tid;
    uint32_t gid;
    *out = 0;
    if (client_skips(p, shard)) {
        return OK;
    }
    enum err err = look_at_group(p, shard, topic, group, consumer, &tid, &gid, &state, &found);
    if (err == OK) {
        err = consumer_flying(procedure_rows(p, client_partition(p, shard)), tid, gid, consumer, out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* A named consumer that finds nothing still asks the first shard now and then, which keeps it listed. */
static enum err should_ask(struct procedure *p, unsigned shard, bool *out)
{
    const struct receive_in *in = p->in;
    const struct client *st = p->state;
    struct topic_state state;
    struct queue_group_state found;
    uint64_t tid;
    uint32_t gid;
    TRY(client_may_have(p, shard, in->topic, in->group, out));
    if (*out || shard != 0 || st->has_asked || consumer_name(p).len == 0) {
        return OK;
    }
    TRY(look_at_group(p, shard, in->topic, in->group, 0, &tid, &gid, &state, &found));
    return consumer_is_stale(procedure_rows(p, st->home), tid, gid, consumer_label(in->consumer), p->now_ms, out);
}

static enum err may_have(struct procedure *p, bool *out)
{
    const struct client *st = p->state;
    return should_ask(p, st->shard, out);
}

/* Looks at all shards in one round trip, and asks the first that may have messages. */
static enum err check_spread(struct procedure *p)
{
    struct client *st = p->state;
    bool found = false;
    for (unsigned i = 0; i < st->shards; i++) {
        unsigned shard = (st->first + i) % st->shards;
        bool may;
        TRY(should_ask(p, shard, &may));
        st->shard = found ? st->shard : shard;
        found = found || may;
    }
    if (found) {
        st->first = st->shard;
        procedure_goto(p, RECEIVE_ASK);
    } else if (st->woken || st->read_all) {
        procedure_goto(p, RECEIVE_NEXT); /* from the last shard */
    } else {
        st->shard = st->first;
        st->read_all = true;
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
        procedure_goto(p, RECEIVE_CHECK);
    }
    return OK;
}

/* Commands that would find nothing are not made; but who says so must know. */
static enum err receive_check(struct procedure *p)
{
    const struct client *st = p->state;
    bool may;
    if (st->shards > 1 && st->shard == st->first && client_is_spread(p)) {
        return check_spread(p);
    }
    TRY(may_have(p, &may));
    if (may || client_skips(p, st->shard)) {
        procedure_goto(p, may ? RECEIVE_ASK : RECEIVE_NEXT);
        return OK;
    }
    if (st->woken || (st->watches && st->shard == 0)) {
        procedure_goto(p,
                       RECEIVE_NEXT); /* it was woken, or has read behind a barrier: what this replica knows will do */
        return OK;
    }
    procedure_read(p, client_partition(p, st->shard));
    return OK;
}

static enum err receive_check_again(struct procedure *p)
{
    bool may;
    TRY(may_have(p, &may));
    if (!may) {
        procedure_goto(p, RECEIVE_NEXT);
    }
    return OK;
}

static enum err receive_ask(struct procedure *p)
{
    struct client *st = p->state;
    st->has_asked = true;
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_RECEIVE, client_address(p, st->shard), st->item);
    return OK;
}

static enum err command_error(struct procedure *p)
{
    return p->err == ERR_LIMIT_REACHED ? client_refuse_group(p) : p->err;
}

static enum err receive_got(struct procedure *p)
{
    const struct receive_in *in = p->in;
    struct client *st = p->state;
    TRY(command_error(p));
    if (p->answer.body.len != sizeof st->received) {
        return ERR_INTERNAL;
    }
    memcpy(&st->received, p->answer.body.ptr, sizeof st->received);
    if (st->woken) {
        procedure_report_wake(p, topic_watch_id(in->topic), st->received.id != 0);
    }
    if (st->received.id != 0) {
        procedure_applied(p, client_partition(p, st->shard), p->answer.index);
        return OK;
    }
    bool enough = st->received.more && st->tries++ == TRIES_MAX; /* there is more to look at: for the next receive */
    procedure_goto(p, enough ? RECEIVE_ANSWER : st->received.more ? RECEIVE_ASK : RECEIVE_NEXT);
    return OK;
}

static enum err receive_deliver(struct procedure *p)
{
    const struct client *st = p->state;
    if (st->then != NULL) {
        procedure_chain(p, st->then);
        return OK;
    }
    struct rows *rows = procedure_rows(p, client_partition(p, st->shard));
    TRY(client_deliver(p, rows, &st->received, client_partition(p, st->shard), DELIVER_LIST, &p->reply->body));
    procedure_goto(p, RECEIVE_ANSWER);
    return OK;
}

/* This shard has nothing: the next one, or, after all of them, whatever comes within the time. */
static enum err receive_next(struct procedure *p)
{
    struct client *st = p->state;
    st->shard = (st->shard + 1) % st->shards;
    if (st->shard != st->first) {
        procedure_goto(p, RECEIVE_CHECK);
    } else if (st->until_ms > p->now_ms && !p->draining) {
        procedure_goto(p, RECEIVE_WAIT);
    }
    return OK;
}

static enum err receive_answer(struct procedure *p)
{
    const struct receive_in *in = p->in;
    const struct client *st = p->state;
    struct buf *out = &p->reply->body;
    if (st->then != NULL) { /* with received.id 0 */
        procedure_chain(p, st->then);
        return OK;
    }
    p->reply->type = "application/json";
    if (out->len == 0) {
        buf_add_lit(out, "{\"messages\":[]}");
    }
    if (RECEIVE_HAS(ack)) {
        out->ptr[out->len - 1] = ',';
        settle_add_results(p, out);
        buf_add_char(out, '}');
    }
    return procedure_done(p);
}

static enum err receive_wait(struct procedure *p)
{
    const struct client *st = p->state;
    procedure_wait(p, st->until_ms - p->now_ms);
    return OK;
}

static enum err receive_waited(struct procedure *p)
{
    struct client *st = p->state;
    st->woken = true;
    procedure_goto(p, (p->woken || p->foretold != 0) && !p->draining ? RECEIVE_CHECK : RECEIVE_ANSWER);
    if (p->woken && !p->draining && st->watches && st->shards == 1) {
        procedure_goto(p, RECEIVE_ASK); /* to look at remote rows first would cost a round trip more */
    }
    for (unsigned shard = 0; shard < st->shards && p->foretold != 0 && !p->draining; shard++) {
        if (client_partition(p, shard) == p->foretold) { /* no replica shows the message yet */
            st->shard = st->first = shard;
            procedure_goto(p, RECEIVE_ASK);
        }
    }
    return OK;
}

/* ---- acknowledging the previous batch ---- */

/* False if the receipts name several partitions, or one that the topic lacks. */
static bool find_acked_shard(const struct procedure *p, unsigned *out)
{
    const struct settle_state *acks = p->state;
    unsigned partition = acks->receipts[0].partition;
    for (size_t i = 1; i < acks->len; i++) {
        if (acks->receipts[i].partition != partition) {
            return false;
        }
    }
    for (*out = 0; *out < acks->client.shards; (*out)++) {
        if (client_partition(p, *out) == partition) {
            return true;
        }
    }
    return false;
}

/* A consumer that always stayed with a busy shard would starve the others. */
static bool moves_on(struct procedure *p)
{
    const struct client *st = p->state;
    uint8_t chance = 1;
    if (st->shards > 1) {
        p->services->random(p, &chance, sizeof chance);
    }
    return chance % BATCHES_PER_SHARD == 0;
}

/* One command does both if the receipts' shard may have more messages. Otherwise DO_SETTLE is better: it can wait for
 * the next publish and share its sync (OP_PATIENT). A look at a remote shard other than the first would cost a round
 * trip. */
static enum err receive_ack(struct procedure *p)
{
    struct client *st = p->state;
    unsigned shard;
    bool combines = find_acked_shard(p, &shard) && !client_skips(p, shard);
    if (combines) {
        combines = !moves_on(p);
        st->shard = st->first = combines ? shard : (shard + 1) % st->shards;
    }
    if (combines && (shard == 0 || !rows_are_remote(procedure_rows(p, client_partition(p, shard))))) {
        TRY(may_have(p, &combines));
    }
    if (!combines) {
        settle_then(p, RECEIVE_AFTER_ACK);
        return OK;
    }
    make_item(p, true);
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_ACK_RECEIVE, client_address(p, shard), st->item);
    return OK;
}

static enum err receive_acked(struct procedure *p)
{
    const struct settle_state *acks = p->state;
    struct client *st = p->state;
    struct bytes answer = buf_bytes(&p->answer.body);
    TRY(command_error(p));
    if (answer.len != acks->len + sizeof st->received) {
        return ERR_INTERNAL;
    }
    TRY(settle_take_results(p, answer));
    memcpy(&st->received, answer.ptr + acks->len, sizeof st->received);
    if (acks->slips > 0) {
        settle_then(p, RECEIVE_AFTER_ACK);
    } else if (st->received.id != 0) {
        procedure_applied(p, client_partition(p, st->shard), p->answer.index);
        procedure_goto(p, RECEIVE_DELIVER);
    } else {
        make_item(p, false);
        procedure_goto(p, st->received.more ? RECEIVE_ASK : RECEIVE_NEXT);
    }
    return OK;
}

static enum err receive_after_ack(struct procedure *p)
{
    struct client *st = p->state;
    st->shard = st->first;
    st->tries = 0;
    make_item(p, false);
    procedure_goto(p, RECEIVE_CHECK);
    return OK;
}

const struct step receive_steps[] = {{"find", receive_find, false},
                                     {"begin", receive_begin, false},
                                     {"look", receive_check, false},
                                     {"look_again", receive_check_again, false},
                                     {"ask", receive_ask, false},
                                     {"got", receive_got, true},
                                     {"deliver", receive_deliver, false},
                                     {"next", receive_next, false},
                                     {"answer", receive_answer, false},
                                     {"wait", receive_wait, false},
                                     {"waited", receive_waited, false},
                                     {"ack", receive_ack, false},
                                     {"acked", receive_acked, true},
                                     {"after_ack", receive_after_ack, false},
                                     {0}};
