/* The bodies of the messages PEER_REACHED to PEER_CALL_TELL. Unsigned 64-bit numbers are sent as the int64_t with the
 * same bits. */
#ifndef BELFRY_PEERS_BODIES_H
#define BELFRY_PEERS_BODIES_H

#include "node/codec/field.h"

/* The longest values, in bytes. */
enum {
    BODY_JOIN_REF_MAX = 63,
    BODY_USERNAME_MAX = 271,
    BODY_FACADE_MAX = 15,
    BODY_TOPIC_MAX = 200,
    BODY_EVENT_MAX = 4096
};

/* PEER_REACHED */
struct reached_body {
    struct fieldset set;
    struct bytes nodes; /* of struct reached_item */
};
struct reached_item {
    struct fieldset set;
    int64_t replica, run;
};
extern const struct field reached_body_fields[], reached_item_fields[];

/* PEER_TYPING */
struct typing_body {
    struct fieldset set;
    struct id channel, account;
    bool typing; /* false: the user has stopped */
};
extern const struct field typing_body_fields[];

/* PEER_HEAR: subscribes a stream to a topic, or publishes an event. The members are those of struct hearing. */
struct hear_body {
    struct fieldset set;
    struct bytes facade;
    struct id stream, account, session, jti;
    int64_t lifetime_s;
    struct bytes topic, event;
};
extern const struct field hear_body_fields[];

/* PEER_TRAFFIC */
struct traffic_body {
    struct fieldset set;
    struct id node;
    struct bytes samples; /* of struct traffic_item */
    bool asks, live;
    struct bytes day, week; /* as `samples`, with longer steps */
};
struct traffic_item {
    struct fieldset set;
    int64_t number, requests, failed, p50_us, p99_us;
    bool has_records;
    int64_t accounts, chat_messages, follows;
};
extern const struct field traffic_body_fields[], traffic_item_fields[];

/* PEER_CALL_ASK and PEER_CALL_TELL; each table has the members that its message uses. They are those of
 * node/modules/voice/call_ask.h. */
struct call_body {
    struct fieldset set;
    struct id channel, account;
    int64_t replica, socket;
    struct bytes join_ref;
    bool phoenix;
    /* PEER_CALL_ASK */
    int64_t wish, link;
    bool again, audio, video, screen;
    struct bytes username, sdp;
    /* PEER_CALL_TELL */
    bool ended;
    struct bytes text;
};
extern const struct field call_ask_body_fields[], call_tell_body_fields[];

/* The set in which every field of the table has a value. */
struct fieldset body_all(const struct field *fields);
/* Appends the body with all its fields. */
void body_pack(struct buf *out, const struct field *fields, void *body);
/* As field_unpack, and checks that required fields are there, and that numbers and lengths of blobs are within their
 * bounds. Errors: ERR_CORRUPT. */
enum err body_unpack(const struct field *fields, struct bytes packed, void *out) MUST_USE;

#endif
