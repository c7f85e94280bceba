/* The errand of a webhook: takes messages for its group, sends them to its server, and settles them by its answers. One
 * run sends what one receive gives. The topic's home partition runs it. */
#include "actors/auth/delegation.h"
#include "actors/queue/limits.h"
#include "actors/queue/probes.h"
#include "actors/queue/webhook.h"
#include "actors/shared/coalesced.h"
#include "node/base/backoff.h"
#include "node/base/json_out.h"
#include "node/codec/field_map.h"

enum {
    LEFT_LOOK = 3,
    READ_ACCOUNT = 6,
    LOOK = 8,
    WAITED = 11,
    JUDGE = 12,
    REFUSE = 13,
    NOTE = 15,
    BUSY_MS = 1000,
    GONE = 410
};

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
    run->in.topic = arena_copy(p->arena, name);
    run->in.group = bytes_of(key.ptr + sizeof(uint64_t), key.len - sizeof(uint64_t));
    p->in = &run->in;
    return OK;
}

#define ASK(member, value) FIELD_SET(webhook_ask_fields, &run->ask, struct webhook_ask, member, value)

static void send_ask(struct procedure *p, enum webhook_verb verb)
{
    struct webhook_run *run = run_of(p);
    ASK(verb, (int64_t)verb);
    ASK(tid, (int64_t)key_read_u64(run->errand->key.ptr));
    ASK(group, run->in.group);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_WEBHOOK, client_address(p, 0), &run->ask, false);
}

static struct sealed_secret secret_of(const struct webhook_run *run)
{
    return (struct sealed_secret){TABLE_QUEUE_WEBHOOK, run->errand->key, run->webhook.sealed};
}

static enum err begin(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    struct client *client = &run->settle.client;
    procedure_watch(p, topic_watch_id(run->in.topic));
    client->first = client_some_shard(p);
    return OK;
}

/* ---- what the leader before this one had taken: it is delivered again at once ---- */

static enum err flying(struct procedure *p, bool *out)
{
    const struct webhook_run *run = run_of(p);
    uint64_t count;
    TRY(client_flying(p, run->settle.client.shard, run->in.topic, run->in.group, WEBHOOK_CONSUMER, &count));
    *out = count > 0;
    return OK;
}

static enum err left_look(struct procedure *p)
{
    struct client *client = &run_of(p)->settle.client;
    bool any = false;
    for (; client->shard < client->shards && !any; client->shard += !any) {
        TRY(flying(p, &any));
    }
    if (any) {
        procedure_read(p, client_partition(p, client->shard)); /* this replica may not know yet what was settled */
        return OK;
    }
    client->shard = 0;
    procedure_goto(p, READ_ACCOUNT);
    return OK;
}

static enum err left_send(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    struct client *client = &run->settle.client;
    bool any;
    TRY(flying(p, &any));
    if (any) {
        FIELD_SET(left_ask_fields, &client->left_ask, struct left_ask, group, run->in.group);
        FIELD_SET(left_ask_fields, &client->left_ask, struct left_ask, consumer, WEBHOOK_CONSUMER);
        procedure_command(p, KIND_QUEUE, QUEUE_DO_LEFT, client_address(p, client->shard), &client->left_ask, false);
    }
    return OK;
}

static enum err left_sent(struct procedure *p)
{
    run_of(p)->settle.client.shard += p->err != OK || p->answer.body.len == 0; /* else it holds more there */
    procedure_goto(p, LEFT_LOOK);
    return OK;
}

/* ---- receiving ---- */

static enum err read_account(struct procedure *p)
{
    const struct webhook_run *run = run_of(p);
    delegation_read(p, webhook_account(&run->webhook, run->settle.client.topic.owner));
    return OK;
}

