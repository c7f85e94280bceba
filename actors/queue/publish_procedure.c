/* Publishing: the procedures that check and encode messages, and send DO_PUBLISH. */
#include <sodium.h>

#include "actors/queue/client.h"
#include "actors/queue/limits.h"
#include "actors/queue/metadata.h"
#include "actors/queue/ownership.h"
#include "actors/queue/publish_digest.h"
#include "actors/queue/routing_slip.h"
#include "actors/services/storage_usage.h"
#include "actors/shared/coalesced.h"
#include "actors/system/api_key_scopes.h"
#include "node/base/digest.h"
#include "node/base/text.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"

static struct bytes keep(struct procedure *p, struct buf *buf)
{
    struct bytes out = arena_copy(p->arena, buf_bytes(buf));
    buf_free(buf);
    return out;
}

#define HAS(in, member) FIELD_HAS(queue_message_in_fields, in, struct queue_message_in, member)

static enum err refuse_message(struct procedure *p, size_t at, const char *member, const char *code, const char *why)
{
    struct buf pointer = {0};
    buf_printf(&pointer, "/messages/%zu/%s", at, member);
    buf_add_char(&pointer, 0);
    return reply_invalid(p->reply, (const char *)keep(p, &pointer).ptr, code, why);
}

static enum err decode_base64(struct procedure *p, size_t at, struct bytes *body)
{
    size_t len, cap = body->len / 4 * 3 + 3;
    uint8_t *raw = arena_alloc(p->arena, cap);
    if (!text_base64_decode(*body, raw, cap, &len)) {
        return refuse_message(p, at, "body", "not_base64", "The body is not base64 (RFC 4648 section 4)");
    }
    *body = bytes_of(raw, len);
    return OK;
}

static enum err encode_destinations(struct procedure *p, size_t at, struct bytes names, struct bytes *out)
{
    struct bytes *list;
    size_t len;
    *out = BYTES_NONE;
    TRY(field_strings(names, p->arena, &list, &len));
    if (len > LIMIT_DESTINATIONS) {
        return refuse_message(p, at, "destinations", "too_many", "A message can have at most 16 destinations");
    }
    for (size_t i = 0; i < len; i++) {
        if (!topic_name_is_good(list[i])) {
            return refuse_message(p, at, "destinations", "not_a_name",
                                  "One of the destinations is not a valid topic name");
        }
        if (!caller_may_publish(procedure_rows(p, 0), &p->caller, list[i])) {
            return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                               "The API key lacks a scope: a destination needs topics:write");
        }
    }
    *out = len == 0 ? BYTES_NONE : routing_slip_make(names, p->arena);
    return OK;
}

/* The same for what is sent again: one key, or one deduplication id, is in one shard. */
static unsigned shard_of(const struct publish_state *st, const struct queue_message *message,
                         const struct publish_head *head)
{
    uint64_t hash = message->key_hash;
    if (hash == 0 && head->has_dedup == 0) {
        return st->client.first;
    }
    if (hash == 0) {
        memcpy(&hash, head->dedup, sizeof hash);
    }
    return (unsigned)(hash % st->client.shards);
}

/* Whoever gets the message can go on with the trace of whoever published it. A traceparent of the publisher's own
 * counts more: field_map_add refuses a second one. */
static struct bytes with_trace(struct procedure *p, struct bytes headers)
{
    static const struct field any = {.max = LIMIT_QUEUE_MESSAGE_HEADERS, .flags = FIELD_TEXT};
    struct field_map_draft draft = {0};
    struct field_map map = field_map_of(headers);
    struct bytes name, value;
    enum map_fault fault = MAP_GOOD;
    if (LIKELY(p->traceparent.len == 0)) {
        return headers;
    }
    while (field_map_next(&map, &name, &value) && fault == MAP_GOOD) {
        fault = field_map_add(&draft, &any, name, value);
    }
    if (fault == MAP_GOOD) {
        fault = field_map_add(&draft, &any, BYTES_LIT("traceparent"), p->traceparent);
    }
    if (fault == MAP_GOOD && p->tracestate.len > 0) {
        fault = field_map_add(&draft, &any, BYTES_LIT("tracestate"), p->tracestate);
        (void)fault; /* the message goes without it */
    }
    return field_map_end(&draft, p->arena);
}

