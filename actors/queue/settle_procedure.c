/* Acknowledging, refusing, keeping for longer: the procedures. Messages with destinations take a second round, in which
 * it is said where they go on to. */
#include "actors/queue/client.h"
#include "actors/queue/job_note.h"
#include "actors/queue/limits.h"
#include "actors/queue/metadata.h"
#include "actors/queue/ownership.h"
#include "actors/queue/routing_slip.h"
#include "actors/services/leaders.h"
#include "actors/shared/coalesced.h"
#include "node/base/text.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"

enum {
    SETTLE_SEND = 2,
    SETTLE_ANSWER = 4,
    SLIP_READ = 5,
    SLIP_ROUNDS = 2000,
    SLIP_ROOM = 3 * LIMIT_QUEUE_MESSAGE_BYTES
};

static struct bytes keep(struct procedure *p, struct buf *buf)
{
    struct bytes out = arena_copy(p->arena, buf_bytes(buf));
    buf_free(buf);
    return out;
}

static enum err refuse(struct procedure *p, const char *pointer, const char *code, const char *why)
{
    return reply_invalid(p->reply, pointer, code, why);
}

static void settle_room(struct procedure *p, size_t len)
{
    struct settle_state *st = p->state;
    st->receipts = arena_zalloc(p->arena, len * sizeof *st->receipts);
    st->results = arena_zalloc(p->arena, len);
    st->acks = arena_zalloc(p->arena, len * sizeof *st->acks);
    st->len = len;
}

static enum err take_receipt(struct procedure *p, size_t at, struct bytes text, const char *pointer)
{
    struct settle_state *st = p->state;
    return receipt_parse(text, &st->receipts[at])
               ? OK
               : refuse(p, pointer, "not_a_receipt", "One of the receipts is not valid");
}

enum err settle_take_receipts(struct procedure *p, struct bytes receipts, const char *pointer)
{
    struct bytes *texts;
    size_t len;
    TRY(field_strings(receipts, p->arena, &texts, &len));
    if (len > LIMIT_BATCH) {
        return refuse(p, pointer, "out_of_range", "Send 1 to 1000 receipts");
    }
    if (len > 0) {
        settle_room(p, len);
    }
    for (size_t i = 0; i < len; i++) {
        TRY(take_receipt(p, i, texts[i], pointer));
    }
    return OK;
}

static enum err take_receipts(struct procedure *p, struct bytes receipts)
{
    const struct settle_state *st = p->state;
    TRY(settle_take_receipts(p, receipts, "/receipts"));
    return st->len > 0 ? OK : refuse(p, "/receipts", "out_of_range", "Send 1 to 1000 receipts");
}

#define ACK_HAS(ack, member) FIELD_HAS(ack_one_fields, ack, struct ack_one, member)

/* The body with which a message goes on, as bytes. */
static enum err take_body(struct procedure *p, struct ack_one *ack)
{
    if (field_any_take_json(&ack->body)) {
        TRY(ack->encoding == 1 ? refuse(p, "/acks", "not_base64", "A body in base64 must be a string") : OK);
        ack->is_json = true;
    } else if (ACK_HAS(ack, body) && ack->encoding == 1) {
        size_t len, cap = ack->body.len / 4 * 3 + 3;
        uint8_t *raw = arena_alloc(p->arena, cap);
        if (!text_base64_decode(ack->body, raw, cap, &len)) {
            return refuse(p, "/acks", "not_base64", "A body is not base64 (RFC 4648 section 4)");
        }
        ack->body = bytes_of(raw, len);
    }
    return ack->body.len <= LIMIT_QUEUE_MESSAGE_BYTES
               ? OK
               : refuse(p, "/acks", "too_long", "A message body can have at most 1 MiB");
}

/* Turns the value of a FIELD_ANY into that of a job's note. */
static struct bytes note_of(struct procedure *p, struct bytes value)
{
    if (value.len > 0 && value.ptr[0] == ANY_MARK) {
        return value;
    }
    struct buf note = {0};
    buf_add_char(&note, JOB_NOTE_STRING_MARK);
    buf_add_bytes(&note, value);
    return keep(p, &note);
}

