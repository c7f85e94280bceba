/* A message's way through the chat pipeline: it is published with a routing slip, and a background job delivers it from
 * the last topic. That job also empties the stages that were removed. */
#include "actors/auth/delegation.h"
#include "actors/facades/ask.h"
#include "actors/messages/messages.h"
#include "actors/queue/client.h"
#include "actors/routing/inner.h"
#include "actors/routing/limits.h"
#include "actors/services/leaders.h"
#include "actors/shared/steps.h"
#include "node/base/text.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/form.h"

static const struct caller the_cluster = {.role = ROLE_ADMIN};

/* Sender and conversation, which no stage can change. It also keeps their messages in order. */
enum { KEY_BYTES = 2 * ID_TEXT_BYTES + 1 };

/* ---- publishing ---- */

static void add_envelope(struct procedure *p, struct buf *out)
{
    const struct chat_submission *message = p->in;
    struct id uid;
    char key[KEY_BYTES];
    p->services->random(p, uid.b, sizeof uid.b);
    id_format(p->caller.account, key);
    key[ID_TEXT_BYTES] = '/';
    id_format(message->channel, key + ID_TEXT_BYTES + 1);
    json_out_word(out, "key", bytes_of(key, sizeof key));
    json_out_open(out, "body", '{');
    json_out_id(out, "messageUid", uid);
    json_out_int(out, "senderId", message->sender);
    json_out_open(out, "recipientIds", '[');
    json_out_int(out, NULL, message->recipient);
    buf_add_char(out, ']');
    json_out_text(out, "messageBody", message->text);
    buf_add_char(out, '}');
}

/* The topics that the message visits. One that is missing, or that a user could read, is left out. */
static enum err plan_route(struct procedure *p, struct bytes *out, size_t *out_len, bool *out_skips)
{
    const struct chat_submission *message = p->in;
    struct procedure_context context;
    struct bytes stages = message->pipeline.stages;
    struct chat_stage stage;
    struct chat_topic topic;
    *out_len = 0;
    TRY(chat_topic_inspect(procedure_context(&context, p), CHAT_DELIVERY_TOPIC, &topic));
    *out_skips = topic.status != ROUTE_OK;
    if (*out_skips) {
        return OK;
    }
    while (*out_len < LIMIT_CHAT_STAGES && chat_stage_next(&stages, &stage) && !stage.is_removed) {
        TRY(chat_topic_inspect(procedure_context(&context, p), stage.topic, &topic));
        *out_skips = *out_skips || topic.status != ROUTE_OK;
        if (topic.status == ROUTE_OK) {
            out[(*out_len)++] = stage.topic;
        }
    }
    out[(*out_len)++] = CHAT_DELIVERY_TOPIC;
    return OK;
}

static struct ask *ask_to_send(struct procedure *p, struct id channel, struct bytes text)
{
    char id[ID_TEXT_BYTES];
    struct ask *ask = ask_begin(p, &messages_kind, MESSAGES_SEND);
    id_format(channel, id);
    ask_param(ask, "id", bytes_of(id, sizeof id));
    json_out_text(&ask->body, "text", text);
    return ask;
}

static enum err check_text(struct procedure *p, struct id channel, struct bytes text)
{
    return text.len > 0 ? ask_take(ask_to_send(p, channel, text)) : ERR_BAD_REQUEST;
}

static enum err publish(struct procedure *p)
{
    const struct chat_submission *message = p->in;
    struct chat_submit_state *st = p->state;
    struct bytes route[LIMIT_CHAT_STAGES + 1];
    size_t len;
    bool skips;
    TRY(check_text(p, message->channel, message->text));
    TRY(plan_route(p, route, &len, &skips));
    if (skips && !st->is_fresh) { /* this node may not know a new topic yet */
        st->is_fresh = true;
        procedure_goto(p, 0);
        return step_read_all(p);
    }
    if (len <= 1) {
        return ask_send(ask_to_send(p, message->channel, message->text));
    }
    struct ask *ask = ask_begin(p, &queue_kind, QUEUE_PUBLISH);
    ask_param(ask, "topic", route[0]);
    json_out_open(&ask->body, "messages", '[');
    json_out_open(&ask->body, NULL, '{');
    add_envelope(p, &ask->body);
    json_out_open(&ask->body, "destinations", '[');
    for (size_t i = 1; i < len; i++) {
        json_out_text(&ask->body, NULL, route[i]);
    }
    buf_add_lit(&ask->body, "]}]");
    p->caller = the_cluster;
    return ask_send(ask);
}

const struct step chat_submit_steps[] = {{"publish", publish, false}, {"end", procedure_done, false}, {0}};

/* ---- the background job ---- */

