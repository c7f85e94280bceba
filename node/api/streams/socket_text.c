#include "node/api/streams/socket_text.h"

#include "actors/presence/presence.h"
#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/codec/field_map.h"
#include "node/codec/json_member.h"
#include "node/http/problem.h"

/* ---- what clients send ---- */

static const char *const types[] = {"auth",  "subscribe", "unsubscribe", "call",  "typing", "presence",
                                    "watch", "speak",     "answer",      "leave", NULL};
static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE", NULL};

#define ID_MOST ((int64_t)1 << 53) /* JavaScript reads no larger number exactly */
enum { TOKEN_CHARS = 4096, HEADERS = 8 };

static const struct field message_fields[] = {
    FIELD_INT(1, socket_message, id, 0, ID_MOST, 0),
    FIELD_ENUM(2, socket_message, type, types, FIELD_REQUIRED),
    FIELD_STRING(3, socket_message, token, 1, TOKEN_CHARS, FIELD_SECRET),
    FIELD_STRING(4, socket_message, source, 1, LIMIT_TARGET_BYTES / 4 * 3, FIELD_IN_BYTES),
    FIELD_STRING(5, socket_message, after, 1, LIMIT_CURSOR_CHARS, 0),
    FIELD_ENUM(6, socket_message, method, methods, 0),
    FIELD_STRING(7, socket_message, path, 1, LIMIT_TARGET_BYTES, FIELD_IN_BYTES),
    FIELD_MAP(8, socket_message, headers, HEADERS, 0),
    FIELD_ID(9, socket_message, channel, 0),
    FIELD_ENUM(10, socket_message, state, presence_names, 0),
    FIELD_BOOL(11, socket_message, audio, 0),
    FIELD_BOOL(12, socket_message, video, 0),
    FIELD_BOOL(13, socket_message, screen, 0),
    FIELD_STRING(14, socket_message, seat, 1, SOCKET_SEAT_BYTES, FIELD_IN_BYTES),
    FIELD_STRING(15, socket_message, sdp, 1, LIMIT_SOCKET_BYTES, FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_INT(16, socket_message, link, 0, ID_MOST, 0),
    FIELDS_END};
/* The decoder passes over the body, whatever it is: it is taken from the text, and the operation decodes it. */
static const struct field body_fields[] = {FIELD_STRING(1, socket_message, body, 0, 0, 0), FIELDS_END};

/* The members that a message of this type must have. */
static const char *const needed[][3] = {[MESSAGE_AUTH] = {"token"},
                                        [MESSAGE_SUBSCRIBE] = {"source"},
                                        [MESSAGE_UNSUBSCRIBE] = {"source"},
                                        [MESSAGE_CALL] = {"method", "path"},
                                        [MESSAGE_TYPING] = {"channel"},
                                        [MESSAGE_PRESENCE] = {"state"},
                                        [MESSAGE_WATCH] = {"channel"},
                                        [MESSAGE_SPEAK] = {"channel"},
                                        [MESSAGE_ANSWER] = {"channel", "link", "sdp"},
                                        [MESSAGE_LEAVE] = {"channel"}};

static bool has(const struct socket_message *message, const char *name)
{
    size_t i = 0;
    while (strcmp(message_fields[i].name, name) != 0) {
        i++;
    }
    return (message->set.has & field_bit(i)) != 0;
}

static void check_needed(const struct socket_message *message, struct arena *arena, struct field_errors *errors)
{
    for (size_t i = 0; i < ARRAY_LEN(needed[0]); i++) {
        const char *name = needed[message->type][i];
        if (name != NULL && !has(message, name)) {
            struct buf pointer = {0};
            buf_printf(&pointer, "/%s", name);
            buf_add_char(&pointer, 0);
            field_errors_add(errors, arena, (const char *)pointer.ptr, "required",
                             "This field is required for this message type");
            buf_free(&pointer);
        }
    }
}

/* The path of a call is whole, and a source is what stands behind /v1/ in a path. Who confuses them is told so. */
static void check_addresses(const struct socket_message *message, struct arena *arena, struct field_errors *errors)
{
    if (message->source.len > 0 && message->source.ptr[0] == '/') {
        field_errors_add(errors, arena, "/source", "not_a_source",
                         "A source is named without /v1/, for example: events");
    }
    if (message->path.len > 0 && message->path.ptr[0] != '/') {
        field_errors_add(errors, arena, "/path", "not_a_path", "The path must be absolute, for example: /v1/timeline");
    }
}

/* Only these mean something to an operation of /v1 and are the client's own choice. */
static const char *const headers[] = {"Idempotency-Key", "If-Match", "If-None-Match", "X-Request-Id"};

static const char *find_header(struct bytes name)
{
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        if (bytes_is_nocase(name, headers[i])) {
            return headers[i];
        }
    }
    return NULL;
}