/* Acknowledgements that say how the message goes on. What is wrong with one of them is said before any is carried out.
 */
static enum err take_acks(struct procedure *p, struct bytes acks)
{
    struct settle_state *st = p->state;
    struct bytes rest = acks, item;
    size_t len = 0;
    while (field_objects_next(&rest, &item)) {
        len++;
    }
    settle_room(p, len);
    rest = acks;
    for (size_t i = 0; field_objects_next(&rest, &item); i++) {
        TRY(field_unpack(ack_one_fields, item, &st->acks[i]));
        TRY(take_receipt(p, i, st->acks[i].receipt, "/acks"));
        TRY(take_body(p, &st->acks[i]));
        if (ACK_HAS(&st->acks[i], result)) {
            st->acks[i].result = note_of(p, st->acks[i].result);
        }
    }
    return OK;
}

static enum err settle_begin(struct procedure *p)
{
    const struct settle_in *in = p->in;
    if ((in->receipts.len > 0) == (in->acks.len > 0)) {
        return refuse(p, "/receipts", "required", "Send either receipts or acks");
    }
    return in->acks.len > 0 ? take_acks(p, in->acks) : take_receipts(p, in->receipts);
}

static bool is_here(struct procedure *p, size_t at)
{
    struct settle_state *st = p->state;
    return st->receipts[at].partition == client_partition(p, st->client.shard);
}

static void add_one(struct buf *item, const struct settle_state *st, size_t at, unsigned target, struct bytes image)
{
    const struct receipt *receipt = &st->receipts[at];
    struct bytes note = st->progress.len > 0 ? st->progress : st->acks[at].result;
    if (st->omits_notes) {
        note = BYTES_NONE;
    }
    struct settle_one one = {.gid = receipt->gid,
                             .target = target,
                             .image_len = (uint32_t)(note.len + image.len),
                             .note_len = (uint16_t)note.len,
                             .smallest = receipt->smallest,
                             .id = receipt->id,
                             .number = receipt->number};
    buf_add(item, &one, sizeof one);
    buf_add_bytes(item, note);
    buf_add_bytes(item, image);
}

static size_t begin_item(struct procedure *p, enum settle_verb verb, int64_t ms, struct buf *item)
{
    const struct queue_group_in *in = p->in;
    struct settle_ask ask = {.verb = (uint32_t)verb, .name_len = (uint32_t)in->group.len, .ms = ms, .priority = -1};
    buf_add(item, &ask, sizeof ask);
    buf_add_bytes(item, in->group);
    return item->len;
}

static void add_receipts(struct procedure *p, struct buf *item)
{
    const struct settle_state *st = p->state;
    for (size_t i = 0; i < st->len; i++) {
        if (is_here(p, i)) {
            add_one(item, st, i, 0, st->reason);
        }
    }
}

void settle_add_acks(struct procedure *p, struct buf *item)
{
    (void)begin_item(p, SETTLE_ACK, 0, item);
    add_receipts(p, item);
}

/* What goes to the shard at hand; a receipt of no shard is gone. */
static enum err settle_send(struct procedure *p, enum settle_verb verb, int64_t ms)
{
    struct settle_state *st = p->state;
    struct client *client = &st->client;
    struct buf item = {0};
    size_t head = begin_item(p, verb, ms, &item);
    for (; client->shard < client->shards && item.len <= head; client->shard += item.len <= head) {
        add_receipts(p, &item);
        if (item.len > head && client_skips(p, client->shard)) { /* the request fails after the other shards */
            st->down = client_partition(p, client->shard);
            item.len = head;
        }
    }
    bool any = item.len > head;
    client->item = keep(p, &item);
    if (any) {
        p->payer = topic_storage_payer(&client->topic);
        procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_SETTLE, client_address(p, client->shard), client->item);
    } else {
        procedure_goto(p, SETTLE_ANSWER);
    }
    return OK;
}