/* The request's body is part of the id, so that a reused key loses no message. */
static void dedup_by_key(const struct publish_key *key, uint64_t at, struct publish_head *head)
{
    struct digest request = digest_of(digest_bytes(&key->key), digest_bytes(&key->body));
    struct digest digest = digest_of(digest_bytes(&request), bytes_of(&at, sizeof at));
    head->has_dedup = 1;
    memcpy(head->dedup, digest.b, sizeof head->dedup);
}

/* The digest of its dedup_id or unique_id. The field table gives the second no `since`, because finding that out would
 * unpack every message once more. */
static enum err encode_identity(struct procedure *p, size_t at, const struct queue_message_in *in,
                                struct bytes dedup_id, struct publish_head *head)
{
    const struct publish_state *st = p->state;
    const bool is_unique = in->unique_id.len > 0;
    if (is_unique && in->dedup_id.len > 0) {
        return refuse_message(p, at, "unique_id", "conflict", "Set dedup_id or unique_id, not both");
    }
    TRY(is_unique && p->known < JOB_CONTROL_SINCE ? ERR_UPGRADING : OK);
    struct digest digest =
        is_unique ? digest_of(BYTES_LIT("unique"), in->unique_id) : digest_of(BYTES_LIT("dedup"), dedup_id);
    head->has_dedup = 1;
    memcpy(head->dedup, digest.b, sizeof head->dedup);
    /* Keys are spread over partitions, which do not know each other's ids: there an id is one of its key, whether
     * two keys share a partition or not. */
    uint64_t of_key =
        st->client.shards > 1 || (st->client.topic.dedup_per_key && !is_unique) ? queue_message_key_hash(in->key) : 0;
    for (size_t i = 0; i < sizeof of_key; i++) {
        head->dedup[i] ^= (uint8_t)(of_key >> 8 * i);
    }
    return OK;
}

/* The one that was given, or with dedup_by_body the body's SHA-256 in hexadecimal. */
static struct bytes dedup_id_of(struct procedure *p, const struct queue_message_in *in, struct bytes body)
{
    const struct client *client = p->state;
    uint8_t hash[crypto_hash_sha256_BYTES];
    if (LIKELY(!client->topic.dedup_by_body) || in->dedup_id.len > 0 || in->unique_id.len > 0) {
        return in->dedup_id;
    }
    char *hex = arena_alloc(p->arena, 2 * sizeof hash + 1);
    CHECK(crypto_hash_sha256(hash, body.ptr, body.len) == 0);
    return bytes_str(sodium_bin2hex(hex, 2 * sizeof hash + 1, hash, sizeof hash));
}

/* The attributes have no `since`, for the same reason as unique_id. */
static enum err check_content(struct procedure *p, size_t at, struct bytes attributes, size_t size)
{
    const struct client *client = p->state;
    if (size > LIMIT_QUEUE_MESSAGE_BYTES) {
        return refuse_message(p, at, "body", "too_long", "A message body can have at most 1 MiB");
    }
    if (attributes.len > 0) {
        const char *fault = message_attributes_fault(attributes, p->arena, &size);
        TRY(p->known < MESSAGE_ATTRIBUTES_SINCE ? ERR_UPGRADING : OK);
        TRY(fault != NULL ? refuse_message(p, at, "attributes", "not_an_attribute", fault) : OK);
    }
    if (size > topic_message_bytes_max(&client->topic)) {
        (void)reply_limit(p->reply, p->arena, ERR_INVALID_FIELDS,
                          "Body and attributes can have at most %zu bytes together (the topic's max_message_bytes)",
                          topic_message_bytes_max(&client->topic));
        return refuse_message(p, at, "body", "too_long", p->reply->detail);
    }
    return OK;
}

static struct bytes headers_of(struct procedure *p, const struct queue_message_in *in, struct bytes dedup_id)
{
    const struct topic *topic = &((const struct client *)p->state)->topic;
    if (LIKELY(in->attributes.len == 0 && !topic->keep_metadata)) {
        return with_trace(p, in->headers);
    }
    struct message_metadata metadata = {0};
    if (in->attributes.len > 0) {
        METADATA_SET(&metadata, attributes, in->attributes);
    }
    if (topic->keep_metadata && !id_is_none(p->caller.account)) {
        METADATA_SET(&metadata, sender, p->caller.account);
    }
    if (topic->keep_metadata && dedup_id.len > 0) {
        METADATA_SET(&metadata, dedup_id, dedup_id);
    }
    return message_headers_with(with_trace(p, in->headers), &metadata, p->arena);
}