enum { STEP_PASS = 1, STEP_RECEIVE = 3, STEP_NEXT = 5 };
enum { LEASE_MS = 10000, IDLE_MS = 30000, REMOVED_POLL_MS = 1000, ELSEWHERE_MS = 3600 * 1000 };

static struct ask *ask_group(struct procedure *p, uint8_t op, struct bytes topic)
{
    struct ask *ask = ask_begin(p, &queue_kind, op);
    p->caller = the_cluster;
    ask_param(ask, "topic", topic);
    ask_param(ask, "group", CHAT_GROUP);
    return ask;
}

static enum err ask_to_receive(struct procedure *p, struct bytes topic)
{
    struct ask *ask = ask_group(p, QUEUE_RECEIVE, topic);
    json_out_int(&ask->body, "max", LIMIT_CHAT_BATCH);
    json_out_int(&ask->body, "visibility_ms", LEASE_MS);
    return ask_send(ask);
}

static enum err ask_to_acknowledge(struct procedure *p, struct bytes topic)
{
    struct chat_delivery_state *st = p->state;
    struct ask *ask = ask_group(p, QUEUE_ACK, topic);
    json_out_open(&ask->body, "receipts", '[');
    for (size_t i = 0; i < st->receipts_len; i++) {
        json_out_text(&ask->body, NULL, st->receipts[i]);
    }
    buf_add_char(&ask->body, ']');
    st->receipts_len = 0;
    return ask_send(ask);
}

static enum err take_deliveries(struct procedure *p)
{
    struct chat_delivery_state *st = p->state;
    struct queue_messages_out response = {0};
    struct field_errors errors = {0};
    TRY(field_decode_json(queue_messages_out_fields, NULL, buf_bytes(&p->answer.body), p->arena, &response, &errors));
    st->deliveries = response.messages;
    return OK;
}

static bool next_delivery(struct chat_delivery_state *st, struct queue_message_out *out)
{
    struct bytes item;
    *out = (struct queue_message_out){0};
    return field_objects_next(&st->deliveries, &item) && field_unpack(queue_messages_out_fields->sub, item, out) == OK;
}

static enum err begin(struct procedure *p)
{
    const struct errand_in *in = p->in;
    struct chat_delivery_state *st = p->state;
    struct chat_pipeline pipeline;
    if (in->partition != partition_of_name(CHAT_DELIVERY_TOPIC, p->partitions)) {
        *in->again_ms = ELSEWHERE_MS;
        return procedure_done(p);
    }
    procedure_watch(p, topic_watch_id(CHAT_DELIVERY_TOPIC));
    TRY(chat_pipeline_load(procedure_rows(p, in->partition), p->arena, &pipeline));
    st->stages = pipeline.stages;
    st->wait_ms = IDLE_MS;
    return OK;
}

/* A message may reach a removed stage much later, from an earlier one. So these are polled while they exist. */
static enum err find_removed(struct procedure *p)
{
    struct chat_delivery_state *st = p->state;
    struct procedure_context context;
    struct chat_stage stage;
    while (chat_stage_next(&st->stages, &stage)) {
        struct chat_topic topic = {0};
        if (!stage.is_removed) {
            continue;
        }
        bool is_down = procedure_is_down(p, partition_of_name(stage.topic, p->partitions));
        TRY(is_down ? OK : chat_topic_inspect(procedure_context(&context, p), stage.topic, &topic));
        if ((is_down || topic.tid == stage.tid) && st->wait_ms > REMOVED_POLL_MS) {
            st->wait_ms = REMOVED_POLL_MS;
        }
        if (topic.tid == stage.tid && topic.has_group && topic.waiting > 0) {
            st->topic = stage.topic;
            return ask_to_receive(p, stage.topic);
        }
    }
    procedure_goto(p, STEP_RECEIVE);
    return OK;
}

/* An acknowledgement sends each message on to its next topic. */
static enum err pass_on(struct procedure *p)
{
    struct chat_delivery_state *st = p->state;
    struct queue_message_out delivery;
    procedure_goto(p, STEP_PASS);
    TRY(p->err == OK ? take_deliveries(p) : OK);
    while (st->receipts_len < LIMIT_CHAT_BATCH && next_delivery(st, &delivery)) {
        st->receipts[st->receipts_len++] = delivery.receipt;
        st->wait_ms = 0;
    }
    return st->receipts_len > 0 ? ask_to_acknowledge(p, st->topic) : OK;
}

/* Whoever may publish to the last topic can write as any user, so it is judged before and after each receive. */
static enum err judge_delivery_topic(struct procedure *p, bool *out_is_trusted)
{
    struct procedure_context context;
    struct chat_topic topic;
    TRY(chat_topic_inspect(procedure_context(&context, p), CHAT_DELIVERY_TOPIC, &topic));
    *out_is_trusted = topic.status == ROUTE_OK;
    return OK;
}