static enum err ack_send(struct procedure *p)
{
    const struct settle_state *st = p->state;
    bool is_late = st->then == NULL && ((const struct settle_in *)p->in)->late; /* a receive has another input */
    return settle_send(p, is_late ? SETTLE_ACK_LATE : SETTLE_ACK, 0);
}

static enum err facade_send(struct procedure *p)
{
    const struct settle_state *st = p->state;
    return settle_send(p, st->verb, st->ms);
}

static enum err nack_send(struct procedure *p)
{
    const struct settle_in *in = p->in;
    struct settle_state *st = p->state;
    st->reason = in->reason;
    return settle_send(p, SETTLE_NACK, FIELD_HAS(nack_in_fields, in, struct settle_in, delay_ms) ? in->delay_ms : -1);
}

static enum err release_send(struct procedure *p)
{
    const struct settle_in *in = p->in;
    return settle_send(p, SETTLE_RELEASE, in->delay_ms);
}

static enum err fail_send(struct procedure *p)
{
    const struct settle_in *in = p->in;
    struct settle_state *st = p->state;
    st->reason = in->reason;
    return settle_send(p, SETTLE_FAIL, 0);
}

static enum err extend_send(struct procedure *p)
{
    const struct settle_in *in = p->in;
    struct settle_state *st = p->state;
    if (FIELD_HAS(extend_in_fields, in, struct settle_in, progress)) {
        st->progress = note_of(p, in->progress);
    }
    bool given = FIELD_HAS(extend_in_fields, in, struct settle_in, visibility_ms);
    return settle_send(p, SETTLE_EXTEND, given ? in->visibility_ms : -1);
}

enum err settle_take_results(struct procedure *p, struct bytes answer)
{
    struct settle_state *st = p->state;
    size_t at = 0;
    for (size_t i = 0; i < st->len; i++) {
        if (!is_here(p, i)) {
            continue;
        }
        if (at == answer.len) {
            return ERR_INTERNAL;
        }
        st->results[i] = answer.ptr[at++];
        st->slips += st->results[i] == SETTLED_SLIP;
    }
    return OK;
}

/* An account that is refused storage can still consume: the command is to be sent again without results or progress.
 * Returns false if it had none, or was not refused for that reason. */
static bool drop_refused_notes(struct procedure *p)
{
    struct settle_state *st = p->state;
    if (st->omits_notes || (p->err != ERR_LIMIT_REACHED && p->err != ERR_DISK_FULL)) {
        return false;
    }
    bool had_notes = st->progress.len > 0;
    for (size_t i = 0; i < st->len; i++) {
        had_notes = had_notes || st->acks[i].result.len > 0;
    }
    if (had_notes) {
        st->omits_notes = true;
        p->reply->code = p->reply->detail = NULL;
    }
    return had_notes;
}

static enum err settle_sent(struct procedure *p)
{
    struct settle_state *st = p->state;
    if (drop_refused_notes(p)) {
        procedure_goto(p, SETTLE_SEND);
        return OK;
    }
    TRY(p->err);
    TRY(settle_take_results(p, buf_bytes(&p->answer.body)));
    if (++st->client.shard < st->client.shards) {
        procedure_goto(p, SETTLE_SEND);
    }
    return OK;
}

void settle_then(struct procedure *p, unsigned step)
{
    struct settle_state *st = p->state;
    st->then = p->steps;
    st->then_step = step;
    st->client.shard = 0;
    procedure_chain(p, ack_steps);
    procedure_goto(p, st->slips > 0 ? SLIP_READ : SETTLE_SEND);
}

void settle_add_results(const struct procedure *p, struct buf *out)
{
    const struct settle_state *st = p->state;
    buf_add_lit(out, "\"results\":[");
    for (size_t i = 0; i < st->len; i++) {
        buf_add_bytes(out, st->results[i] == SETTLED_OK ? BYTES_LIT("\"ok\",") : BYTES_LIT("\"gone\","));
    }
    out->len -= st->len > 0;
    buf_add_char(out, ']');
}