/* One message, as commands have it. raw: its body is any bytes. */
static enum err encode_message(struct procedure *p, size_t at, const struct queue_message_in *in, bool raw)
{
    struct publish_state *st = p->state;
    struct bytes body = in->body;
    struct publish_head head = {0};
    bool base64 = raw || in->encoding == 1;
    bool is_json = !raw && field_any_take_json(&body);
    if (!raw && in->encoding == 1) {
        TRY(is_json ? refuse_message(p, at, "body", "not_base64", "A body in base64 must be a string") : OK);
        TRY(decode_base64(p, at, &body));
    }
    TRY(check_content(p, at, in->attributes, body.len));
    if (HAS(in, delay_ms) && HAS(in, deliver_at)) {
        return refuse_message(p, at, "deliver_at", "conflict", "Set delay_ms or deliver_at, not both");
    }
    if (HAS(in, deliver_at) && in->deliver_at > p->wall_ms + LIMIT_DELAY_MS) {
        return refuse_message(p, at, "deliver_at", "out_of_range", "A delay can be at most 136 years");
    }
    const struct bytes dedup_id = dedup_id_of(p, in, body);
    TRY((dedup_id.len | in->unique_id.len) != 0 ? encode_identity(p, at, in, dedup_id, &head) : OK);
    bool has_default_delay = st->client.topic.delay_ms > 0 && !HAS(in, delay_ms) && !HAS(in, deliver_at);
    head.delay_ms = has_default_delay ? st->client.topic.delay_ms : in->delay_ms;
    head.deliver_at = in->deliver_at;
    struct bytes destinations;
    TRY(encode_destinations(p, at, in->destinations, &destinations));
    struct queue_message message = {.flags = base64    ? QUEUE_MESSAGE_BASE64
                                             : is_json ? QUEUE_MESSAGE_JSON
                                                       : 0,
                                    .priority = HAS(in, priority) ? (uint32_t)in->priority : PRIORITY_DEFAULT,
                                    .expires_at = in->ttl_ms,
                                    .key_hash = queue_message_key_hash(in->key),
                                    .key = in->key,
                                    .headers = headers_of(p, in, dedup_id),
                                    .destinations = destinations,
                                    .body = body};
    message.flags |= in->unique_id.len > 0 ? QUEUE_MESSAGE_UNIQUE : 0;
    st->shards[at] = shard_of(st, &message, &head);
    TRY(client_require(p, st->shards[at]));
    if (UNLIKELY(st->key->use == PUBLISH_KEY_OF_MESSAGES) && head.has_dedup == 0) {
        dedup_by_key(st->key, at, &head);
    }
    if (st->is_canonical) {
        publish_digest_add(&st->digest, in, raw);
    }
    size_t size = sizeof head + queue_message_bytes(&message);
    struct buf item = {.ptr = arena_alloc(p->arena, size), .cap = size}; /* the longest form, so it never grows */
    publish_add(&item, p->known, head, &message);
    st->items[at] = buf_bytes(&item);
    return OK;
}

/* A request with an Idempotency-Key goes to the same shards each time, also if they are down: an earlier attempt may
 * have been stored there. may_vary: a retry can have the same messages in other bytes. */
static void publish_room(struct procedure *p, size_t count, const struct publish_key *key, bool may_vary)
{
    struct publish_state *st = p->state;
    st->count = count;
    st->key = key;
    st->is_canonical = may_vary && key->use == PUBLISH_KEY_OF_REQUEST && p->known >= PUBLISH_CANONICAL_SINCE;
    st->client.first =
        key->use == PUBLISH_KEY_NONE ? client_some_shard(p) : key_read_u32(key->key.b) % st->client.shards;
    st->items = arena_zalloc(p->arena, count * sizeof *st->items);
    st->shards = arena_zalloc(p->arena, count * sizeof *st->shards);
    st->ids = arena_zalloc(p->arena, count * sizeof *st->ids);
}

static enum err publish_encode(struct procedure *p)
{
    const struct publish_in *in = p->in;
    struct bytes rest = in->messages, item;
    size_t count = 0;
    while (field_objects_next(&rest, &item)) {
        count++;
    }
    publish_room(p, count, &in->idempotency, true);
    rest = in->messages;
    for (size_t at = 0; field_objects_next(&rest, &item); at++) {
        struct queue_message_in message = {0};
        TRY(field_unpack(queue_message_in_fields, item, &message));
        TRY(encode_message(p, at, &message, false));
    }
    return OK;
}