static void check_headers(const struct socket_message *message, struct arena *arena, struct field_errors *errors)
{
    struct field_map map = field_map_of(message->headers);
    struct bytes name, value;
    while (message->headers.len > 0 && field_map_next(&map, &name, &value)) {
        if (find_header(name) == NULL) {
            field_errors_add(errors, arena, "/headers", "unknown",
                             "Only Idempotency-Key, If-Match, If-None-Match and X-Request-Id are allowed here");
            return;
        }
    }
}

enum err socket_message_read(struct bytes text, struct arena *arena, struct socket_message *out,
                             struct field_errors *errors)
{
    TRY(field_decode_json(message_fields, body_fields, text, arena, out, errors));
    TRY(field_check_required(message_fields, out, arena, errors));
    check_needed(out, arena, errors);
    check_addresses(out, arena, errors);
    check_headers(out, arena, errors);
    out->body = json_member(text, "body");
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}

bool socket_message_is_post(const struct socket_message *message)
{
    return strcmp(methods[message->method], "POST") == 0;
}

struct message_id socket_message_id(const struct socket_message *message)
{
    return (struct message_id){has(message, "id"), message->id};
}

/* ---- requests ---- */

static void begin_request(struct buf *out, const char *method, const char *before, struct bytes path)
{
    buf_add_str(out, method);
    buf_add_char(out, ' ');
    buf_add_str(out, before);
    buf_add_bytes(out, path);
}

static void add_head(struct buf *out, struct bytes token)
{
    buf_add_lit(out, " HTTP/1.1\r\nHost: socket\r\n");
    if (token.len > 0) {
        buf_add_lit(out, "Authorization: Bearer ");
        buf_add_bytes(out, token);
        buf_add_lit(out, "\r\n");
    }
}

void socket_text_subscribe(struct buf *out, const struct socket_message *message, struct bytes token)
{
    bool query = memchr(message->source.ptr, '?', message->source.len) != NULL;
    begin_request(out, "GET", "/v1/", message->source);
    if (message->after.len > 0) {
        buf_add_str(out, query ? "&cursor=" : "?cursor=");
        text_percent_encode(out, message->after);
    }
    add_head(out, token);
    buf_add_lit(out, "\r\n");
}

void socket_text_call(struct buf *out, const struct socket_message *message, struct bytes token)
{
    struct field_map map = field_map_of(message->headers);
    struct bytes name, value;
    begin_request(out, methods[message->method], "", message->path);
    add_head(out, token);
    while (message->headers.len > 0 && field_map_next(&map, &name, &value)) {
        buf_printf(out, "%s: ", find_header(name));
        buf_add_bytes(out, value);
        buf_add_lit(out, "\r\n");
    }
    if (message->body.len > 0) {
        buf_printf(out, "Content-Type: application/json\r\nContent-Length: %zu\r\n", message->body.len);
    }
    buf_add_lit(out, "\r\n");
    buf_add_bytes(out, message->body);
}

static void ask_channel(struct buf *out, const char *method, struct id id, const char *behind, struct bytes token)
{
    char channel[ID_TEXT_BYTES];
    id_format(id, channel);
    begin_request(out, method, "/v1/channels/", bytes_of(channel, sizeof channel));
    buf_add_str(out, behind);
    add_head(out, token);
    buf_add_lit(out, "\r\n");
}

