/* What the home of a channel knows (calls.c), and how it says that to clients (room_text.c). For this folder alone. */
#ifndef BELFRY_CALLS_ROOM_H
#define BELFRY_CALLS_ROOM_H

#include "node/base/list.h"
#include "node/modules/voice/call_ask.h"
#include "node/modules/voice/relay.h"
#include "node/modules/voice/sdp.h"

struct room {
    struct id channel;
    struct list people;
    unsigned seats; /* people who have one */
};

struct person {
    struct list link;
    struct list guest; /* in a list if his socket is at another node */
    struct calls *calls;
    struct room *room;
    struct call_place place;
    int64_t heard_ms; /* of his socket */
    bool missed;      /* a text has not reached his node: he must come anew */
    uint64_t ref;     /* another one with each change */
    bool speaks;
    bool seated; /* he may have ports. Only a client of Beep speaks without that */
    struct call_devices devices;
    char username[CALL_NAME], address[NET_ADDRESS_TEXT];
    struct list ends; /* of struct end */
    unsigned ends_len;
};

/* One person's side of a pair. */
struct end {
    struct list link;
    struct person *person;
    struct relay relay;
    int64_t number; /* clients call it the link */
    bool told;      /* he was offered the other one's streams */
    bool begins;    /* the exchange of keys. A browser keeps that role, also when another one comes to it */
    unsigned offers;
    struct sdp_answer answer;
};

/* NULL: there is none. */
static inline struct end *end_other(const struct end *end)
{
    return end->relay.other == NULL ? NULL : container_of(end->relay.other, struct end, relay);
}

/* ---- for clients of Beep ---- */

/* How somebody is now, for room_text_change. */
void room_text_presence(struct buf *out, const struct person *person);
/* Somebody comes, goes, or is another than before. before: how he was, or empty; now: the same. */
void room_text_change(struct buf *out, const struct person *to, struct bytes before, struct bytes now);

/* ---- for clients of /v1/ws ---- */

/* He is not in the call, or no longer. url: where else he can go, or empty. */
void room_text_ended(struct buf *out, struct id channel, const char *reason, struct bytes url);
/* Somebody has found the call full, and was led there. */
void room_text_crowded(struct buf *out, struct id channel, struct bytes url);

/* ---- for both ---- */

/* Who is there; the same for all clients of /v1/ws. */
void room_text_people(struct buf *out, const struct person *to);
struct node;
void room_text_offer(struct buf *out, const struct node *node, const struct end *end, struct bytes sdp);

#endif