/* A paused webhook receives nothing, so its messages use up no attempts. */
static enum err authorize(struct procedure *p)
{
    const struct webhook_run *run = run_of(p);
    const struct topic *topic = &run->settle.client.topic;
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

static unsigned this_shard(const struct client *client)
{
    return (client->first + client->shard) % client->shards;
}

static enum err look(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    struct client *client = &run->settle.client;
    struct buf item = {0};
    bool may = false;
    for (; client->shard < client->shards && !may; client->shard += !may) {
        TRY(client_may_have(p, this_shard(client), run->in.topic, run->in.group, &may));
    }
    if (!may) {
        procedure_wait(p, LIMIT_WAIT_MS);
        procedure_goto(p, WAITED);
        return OK;
    }
    struct receive_ask ask = {.max = run->errand->memory->failures > 0 ? 1 : LIMIT_WEBHOOK_POSTS,
                              .visibility_ms = LIMIT_WEBHOOK_LEASE_MS,
                              .consumer = WEBHOOK_CONSUMER};
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, run->in.group);
    client->item = arena_copy(p->arena, buf_bytes(&item));
    buf_free(&item);
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_RECEIVE, client_address(p, this_shard(client)), client->item);
    return OK;
}

/* Other groups have taken the place of the webhook's. Only the topic's owner can change that, so the webhook says it.
 */
static enum err note_group_limit(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    const char *reason = queue_group_limit_text(&run->settle.client.topic);
    *run->errand->again_ms = WEBHOOK_LOOK_MS;
    if (!bytes_is(run->webhook.failure, reason)) {
        ASK(failure, bytes_str(reason));
        send_ask(p, WEBHOOK_NOTE);
    }
    return procedure_done(p);
}

static enum err got(struct procedure *p)
{
    struct client *client = &run_of(p)->settle.client;
    if (p->err != OK) {
        return p->err == ERR_LIMIT_REACHED ? note_group_limit(p) : p->err;
    }
    TRY(p->answer.body.len == sizeof client->received ? OK : ERR_INTERNAL);
    memcpy(&client->received, p->answer.body.ptr, sizeof client->received);
    if (client->received.id != 0) {
        procedure_applied(p, client_partition(p, this_shard(client)), p->answer.index);
        return OK;
    }
    TRY(client->received.more && ++client->tries > LIMIT_CREDIT_TRIES ? ERR_OVERLOADED : OK);
    client->shard += !client->received.more;
    procedure_goto(p, LOOK);
    return OK;
}

static enum err waited(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    if (!p->woken || p->draining) {
        return procedure_done(p);
    }
    run->settle.client.shard = 0;
    procedure_goto(p, READ_ACCOUNT);
    return OK;
}

/* ---- sending ---- */

static struct bytes header_of(const struct queue_message *message, const char *wanted)
{
    struct field_map map = field_map_of(message->headers);
    struct bytes name, value;
    while (field_map_next(&map, &name, &value)) {
        if (bytes_is(name, wanted)) {
            return value;
        }
    }
    return BYTES_NONE;
}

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
    json_out_text(text, "topic", run->in.topic);
    json_out_text(text, "group", run->in.group);
    json_out_key(text, "data");
    json_message(p, partition, message, NULL);
    buf_add_char(text, '}');
    buf_printf(&id, "msg_%u-%llu-%llu", partition, (unsigned long long)tid, (unsigned long long)message->id);
    *out = (struct webhook_post){.url = run->webhook.url,
                                 .id = arena_copy(p->arena, buf_bytes(&id)),
                                 .body = arena_copy(p->arena, buf_bytes(text)),
                                 .traceparent = arena_copy(p->arena, header_of(message, "traceparent")),
                                 .tracestate = arena_copy(p->arena, header_of(message, "tracestate")),
                                 .secret = secret_of(run),
                                 .previous = webhook_previous_secret(p, &run->webhook)};
    text->len = 0;
    buf_free(&id);
}

static enum err add_post(struct procedure *p, struct rows *rows, uint64_t tid, const struct delivery_entry *entry)
{
    struct webhook_run *run = run_of(p);
    const struct received *received = &run->settle.client.received;
    unsigned partition = client_partition(p, this_shard(&run->settle.client));
    struct queue_message message;
    enum err err = queue_message_find(rows, tid, entry->number, &message);
    if (err == ERR_NOT_FOUND) {
        return OK; /* retention has taken it */
    }
    TRY(err);
    write_post(p, tid, partition, &message, &run->posts[run->len]);
    run->receipts[run->len] =
        (struct receipt){partition, received->gid, received->smallest, received->id, entry->number};
    run->attempts[run->len++] = entry->attempts;
    if (entry->attempts == 1) {
        procedure_delivered(p, p->now_ms - message.available_at);
    }
    return OK;
}