#define RAW_HAS(member) FIELD_HAS(raw_in_fields, in, struct raw_in, member)
#define RAW_COPY(member)                                                                               \
    do {                                                                                               \
        if (RAW_HAS(member)) {                                                                         \
            FIELD_SET(queue_message_in_fields, &message, struct queue_message_in, member, in->member); \
        }                                                                                              \
    } while (0)

static enum err publish_raw_encode(struct procedure *p)
{
    const struct raw_in *in = p->in;
    struct queue_message_in message = {.body = in->body, .headers = in->headers};
    RAW_COPY(key);
    RAW_COPY(delay_ms);
    RAW_COPY(deliver_at);
    RAW_COPY(ttl_ms);
    RAW_COPY(priority);
    RAW_COPY(dedup_id);
    RAW_COPY(unique_id);
    publish_room(p, 1, &in->idempotency, field_map_of(in->headers).entries > 1);
    return encode_message(p, 0, &message, true);
}

enum { PUBLISH_SEND = 2 };

enum err publish_for_facade(struct procedure *p, const struct queue_message_in *messages, size_t count,
                            const struct publish_key *key)
{
    publish_room(p, count, key, false); /* an SDK repeats its bytes */
    for (size_t at = 0; at < count; at++) {
        TRY(encode_message(p, at, &messages[at], false));
    }
    procedure_chain(p, publish_steps);
    procedure_goto(p, PUBLISH_SEND);
    return OK;
}

/* The messages for the present shard, in one piece. A single one is not copied. */
static struct bytes join_items(struct procedure *p)
{
    const struct publish_state *st = p->state;
    struct bytes last = BYTES_NONE;
    size_t size = 0, at = 0;
    for (size_t i = 0; i < st->count; i++) {
        if (st->shards[i] == st->shard) {
            last = st->items[i];
            size += last.len;
        }
    }
    if (size == last.len) {
        return last;
    }
    uint8_t *all = arena_alloc(p->arena, size);
    for (size_t i = 0; i < st->count; i++) {
        if (st->shards[i] == st->shard) {
            memcpy(all + at, st->items[i].ptr, st->items[i].len);
            at += st->items[i].len;
        }
    }
    return bytes_of(all, size);
}

static struct bytes with_key(struct procedure *p, struct bytes messages)
{
    const struct publish_state *st = p->state;
    const struct publish_canonical head = {{st->key->key, st->key->body}, st->digest};
    size_t head_len = st->is_canonical ? sizeof head : sizeof head.once;
    uint8_t *item = arena_alloc(p->arena, head_len + messages.len);
    memcpy(item, &head, head_len);
    memcpy(item + head_len, messages.ptr, messages.len);
    return bytes_of(item, head_len + messages.len);
}

/* To one shard what goes there. */
static enum err publish_send(struct procedure *p)
{
    struct publish_state *st = p->state;
    struct bytes all = BYTES_NONE;
    while (st->shard < st->client.shards && all.len == 0) {
        all = join_items(p);
        st->shard += all.len == 0;
    }
    if (all.len == 0) {
        procedure_goto(p, PUBLISH_SEND + 2);
        return OK;
    }
    p->payer = st->client.has_accepted ? &p->caller.account : topic_storage_payer(&st->client.topic);
    bool once = st->key->use == PUBLISH_KEY_OF_REQUEST;
    uint8_t keyed_op = st->is_canonical ? QUEUE_DO_PUBLISH_CANONICAL : QUEUE_DO_PUBLISH_ONCE;
    procedure_coalesce(p, KIND_QUEUE, once ? keyed_op : QUEUE_DO_PUBLISH, client_address(p, st->shard),
                       once ? with_key(p, all) : all);
    return OK;
}

/* The entry node's refusal comes with a detail; that of a coalesced command never does. */
static bool lacks_storage(const struct procedure *p)
{
    return (p->err == ERR_LIMIT_REACHED || p->err == ERR_DISK_FULL) && p->reply->detail != NULL;
}

