/* Turns a schedule's message into that of one occurrence. */
#include "actors/queue/limits.h"
#include "actors/schedules/inner.h"
#include "node/base/when.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/json_canonical.h"

static enum err add_headers(const struct topic_schedule *schedule, int64_t at, struct arena *arena, struct reply *reply,
                            struct queue_message_in *out)
{
    static const struct field headers = {.max = LIMIT_QUEUE_MESSAGE_HEADERS, .flags = FIELD_TEXT};
    struct field_map_draft draft = {0};
    struct field_map given = field_map_of(schedule->message.headers);
    struct bytes name, value;
    char time[WHEN_TEXT_BYTES];
    when_format(at, time);
    enum map_fault fault = field_map_add(&draft, &headers, BYTES_LIT("schedule"), schedule->name);
    if (fault == MAP_GOOD) {
        fault = field_map_add(&draft, &headers, BYTES_LIT("scheduled_at"), bytes_of(time, sizeof time));
    }
    while (fault == MAP_GOOD && field_map_next(&given, &name, &value)) {
        fault = field_map_add(&draft, &headers, name, value);
    }
    out->headers = field_map_end(&draft, arena);
    if (fault != MAP_GOOD) {
        return reply_invalid(reply, "/message/headers", field_map_fault_code(fault),
                             "Each message gets the headers schedule and scheduled_at: leave them out, and leave room");
    }
    return OK;
}

enum err schedule_build_message(struct procedure *p, const struct topic_schedule *schedule, int64_t at,
                                struct queue_message_in *out)
{
    const struct schedule_message *given = &schedule->message;
    *out = (struct queue_message_in){.body = given->body,
                                     .encoding = given->encoding,
                                     .key = given->key,
                                     .tenant = given->tenant,
                                     .ttl_ms = given->ttl_ms,
                                     .max_attempts = given->max_attempts,
                                     .unique_id = schedule->overlap == OVERLAP_SKIP ? schedule->name : BYTES_NONE};
    if (FIELD_HAS(schedule_message_fields, given, struct schedule_message, priority)) {
        NEW_MESSAGE_SET(out, priority, given->priority);
    }
    return add_headers(schedule, at, p->arena, p->reply, out);
}

enum err schedule_encode_message(struct procedure *p, const struct topic *topic, enum message_source source,
                                 const struct topic_schedule *schedule, int64_t at, struct bytes *out_item)
{
    struct queue_message_in message;
    struct encoded_message encoded;
    TRY(schedule_build_message(p, schedule, at, &message));
    TRY(message_encode(p, &(struct message_encoder){.source = source, .topic = topic}, &message, &encoded));
    *out_item = encoded.item;
    return OK;
}

bool schedule_has_same_body(const struct schedule_message *a, const struct schedule_message *b)
{
    struct bytes json_a = a->body, json_b = b->body;
    if (!field_any_take_json(&json_a) || !field_any_take_json(&json_b)) {
        return a->encoding == b->encoding && bytes_eq(a->body, b->body);
    }
    struct buf canonical_a = {0}, canonical_b = {0};
    json_canonical_add(&canonical_a, json_a);
    json_canonical_add(&canonical_b, json_b);
    bool is_same = bytes_eq(buf_bytes(&canonical_a), buf_bytes(&canonical_b));
    buf_free(&canonical_a);
    buf_free(&canonical_b);
    return is_same;
}