static enum err settle_answer(struct procedure *p)
{
    const struct settle_state *st = p->state;
    struct buf *out = &p->reply->body;
    if (st->slips > 0) {
        procedure_goto(p, SLIP_READ);
        return OK;
    }
    if (st->down != 0) {
        return procedure_refuse_down(p, st->down);
    }
    if (st->then != NULL) {
        procedure_chain(p, st->then);
        procedure_goto(p, st->then_step);
        return OK;
    }
    if (st->ok != NULL) {
        buf_add_str(out, st->results[0] == SETTLED_OK ? st->ok : st->gone);
        return procedure_done(p);
    }
    p->reply->type = "application/json";
    buf_add_char(out, '{');
    settle_add_results(p, out);
    buf_add_char(out, '}');
    return procedure_done(p);
}

/* ---- messages with destinations ---- */

/* Where they go on to may be new: all partitions are asked. */
static enum err slip_read_all(struct procedure *p)
{
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

static enum err resolve(struct procedure *p, struct bytes name, const struct queue_message *message, unsigned *out)
{
    unsigned home = partition_of_name(name, p->partitions);
    struct topic topic;
    enum err err = topic_find(procedure_rows(p, home), name, &topic);
    uint64_t shard = 0;
    if (err == OK && message->key_hash != 0) {
        shard = message->key_hash % (uint64_t)topic.partitions;
    }
    *out = err == OK ? (unsigned)((home - 1 + shard) % p->partitions + 1) : ROUTING_SLIP_NOWHERE;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Headers of the acknowledgement replace those of the same name. */
static enum err merge_headers(struct procedure *p, const struct ack_one *ack, struct queue_message *message)
{
    struct message_metadata metadata;
    message_metadata_read(message, &metadata);
    static const struct field any = {.max = LIMIT_QUEUE_MESSAGE_HEADERS, .flags = FIELD_TEXT};
    struct field_map_draft draft = {0};
    struct field_map first = field_map_of(ack->headers), second = field_map_of(message->headers);
    struct bytes name, value;
    enum map_fault fault = MAP_GOOD;
    while (field_map_next(&first, &name, &value) && fault != MAP_FULL) {
        fault = field_map_add(&draft, &any, name, value);
    }
    while (field_map_next(&second, &name, &value) && fault != MAP_FULL) {
        fault = field_map_add(&draft, &any, name, value); /* one that is there already is not added */
    }
    message->headers = message_headers_with(field_map_end(&draft, p->arena), &metadata, p->arena);
    return OK;
}

static void change_body(const struct ack_one *ack, struct queue_message *message)
{
    if (ACK_HAS(ack, body)) {
        message->body = ack->body;
        message->flags &= (uint8_t) ~(QUEUE_MESSAGE_BASE64 | QUEUE_MESSAGE_JSON);
        message->flags |= ack->encoding == 1 ? QUEUE_MESSAGE_BASE64 : ack->is_json ? QUEUE_MESSAGE_JSON : 0;
    }
}

/* The message as it goes on, and where to. */
static enum err add_slip(struct procedure *p, size_t at, struct buf *item)
{
    struct settle_state *st = p->state;
    struct rows *rows = procedure_rows(p, client_partition(p, st->client.shard));
    struct topic topic;
    struct queue_message message;
    struct routing_slip_publisher publisher;
    struct bytes *names;
    struct buf image = {0};
    unsigned target;
    size_t len;
    TRY(topic_find(rows, st->client.topic.name, &topic));
    enum err err = queue_message_find(rows, (uint64_t)topic.tid, st->receipts[at].number, &message);
    if (err == ERR_NOT_FOUND) { /* retention has taken it */
        add_one(item, st, at, 0, BYTES_NONE);
        return OK;
    }
    TRY(err); /* the message is good until the next step */
    TRY(routing_slip_read(message.destinations, p->arena, &publisher, &names, &len));
    TRY(len > 0 ? OK : ERR_CORRUPT);
    TRY(resolve(p, names[0], &message, &target));
    change_body(&st->acks[at], &message);
    if (ACK_HAS(&st->acks[at], headers)) {
        TRY(merge_headers(p, &st->acks[at], &message));
    }
    queue_message_add(&image, &message);
    add_one(item, st, at, target, buf_bytes(&image));
    buf_free(&image);
    return OK;
}

/* A round's item takes the place of the one before, which was answered. */
static struct bytes reuse(struct procedure *p, struct buf *item)
{
    struct settle_state *st = p->state;
    if (item->len > st->room_len) {
        st->room_len = item->len > SLIP_ROOM ? item->len : SLIP_ROOM;
        st->room = arena_alloc(p->arena, st->room_len);
    }
    memcpy(st->room, item->ptr, item->len);
    struct bytes out = bytes_of(st->room, item->len);
    buf_free(item);
    return out;
}

/* As many as fit into a command, of one shard. */
static enum err slip_send(struct procedure *p)
{
    struct settle_state *st = p->state;
    struct client *client = &st->client;
    struct buf item = {0};
    size_t head = begin_item(p, SETTLE_ACK, 0, &item);
    st->sent = arena_zalloc(p->arena, st->len);
    for (client->shard = 0; client->shard < client->shards && item.len <= head; client->shard += item.len <= head) {
        size_t count = 0;
        for (size_t i = 0; i < st->len && count < LIMIT_SLIPS && item.len < LIMIT_QUEUE_MESSAGE_BYTES; i++) {
            if (st->results[i] == SETTLED_SLIP && is_here(p, i)) {
                enum err err = add_slip(p, i, &item);
                if (err != OK) {
                    buf_free(&item);
                    return err;
                }
                st->sent[i] = 1;
                count++;
            }
        }
    }
    client->item = reuse(p, &item);
    if (client->shard == client->shards || ++client->tries > SLIP_ROUNDS) {
        return ERR_OVERLOADED;
    }
    procedure_coalesce(p, KIND_QUEUE, QUEUE_DO_SETTLE, client_address(p, client->shard), client->item);
    return OK;
}

static enum err slip_sent(struct procedure *p)
{
    struct settle_state *st = p->state;
    size_t at = 0;
    if (drop_refused_notes(p)) {
        procedure_goto(p, SLIP_READ);
        return OK;
    }
    TRY(p->err);
    for (size_t i = 0; i < st->len; i++) {
        if (st->sent[i] != 0 && at < p->answer.body.len) {
            st->results[i] = p->answer.body.ptr[at++];
            st->slips -= st->results[i] != SETTLED_SLIP;
        }
    }
    procedure_goto(p, SETTLE_ANSWER);
    return OK;
}

#define SETTLE_STEPS(send)                                                                                      \
    {                                                                                                           \
        {"find", client_find_to_consume, false}, {"begin", settle_begin, false}, {"send", send, false},         \
            {"sent", settle_sent, true}, {"answer", settle_answer, false}, {"slip_read", slip_read_all, false}, \
            {"slip_send", slip_send, false}, {"slip_sent", slip_sent, true},                                    \
        {                                                                                                       \
            0                                                                                                   \
        }                                                                                                       \
    }
const struct step ack_steps[] = SETTLE_STEPS(ack_send);
const struct step nack_steps[] = SETTLE_STEPS(nack_send);
const struct step release_steps[] = SETTLE_STEPS(release_send);
const struct step fail_steps[] = SETTLE_STEPS(fail_send);
const struct step extend_steps[] = SETTLE_STEPS(extend_send);

void settle_for_facade(struct procedure *p, enum settle_verb verb, int64_t ms, struct receipt *receipts, size_t len,
                       const struct step *then)
{
    static const struct step steps[] = SETTLE_STEPS(facade_send);
    struct settle_state *st = p->state;
    st->receipts = receipts;
    st->results = arena_zalloc(p->arena, len);
    st->acks = arena_zalloc(p->arena, len * sizeof *st->acks);
    st->len = len;
    st->verb = verb;
    st->ms = ms;
    st->then = then;
    st->then_step = st->client.shard = 0;
    procedure_chain(p, steps);
    procedure_goto(p, SETTLE_SEND);
}
