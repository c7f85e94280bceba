/* The errand of a webhook: takes messages for its group, sends them to its server, and settles them by its answers. One
 * run sends what one receive gives. The topic's home partition runs it. */
#include "actors/auth/delegation.h"
#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/queue/procedures/json.h"
#include "actors/queue/rows/metadata.h"
#include "actors/queue/webhooks/webhook.h"
#include "node/base/backoff.h"
#include "node/base/json_out.h"

enum {
    STEP_FIND,
    STEP_OPEN_TOPIC,
    STEP_BEGIN,
    STEP_LEFT_LOOK,
    STEP_LEFT_SEND,
    STEP_LEFT_SENT,
    STEP_READ_ACCOUNT,
    STEP_AUTHORIZE,
    STEP_RECEIVE,
    STEP_SEND,
    STEP_WAITED,
    STEP_JUDGE,
    STEP_REFUSE,
    STEP_REFUSED,
    STEP_NOTE,
    STEP_ACKNOWLEDGE
};
enum { BUSY_MS = 1000, GONE = 410 };

static struct webhook_run *run_of(struct procedure *p)
{
    return p->state;
}

/* ---- the webhook ---- */

static enum err find(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    run->errand = p->in;
    struct bytes key = run->errand->key, packed, name;
    struct rows *rows = procedure_rows(p, run->errand->partition);
    struct topic_state topic;
    TRY(rows_get(rows, TABLE_QUEUE_WEBHOOK, key, &packed));
    run->row = arena_copy(p->arena, packed);
    TRY(field_unpack(webhook_fields, run->row, &run->webhook));
    if (!webhook_may_run(p, run->errand, &run->webhook)) {
        return procedure_done(p);
    }
    TRY(topic_state_find(rows, key_read_u64(key.ptr), &topic, &name));
    run->group = bytes_of(key.ptr + sizeof(uint64_t), key.len - sizeof(uint64_t));
    return topic_locate(p, &run->handle, arena_copy(p->arena, name));
}

static enum err open_topic(struct procedure *p)
{
    return topic_open(p, &run_of(p)->handle, USE_CONSUME, TOPIC_AS_IT_IS);
}

#define ASK(member, value) FIELD_SET(webhook_ask_fields, &run->ask, struct webhook_ask, member, value)

static void send_ask(struct procedure *p, enum webhook_verb verb)
{
    struct webhook_run *run = run_of(p);
    ASK(verb, (int64_t)verb);
    ASK(tid, (int64_t)key_read_u64(run->errand->key.ptr));
    ASK(group, run->group);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_WEBHOOK, topic_address(p, &run->handle, 0), &run->ask, false);
}

static struct sealed_secret secret_of(const struct webhook_run *run)
{
    return (struct sealed_secret){TABLE_QUEUE_WEBHOOK, run->errand->key, run->webhook.sealed};
}

/* Other groups have taken the place of the webhook's. Only the topic's owner can change that, so the webhook says it.
 */
static enum err note_group_limit(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    const char *reason = queue_group_limit_text(&run->handle.topic);
    *run->errand->again_ms = WEBHOOK_LOOK_MS;
    if (!bytes_is(run->webhook.failure, reason)) {
        ASK(failure, bytes_str(reason));
        send_ask(p, WEBHOOK_NOTE);
    }
    return procedure_done(p);
}

/* The topic's retain_acked may have changed since the failure was stored. */
static bool is_group_limit(struct bytes failure)
{
    return bytes_is(failure, queue_group_limit_text(&(struct topic){.retain_acked = false})) ||
           bytes_is(failure, queue_group_limit_text(&(struct topic){.retain_acked = true}));
}

/* A webhook that waits for its group sends no receive until there is room, and then clears its failure. */
static enum err await_group(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    const char *limit;
    TRY(webhook_find_group_limit(procedure_rows(p, run->errand->partition), &run->handle.topic, run->group, &limit));
    if (limit != NULL) {
        return note_group_limit(p);
    }
    send_ask(p, WEBHOOK_NOTE);
    return procedure_done(p);
}

static enum err begin(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    if (p->known >= WEBHOOK_AWAITS_GROUP_SINCE && is_group_limit(run->webhook.failure)) {
        return await_group(p);
    }
    procedure_watch(p, topic_watch_id(run->handle.name));
    return OK;
}

/* ---- what the leader before this one had taken: it is delivered again at once ---- */

static enum err flying(struct procedure *p, bool *out)
{
    const struct webhook_run *run = run_of(p);
    uint64_t count;
    TRY(queue_in_flight(p, &run->handle, run->shard, run->group, WEBHOOK_CONSUMER, &count));
    *out = count > 0;
    return OK;
}

static enum err left_look(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    bool any = false;
    for (; run->shard < run->handle.shards && !any; run->shard += !any) {
        TRY(flying(p, &any));
    }
    if (any) {
        procedure_read(
            p, topic_partition(p, &run->handle, run->shard)); /* this replica may not know yet what was settled */
        return OK;
    }
    procedure_goto(p, STEP_READ_ACCOUNT);
    return OK;
}

