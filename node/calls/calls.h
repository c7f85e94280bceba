/* Calls between people in voice channels: who is in which, and the way for their sound and pictures.
 *
 * Each channel has a home, one worker of one node, which alone knows who is there: so nothing is locked. The sockets of
 * clients (call_client.h) send it what their clients want, and get texts for them.
 *
 * Two people hear and see each other by two ports of the home (relay.h). A client of /v1/ws has such a pair with each
 * other person in the call, which has room for CALL_PEOPLE. A client of Beep can have one pair alone: further people in
 * the channel it sees by their names. */
#ifndef BELFRY_CALLS_CALLS_H
#define BELFRY_CALLS_CALLS_H

#include "node/core/node.h"

enum {
    CALL_TEXT = 64,
    CALL_NAME = 272,      /* a username */
    CALL_PEOPLE = 6,      /* each sends his sound and pictures to each of the others */
    CALL_RENEW_MS = 5000, /* so often a socket of another node says that its client is still there, */
    CALL_LAPSE_MS = 20000 /* and after so long without a word he is not */
};

/* A client's place in a channel, as its socket names it. */
struct call_place {
    struct id channel, account;
    uint64_t replica;         /* of the socket's node */
    uint64_t socket;          /* number of the socket; its lowest byte is its worker */
    char join_ref[CALL_TEXT]; /* of the client's choice */
    bool phoenix;             /* it speaks as Beep's client does; else as on /v1/ws */
};

struct call_devices {
    bool audio, video, screen; /* which are on */
};

/* CALL_WATCH and CALL_SPEAK say how the client wants to be there from now on, whether it is there or not. */
enum call_wish { CALL_WATCH, CALL_SPEAK, CALL_LEAVE, CALL_ANSWER };
/* It goes between nodes as it is. */
struct call_ask {
    struct call_place place;
    enum call_wish wish;
    bool again;                     /* it was said before: it changes nothing for somebody who is there */
    struct call_devices devices;    /* CALL_SPEAK */
    char username[CALL_NAME];       /* CALL_SPEAK */
    char address[NET_ADDRESS_TEXT]; /* CALL_SPEAK: where the client reaches the home's node */
    int64_t link;                   /* CALL_ANSWER: as the offer has said; not for Beep's client */
};
/* Any worker of the home's node. sdp: of CALL_ANSWER. */
void calls_ask(struct node_worker *worker, const struct call_ask *ask, struct bytes sdp);

/* Sends a text to the client of a place, if it is there. False: its node cannot be reached. */
typedef bool calls_tell_fn(struct node_worker *worker, const struct call_place *place, struct bytes text);
struct calls *calls_new(struct node_worker *worker, calls_tell_fn *tell);
/* The worker stops: closes all ports, and takes nobody any more. */
void calls_stop(struct calls *calls);
void calls_free(struct calls *calls);

#endif