void socket_text_typing(struct buf *out, const struct socket_message *message, struct bytes token)
{
    ask_channel(out, "POST", message->channel, "/typing", token);
}

void socket_text_channel(struct buf *out, const struct socket_message *message, struct bytes token)
{
    ask_channel(out, "GET", message->channel, "", token);
}

/* ---- what clients get ---- */

static void begin(struct buf *out, struct message_id id, const char *type)
{
    json_out_open(out, NULL, '{');
    if (id.given) {
        json_out_int(out, "id", id.value);
    }
    json_out_str(out, "type", type);
}

void socket_text_ok(struct buf *out, struct message_id id)
{
    begin(out, id, "ok");
    buf_add_char(out, '}');
}

void socket_text_subscribed(struct buf *out, struct message_id id, struct bytes cursor)
{
    begin(out, id, "ok");
    if (cursor.len > 0) {
        json_out_word(out, "cursor", cursor);
    }
    buf_add_char(out, '}');
}

void socket_text_error(struct buf *out, struct message_id id, enum err err, const char *detail, const char *request_id,
                       const struct field_errors *errors)
{
    bool json = err == ERR_INVALID_JSON && errors->json_detail != NULL;
    begin(out, id, "error");
    json_out_key(out, "error");
    problem_write(out, err, json ? errors->json_detail : detail, request_id, err == ERR_INVALID_FIELDS ? errors : NULL);
    buf_add_char(out, '}');
}

void socket_text_refused(struct buf *out, struct message_id id, const struct http_reply *reply)
{
    begin(out, id, "error");
    json_out_raw(out, "error", reply->body);
    buf_add_char(out, '}');
}

/* The header lines that say something about the answer of an operation. */
static void add_headers(struct buf *out, struct bytes lines)
{
    static const char *const shown[] = {"ETag", "Location", "Retry-After", "Idempotency-Replayed"};
    bool any = false;
    while (lines.len > 0) {
        struct bytes value = bytes_cut(&lines, '\n'), name = bytes_cut(&value, ':');
        for (size_t i = 0; i < ARRAY_LEN(shown); i++) {
            if (bytes_is_nocase(name, shown[i])) {
                if (!any) {
                    json_out_open(out, "headers", '{');
                }
                json_out_text(out, shown[i], bytes_trim(bytes_of(value.ptr, value.len - 1))); /* without CR */
                any = true;
            }
        }
    }
    buf_add_str(out, any ? "}" : "");
}

static bool is_json(struct bytes type)
{
    struct bytes end = type.len >= 5 ? bytes_of(type.ptr + type.len - 5, 5) : BYTES_NONE;
    return bytes_is(end, "/json") || bytes_is(end, "+json");
}

void socket_text_result(struct buf *out, struct message_id id, const struct http_reply *reply)
{
    begin(out, id, "result");
    json_out_int(out, "status", reply->status);
    add_headers(out, reply->headers);
    if (reply->body.len > 0 && is_json(reply->type)) {
        json_out_raw(out, "body", reply->body);
    } else if (reply->body.len > 0) {
        json_out_text(out, "body", reply->body);
    }
    buf_add_char(out, '}');
}

void socket_text_event(struct buf *out, struct bytes source, const struct listed_event *event)
{
    static const char begin[] = "{\"type\":\"event\",\"source\":";
    enum { KEYS = 64 /* at least the bytes of all that is not given */ };
    /* All at once, because every event for every client goes through here. */
    (void)buf_room(out, KEYS + source.len + event->type.len + event->cursor.len + event->data.len);
    buf_add(out, begin, sizeof begin - 1);
    buf_add_bytes(out, source);
    buf_add_lit(out, ",\"event\":\"");
    buf_add_bytes(out, event->type);
    if (event->cursor.len > 0) {
        buf_add_lit(out, "\",\"cursor\":\"");
        buf_add_bytes(out, event->cursor);
    }
    buf_add_lit(out, "\",\"data\":");
    buf_add_bytes(out, event->data);
    buf_add_char(out, '}');
}