static enum err left_send(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    bool any;
    TRY(flying(p, &any));
    if (any) {
        FIELD_SET(left_ask_fields, &run->left_ask, struct left_ask, group, run->group);
        FIELD_SET(left_ask_fields, &run->left_ask, struct left_ask, consumer, WEBHOOK_CONSUMER);
        procedure_command(p, KIND_QUEUE, QUEUE_DO_LEFT, topic_address(p, &run->handle, run->shard), &run->left_ask,
                          false);
    }
    return OK;
}

static enum err left_sent(struct procedure *p)
{
    run_of(p)->shard += p->err != OK || p->answer.body.len == 0; /* else it holds more there */
    procedure_goto(p, STEP_LEFT_LOOK);
    return OK;
}

/* ---- receiving ---- */

static enum err read_account(struct procedure *p)
{
    const struct webhook_run *run = run_of(p);
    delegation_read(p, webhook_account(&run->webhook, run->handle.topic.owner));
    return OK;
}

/* A paused webhook receives nothing, so its messages use up no attempts. */
static enum err authorize(struct procedure *p)
{
    const struct webhook_run *run = run_of(p);
    const struct topic *topic = &run->handle.topic;
    const char *pause;
    struct bytes row;
    TRY(rows_get(procedure_rows(p, run->errand->partition), TABLE_QUEUE_WEBHOOK, run->errand->key, &row));
    if (!bytes_eq(row, run->row)) {
        return procedure_done(p); /* the next run begins with the webhook as it is now */
    }
    TRY(webhook_find_pause(p, topic, webhook_account(&run->webhook, topic->owner), &pause));
    *run->errand->again_ms = pause != NULL ? WEBHOOK_LOOK_MS : 0;
    return pause != NULL ? procedure_done(p) : OK;
}

static enum err receive(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    const struct receive_request request = {.handle = &run->handle,
                                            .group = run->group,
                                            .max = run->errand->memory->failures > 0 ? 1 : LIMIT_WEBHOOK_POSTS,
                                            .visibility_ms = LIMIT_WEBHOOK_LEASE_MS,
                                            .search = SEARCH_REPLICA,
                                            .subscriber = WEBHOOK_CONSUMER};
    return queue_receive(p, &run->receive, &request);
}

static enum err waited(struct procedure *p)
{
    if (!p->woken || p->draining) {
        return procedure_done(p);
    }
    procedure_goto(p, STEP_READ_ACCOUNT);
    return OK;
}

/* ---- sending ---- */

/* The payload: type, timestamp and data, as the Standard Webhooks specification has them. */
static void write_post(struct procedure *p, uint64_t tid, unsigned partition, const struct queue_message *message,
                       struct webhook_post *out)
{
    const struct webhook_run *run = run_of(p);
    struct buf *text = &p->reply->body, id = {0};
    text->len = 0;
    json_out_open(text, NULL, '{');
    json_out_str(text, "type", "queue.message");
    json_out_time(text, "timestamp", message->published_date);
    json_out_text(text, "topic", run->handle.name);
    json_out_text(text, "group", run->group);
    json_out_key(text, "data");
    json_message(p, partition, message, NULL);
    buf_add_char(text, '}');
    buf_printf(&id, "msg_%u-%llu-%llu", partition, (unsigned long long)tid, (unsigned long long)message->id);
    *out = (struct webhook_post){.url = run->webhook.url,
                                 .id = arena_copy(p->arena, buf_bytes(&id)),
                                 .body = arena_copy(p->arena, buf_bytes(text)),
                                 .traceparent = arena_copy(p->arena, message_header(message, "traceparent")),
                                 .tracestate = arena_copy(p->arena, message_header(message, "tracestate")),
                                 .secret = secret_of(run),
                                 .previous = webhook_previous_secret(p, &run->webhook)};
    text->len = 0;
    buf_free(&id);
}

static enum err add_post(struct procedure *p, const struct delivered *one, void *data)
{
    struct webhook_run *run = data;
    if (run->len == LIMIT_WEBHOOK_POSTS) {
        return ERR_INTERNAL;
    }
    write_post(p, (uint64_t)one->topic->tid, one->receipt.partition, &one->message, &run->posts[run->len]);
    run->receipts[run->len] = one->receipt;
    run->attempts[run->len++] = one->entry->attempts;
    return OK;
}

static enum err send(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    if (p->err != OK) {
        return p->err == ERR_LIMIT_REACHED ? note_group_limit(p) : p->err;
    }
    if (run->receive.has_given_up) {
        return ERR_OVERLOADED;
    }
    if (queue_lease_is_empty(&run->receive.lease)) {
        procedure_wait(p, LIMIT_WAIT_MS);
        return OK;
    }
    run->receipts = arena_zalloc(p->arena, LIMIT_WEBHOOK_POSTS * sizeof *run->receipts);
    run->attempts = arena_zalloc(p->arena, LIMIT_WEBHOOK_POSTS * sizeof *run->attempts);
    run->posts = arena_zalloc(p->arena, LIMIT_WEBHOOK_POSTS * sizeof *run->posts);
    TRY(queue_each_delivered(p, &run->receive.lease, add_post, run));
    if (run->len == 0) {
        return procedure_done(p); /* the group begins anew, or its lease is over */
    }
    procedure_post(p, run->posts, run->len);
    procedure_goto(p, STEP_JUDGE);
    return OK;
}