static enum err end_run(struct procedure *p)
{
    static const struct step last[] = {{"end", procedure_done, false}, {0}};
    const struct chat_delivery_state *st = p->state;
    procedure_chain(p, last);
    if (st->receipts_len > 0) {
        return ask_to_acknowledge(p, CHAT_DELIVERY_TOPIC);
    }
    if (st->wait_ms > 0) {
        procedure_wait(p, st->wait_ms);
    }
    return OK;
}

static enum err receive(struct procedure *p)
{
    bool is_trusted;
    TRY(judge_delivery_topic(p, &is_trusted));
    return is_trusted ? ask_to_receive(p, CHAT_DELIVERY_TOPIC) : end_run(p);
}

static enum err received(struct procedure *p)
{
    bool is_trusted;
    TRY(judge_delivery_topic(p, &is_trusted));
    return is_trusted ? take_deliveries(p) : end_run(p);
}

static bool is_dropped(struct bytes headers)
{
    struct field_map map = field_map_of(headers);
    struct bytes name, value;
    while (field_map_next(&map, &name, &value)) {
        if (bytes_is(name, "drop")) {
            return true;
        }
    }
    return false;
}

/* Makes the message at hand a dead letter, and goes on with the next. */
static enum err refuse(struct procedure *p, const char *reason)
{
    const struct chat_delivery_state *st = p->state;
    struct ask *ask = ask_group(p, QUEUE_FAIL, CHAT_DELIVERY_TOPIC);
    json_out_open(&ask->body, "receipts", '[');
    json_out_text(&ask->body, NULL, st->receipt);
    buf_add_char(&ask->body, ']');
    json_out_str(&ask->body, "reason", reason);
    procedure_goto(p, STEP_NEXT);
    return ask_send(ask);
}

static enum err skip(struct procedure *p)
{
    struct chat_delivery_state *st = p->state;
    CHECK(st->receipts_len < LIMIT_CHAT_BATCH);
    st->receipts[st->receipts_len++] = st->receipt;
    procedure_goto(p, STEP_NEXT);
    return OK;
}

static enum err next_message(struct procedure *p)
{
    struct chat_delivery_state *st = p->state;
    struct queue_message_out delivery;
    struct form body;
    const char *why;
    if (!next_delivery(st, &delivery)) {
        return end_run(p);
    }
    st->wait_ms = 0;
    st->receipt = delivery.receipt;
    if (is_dropped(delivery.headers)) {
        return skip(p);
    }
    struct bytes channel = delivery.key, sender = bytes_cut(&channel, '/');
    if (!id_parse(sender, &st->sender) || !id_parse(channel, &st->channel) || id_is_none(st->sender)) {
        return refuse(p, "The key names no sender and conversation");
    }
    bool is_json = field_any_take_json(&delivery.body) && form_decode_json(delivery.body, p->arena, &body, &why) == OK;
    st->text = is_json ? form_text(&body, "messageBody") : BYTES_NONE;
    if (check_text(p, st->channel, st->text) != OK) {
        return refuse(p, "A stage has left no object whose messageBody has 1 to 16384 bytes");
    }
    st->digest = digest_of(delivery.id, bytes_of(&delivery.published_at, sizeof delivery.published_at));
    delegation_read(p, st->sender);
    return OK;
}

/* The nonce makes a second delivery of the queue harmless. */
static enum err send(struct procedure *p)
{
    const struct chat_delivery_state *st = p->state;
    struct caller sender;
    struct buf nonce = {0};
    if (p->err != OK) {
        procedure_goto(p, STEP_NEXT); /* it comes again when its lease ends */
        return OK;
    }
    enum err err = delegation_caller(p, st->sender, &sender);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? skip(p) : err;
    }
    struct ask *ask = ask_to_send(p, st->channel, st->text);
    text_base64url_add(&nonce, digest_bytes(&st->digest));
    json_out_text(&ask->body, "nonce", buf_bytes(&nonce));
    buf_free(&nonce);
    p->caller = (struct caller){.account = sender.account, .role = ROLE_USER};
    return ask_send(ask);
}

/* A recipient who cannot be written to is passed over, as without a pipeline. */
static enum err sent(struct procedure *p)
{
    if (p->err == OK || p->err == ERR_FORBIDDEN || p->err == ERR_NOT_FOUND || p->err == ERR_UNAUTHORIZED) {
        return skip(p);
    }
    procedure_goto(p, STEP_NEXT);
    return err_retryable(p->err) ? OK : refuse(p, err_title(p->err));
}

const struct step chat_delivery_steps[] = {{"begin", begin, false},
                                           {"find_removed", find_removed, true},
                                           {"pass_on", pass_on, true},
                                           {"receive", receive, false},
                                           {"received", received, false},
                                           {"next", next_message, true},
                                           {"send", send, true},
                                           {"sent", sent, true},
                                           {0}};