static enum err send(struct procedure *p)
{
    struct webhook_run *run = run_of(p);
    const struct client *client = &run->settle.client;
    struct rows *rows = procedure_rows(p, client_partition(p, this_shard(client)));
    struct topic topic;
    struct delivery delivery;
    if (rows_often_miss(rows)) {
        delivery_fetch(rows, p->arena, run->in.topic, &client->received);
    }
    TRY(topic_find(rows, run->in.topic, &topic));
    enum err err = delivery_find(rows, p->arena, (uint64_t)topic.tid, client->received.gid, client->received.smallest,
                                 client->received.id, &delivery);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? procedure_done(p) : err; /* the group begins anew, or its lease is over */
    }
    uint64_t tid = (uint64_t)topic.tid;
    run->receipts = arena_zalloc(p->arena, delivery.len * sizeof *run->receipts);
    run->attempts = arena_zalloc(p->arena, delivery.len * sizeof *run->attempts);
    run->posts = arena_zalloc(p->arena, delivery.len * sizeof *run->posts);
    for (size_t i = 0; i < delivery.len; i++) {
        TRY(add_post(p, rows, tid, &delivery.entries[i]));
    }
    procedure_post(p, run->posts, run->len);
    procedure_goto(p, JUDGE);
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
    struct client *client = &run->settle.client;
    struct buf item = {0};
    while (run->at < run->len && webhook_has_taken(&run->posts[run->at])) {
        run->at++;
    }
    if (run->at == run->len) {
        procedure_goto(p, NOTE);
        return OK;
    }
    const struct receipt *receipt = &run->receipts[run->at];
    bool counts = !run->posts[run->at].unsent && run->posts[run->at].status != GONE;
    struct settle_ask ask = {
        .verb = counts ? SETTLE_NACK : SETTLE_RETURN,
        .name_len = (uint32_t)run->in.group.len,
        .ms = counts ? webhook_retry_ms(p, &run->webhook, run->attempts[run->at], &run->posts[run->at]) : 0,
        .priority = -1};
    struct settle_one one = {
        .gid = receipt->gid, .smallest = receipt->smallest, .id = receipt->id, .number = receipt->number};
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, run->in.group);
    buf_add(&item, &one, sizeof one);
    client->item = arena_copy(p->arena, buf_bytes(&item));
    buf_free(&item);
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_SETTLE, client_address(p, this_shard(client)), client->item);
    return OK;
}

/* What could not be refused comes again when its lease ends. */
static enum err refused(struct procedure *p)
{
    run_of(p)->at++;
    procedure_goto(p, REFUSE);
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
    struct buf all = {0}, receipt = {0};
    uint32_t count = 0;
    for (size_t i = 0; i < run->len; i++) {
        count += webhook_has_taken(&run->posts[i]);
    }
    if (count == 0) {
        return procedure_done(p);
    }
    field_strings_begin(&all, count);
    for (size_t i = 0; i < run->len; i++) {
        receipt.len = 0;
        receipt_add(&receipt, &run->receipts[i]);
        if (webhook_has_taken(&run->posts[i])) {
            field_strings_add(&all, buf_bytes(&receipt));
        }
    }
    run->in.receipts = arena_copy(p->arena, buf_bytes(&all));
    buf_free(&all);
    buf_free(&receipt);
    run->settle.client.shard = 0;
    procedure_chain(p, ack_steps);
    return OK;
}

const struct step run_webhook_steps[] = {{"find", find, false},
                                         {"topic", client_find_to_consume, false},
                                         {"begin", begin, false},
                                         {"left_look", left_look, false},
                                         {"left_send", left_send, false},
                                         {"left_sent", left_sent, true},
                                         {"read_account", read_account, false},
                                         {"authorize", authorize, false},
                                         {"look", look, false},
                                         {"got", got, true},
                                         {"send", send, false},
                                         {"waited", waited, false},
                                         {"judge", judge, false},
                                         {"refuse", refuse, false},
                                         {"refused", refused, true},
                                         {"note", note, false},
                                         {"acknowledge", acknowledge, true},
                                         {0}};