/* ---- answers ---- */

static void judge_one(struct procedure *p, const struct webhook_post *post)
{
    struct webhook_run *run = run_of(p);
    int64_t pause_ms = post->unsent ? BUSY_MS : webhook_asked_ms(post);
    run->pause_ms = run->pause_ms > pause_ms ? run->pause_ms : pause_ms;
    if (!post->unsent && !webhook_has_taken(post)) {
        run->failure = webhook_failure(p, post);
        run->disable = run->disable || post->status == GONE;
    }
}

/* A server that fails gets one message at a time, and less and less often, until it takes one: so a long backlog uses
 * up no attempts while the server is down. */
static enum err judge(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    struct errand_memory *memory = run->errand->memory;
    int64_t pause_ms = 0;
    for (size_t i = 0; i < run->len; i++) {
        judge_one(p, &run->posts[i]);
    }
    memory->failures = run->failure != NULL ? memory->failures + 1 : 0;
    if (run->failure != NULL) {
        pause_ms = backoff_delay_ms(50, memory->failures, LIMIT_WEBHOOK_BACKOFF_MS);
    }
    pause_ms = run->pause_ms > pause_ms ? run->pause_ms : pause_ms;
    memory->until_ms = p->now_ms + pause_ms;
    *run->errand->again_ms = pause_ms < WEBHOOK_LOOK_MS ? pause_ms : WEBHOOK_LOOK_MS;
    return OK;
}

/* One after the other, those that the server has not taken. */
static enum err refuse(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    while (run->at < run->len && webhook_has_taken(&run->posts[run->at])) {
        run->at++;
    }
    if (run->at == run->len) {
        procedure_goto(p, STEP_NOTE);
        return OK;
    }
    bool counts = !run->posts[run->at].unsent && run->posts[run->at].status != GONE;
    const enum settle_verb uncounted = p->known >= JOB_CONTROL_SINCE ? SETTLE_RELEASE : SETTLE_RETURN;
    const struct settle_request request = {
        .handle = &run->handle,
        .group = run->group,
        .verb = counts ? SETTLE_NACK : uncounted,
        .reason =
            counts && p->known >= NACK_BACKOFF_SINCE ? bytes_str(webhook_failure(p, &run->posts[run->at])) : BYTES_NONE,
        .receipts = &run->receipts[run->at],
        .len = 1,
        .ms = counts ? webhook_retry_ms(p, &run->webhook, run->attempts[run->at], &run->posts[run->at]) : 0};
    return queue_settle(p, &run->settle, &request);
}

/* What could not be refused comes again when its lease ends. */
static enum err refused(struct procedure *p)
{
    run_of(p)->at++;
    procedure_goto(p, STEP_REFUSE);
    return OK;
}

static enum err note(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    if (run->failure != NULL && (run->disable || run->errand->memory->failures == 1)) {
        ASK(failure, bytes_str(run->failure));
        send_ask(p, run->disable ? WEBHOOK_DISABLE : WEBHOOK_NOTE);
    }
    return OK;
}

/* The rest is what a client's acknowledgement takes: messages with destinations go on. */
static enum err acknowledge(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    struct receipt *taken = arena_alloc(p->arena, run->len * sizeof *taken);
    struct settle_request request = {
        .handle = &run->handle, .group = run->group, .verb = SETTLE_ACK, .receipts = taken};
    for (size_t i = 0; i < run->len; i++) {
        if (webhook_has_taken(&run->posts[i])) {
            taken[request.len++] = run->receipts[i];
        }
    }
    return queue_settle(p, &run->settle, &request);
}

const struct step run_webhook_steps[] = {[STEP_FIND] = {"find", find, false},
                                         [STEP_OPEN_TOPIC] = {"open_topic", open_topic, false},
                                         [STEP_BEGIN] = {"begin", begin, false},
                                         [STEP_LEFT_LOOK] = {"left_look", left_look, false},
                                         [STEP_LEFT_SEND] = {"left_send", left_send, false},
                                         [STEP_LEFT_SENT] = {"left_sent", left_sent, true},
                                         [STEP_READ_ACCOUNT] = {"read_account", read_account, false},
                                         [STEP_AUTHORIZE] = {"authorize", authorize, false},
                                         [STEP_RECEIVE] = {"receive", receive, false},
                                         [STEP_SEND] = {"send", send, true},
                                         [STEP_WAITED] = {"waited", waited, false},
                                         [STEP_JUDGE] = {"judge", judge, false},
                                         [STEP_REFUSE] = {"refuse", refuse, false},
                                         [STEP_REFUSED] = {"refused", refused, true},
                                         [STEP_NOTE] = {"note", note, false},
                                         [STEP_ACKNOWLEDGE] = {"acknowledge", acknowledge, true},
                                         {0}};
