/* The messages of /v1/ws as text: what clients send, what they get, and the requests inside them. No I/O. */
#ifndef BELFRY_SOCKET_TEXT_H
#define BELFRY_SOCKET_TEXT_H

#include "node/base/event_list.h"
#include "node/codec/field.h"
#include "node/http/server.h"

enum message_type {
    MESSAGE_AUTH,
    MESSAGE_SUBSCRIBE,
    MESSAGE_UNSUBSCRIBE,
    MESSAGE_CALL,
    MESSAGE_TYPING,
    MESSAGE_PRESENCE,
    MESSAGE_WATCH, /* this one and the following: for calls between people */
    MESSAGE_SPEAK,
    MESSAGE_ANSWER,
    MESSAGE_LEAVE,
    MESSAGE_TYPES
};

enum { SOCKET_SEAT_BYTES = 63 };

/* What a client has sent. Which members there must be depends on the type. */
struct socket_message {
    struct fieldset set;
    int64_t id; /* of the client's choice; the answer has the same */
    int type;
    struct bytes token;
    struct bytes source, after;
    int method;
    struct bytes path, headers;
    struct id channel;
    int state; /* enum presence_state */
    bool audio, video, screen;
    struct bytes seat, sdp;
    int64_t link;
    struct bytes body; /* JSON, as it stands in the message */
};

/* Errors: ERR_INVALID_JSON, ERR_INVALID_FIELDS. The id is there whenever it could be read. */
enum err socket_message_read(struct bytes text, struct arena *arena, struct socket_message *out,
                             struct field_errors *errors) MUST_USE;

struct message_id {
    bool given;
    int64_t value;
};
struct message_id socket_message_id(const struct socket_message *message);
/* Whether a call's method is POST. */
bool socket_message_is_post(const struct socket_message *message);

/* ---- the request inside a message, as HTTP/1.1. token: empty if the client has none ---- */

void socket_text_subscribe(struct buf *out, const struct socket_message *message, struct bytes token);
void socket_text_call(struct buf *out, const struct socket_message *message, struct bytes token);
void socket_text_typing(struct buf *out, const struct socket_message *message, struct bytes token);
/* Asks for the channel of a call. */
void socket_text_channel(struct buf *out, const struct socket_message *message, struct bytes token);

/* ---- what clients get ---- */

void socket_text_ok(struct buf *out, struct message_id id);
/* The `ok` of a subscription, with the cursor at which it begins, unless that is empty. */
void socket_text_subscribed(struct buf *out, struct message_id id, struct bytes cursor);
void socket_text_error(struct buf *out, struct message_id id, enum err err, const char *detail, const char *request_id,
                       const struct field_errors *errors);
/* The refusal of a source, or of a sign that the client types. */
void socket_text_refused(struct buf *out, struct message_id id, const struct http_reply *reply);
/* The answer to a call. */
void socket_text_result(struct buf *out, struct message_id id, const struct http_reply *reply);
/* `source` is the source's name as a JSON string, because each event of it says it again. */
void socket_text_event(struct buf *out, struct bytes source, const struct listed_event *event);

#endif