/* A request that could never fit is too large, so that clients do not retry it. */
static enum err refuse_bytes(struct procedure *p)
{
    const struct publish_state *st = p->state;
    const struct topic *topic = &st->client.topic;
    size_t bytes = 0;
    for (size_t i = 0; i < st->count; i++) {
        bytes += st->shards[i] == st->shard ? publish_long_bytes(st->items[i]) - sizeof(struct publish_head) : 0;
    }
    if (bytes > (size_t)topic->max_bytes) {
        return reply_limit(p->reply, p->arena, ERR_TOO_LARGE,
                           "The messages take %zu bytes, but the topic's max_bytes is %lld: send less, or raise it",
                           bytes, (long long)topic->max_bytes);
    }
    return reply_limit(p->reply, p->arena, ERR_TOPIC_FULL,
                       "The topic can hold at most %lld bytes and %lld messages per partition: consume some, or raise "
                       "max_bytes or max_messages",
                       (long long)topic->max_bytes, (long long)topic->max_messages);
}

/* Names the limit behind a failed publish, which a coalesced command cannot do itself. */
static enum err publish_refuse(struct procedure *p)
{
    const struct publish_state *st = p->state;
    if (p->err == ERR_TOPIC_FULL && st->client.topic.max_bytes > 0) {
        return refuse_bytes(p);
    }
    if (p->err == ERR_TOPIC_FULL) {
        return reply_limit(
            p->reply, p->arena, p->err,
            "The topic can hold at most %lld messages per partition: consume some, or raise max_messages",
            (long long)st->client.topic.max_messages);
    }
    if (p->err == ERR_LIMIT_REACHED && !lacks_storage(p)) {
        return reply_limit(p->reply, p->arena, p->err, "A topic's messages can have at most %d different priorities",
                           LIMIT_PRIORITIES);
    }
    return p->err;
}

/* The ids of what went to that shard, in order. */
static enum err publish_sent(struct procedure *p)
{
    struct publish_state *st = p->state;
    struct bytes runs = buf_bytes(&p->answer.body);
    struct id_run run = {0};
    if (lacks_storage(p) && st->client.tries++ == 0) { /* the node may not know yet what was erased */
        p->reply->code = p->reply->detail = NULL;
        procedure_refresh_usage(p, 1U << USAGE_TOPICS);
        procedure_goto(p, PUBLISH_SEND);
        return OK;
    }
    TRY(p->err == OK ? OK : publish_refuse(p));
    if (st->key->use == PUBLISH_KEY_OF_REQUEST) {
        TRY(runs.len > 0 ? OK : ERR_INTERNAL);
        st->has_stored = st->has_stored || runs.ptr[0] == 0;
        runs = bytes_of(runs.ptr + 1, runs.len - 1);
    }
    for (size_t i = 0; i < st->count; i++) {
        if (st->shards[i] != st->shard) {
            continue;
        }
        if (run.count == 0) {
            if (runs.len < sizeof run) {
                return ERR_INTERNAL;
            }
            memcpy(&run, runs.ptr, sizeof run);
            runs = bytes_of(runs.ptr + sizeof run, runs.len - sizeof run);
        }
        st->ids[i] = run.first++;
        run.count--;
    }
    st->shard++;
    if (st->shard < st->client.shards) {
        procedure_goto(p, PUBLISH_SEND);
    }
    return OK;
}

static enum err publish_answer(struct procedure *p)
{
    struct publish_state *st = p->state;
    struct buf *out = &p->reply->body;
    if (st->client.then != NULL) {
        procedure_chain(p, st->client.then);
        return OK;
    }
    p->reply->type = "application/json";
    p->reply->status = 201;
    if (st->key->use == PUBLISH_KEY_OF_REQUEST && !st->has_stored) {
        buf_add_lit(&p->reply->headers, "Idempotency-Replayed: true\r\n");
    }
    buf_add_lit(out, "{\"ids\":[");
    for (size_t i = 0; i < st->count; i++) {
        json_message_id(out, NULL, client_partition(p, st->shards[i]), st->ids[i]);
    }
    buf_add_lit(out, "]}");
    return procedure_done(p);
}

const struct step publish_steps[] = {{"find", client_find_to_publish, false}, {"encode", publish_encode, false},
                                     {"send", publish_send, false},           {"sent", publish_sent, true},
                                     {"answer", publish_answer, false},       {0}};
const struct step publish_raw_steps[] = {{"find", client_find_to_publish, false}, {"encode", publish_raw_encode, false},
                                         {"send", publish_send, false},           {"sent", publish_sent, true},
                                         {"answer", publish_answer, false},       {0}};
