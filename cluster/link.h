/* A link between two nodes: one TCP connection on which the dialing side speaks and the accepting side listens. Bytes
 * go in and bytes come out: this file does no I/O, reads no clock and starts no thread.
 *
 * Handshake: the dialing side sends a greeting first, then the accepting side. A greeting holds the sender's protocol
 * versions, its worker, an ephemeral X25519 key, and a MAC over everything that was said so far, keyed with the
 * cluster's secret. Both sides derive one key for each direction from the secret, the shared point and the transcript
 * (BLAKE2b). Everything after the greetings is frames of libsodium's secretstream: length (4, little endian, of what
 * follows) | ciphertext; the length is authenticated, too. The first frame of each side is its hello; the accepting
 * side sends its own after it has welcomed the other. The accepting side sends only one other frame, a last word that
 * says why the link ends. Every LINK_REKEY_FRAMES frames the sender derives a new key from the one before.
 *
 * Memory is allocated only for bytes that have come, never for a length that the peer claims: at most one greeting
 * before the peer's MAC is checked, LINK_HELLO_BYTES before its hello, and one frame after that (but see
 * link_input_room). Without a secret the same code runs with an empty one; that is for trials on loopback only. If a
 * node has several secrets, it dials with the first one, and as the accepting side takes whichever of its own the peer
 * used.
 *
 * A later version can replace this one as follows. Its dialing side still begins with the greeting of the oldest
 * version that it speaks, and names the newest. The accepting side answers in the newest version that both speak, and
 * from there on everything may differ: ciphers, or TLS over the same connection. The MACs cover the versions that both
 * named, so nobody in between can force an old one.
 *
 * A greeting also says, under its MAC, whether the sender offers AES-256-GCM. If both do, all frames are those of
 * cluster/link_gcm.h, under keys of their own.
 *
 * Any fault ends the link, with a reason for the log. The peer is told the reason where that is safe: in clear if the
 * versions or the secrets differ, otherwise within the encryption. The caller keeps the time limits, and notices a
 * connection that ends within a frame. */
#ifndef BELFRY_CLUSTER_LINK_H
#define BELFRY_CLUSTER_LINK_H

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "node/base/id.h"
#include "node/base/secrets.h"

enum {
    LINK_VERSION = 1,            /* what we speak */
    LINK_VERSION_MIN = 1,        /* the oldest we understand */
    LINK_REKEY_FRAMES = 4096,    /* under one key */
    LINK_HELLO_BYTES = 2048,     /* the first frame of either side, sealed, at most */
    LINK_FRAME_BYTES = 32 << 20, /* any other frame's plaintext, at most */
    LINK_ADDRESS_BYTES = 256,
    LINK_RUNS = 8, /* that a hello names, at most */
    LINK_REASON_BYTES = 160
};

/* What link_reason begins with when the peer said why. */
#define LINK_REFUSED "the peer refused: "

/* A run in which a single node has taken clients' writes (node/membership/write_marks.h). */
struct link_writes {
    uint64_t run;
    uint64_t count; /* at its end; it rises through all runs */
};

/* What a node says of itself. */
struct link_hello {
    struct id node;
    struct id cluster;   /* none: it belongs to no cluster yet */
    bool has_leader;     /* of the system partition: its cluster has a quorum */
    uint32_t partitions; /* of its cluster, data only; 0: it belongs to none */
    uint64_t run;        /* drawn at its start: tells a restarted node from the one before */
    /* node/peers/runs.h: how manieth it is, 0: it has no part in any group; and those before it. */
    uint64_t run_number, runs_before[LINK_RUNS];
    unsigned runs_before_len;
    uint64_t begins_at;               /* what its log of the system partition ended with when it began */
    uint32_t workers;                 /* how many it has */
    uint32_t worker;                  /* which one of them speaks, or listens */
    char address[LINK_ADDRESS_BYTES]; /* where it is reached by its peers */
    char software[32];                /* its version, for people */
    struct id continues;              /* its cluster was restored from a backup of that one; or none */
    int64_t continues_ms;             /* since the restored one was first started */
    int64_t led_ms;                   /* for so long its cluster has had a leader, as far as it knows */
    uint32_t members;                 /* of its cluster; 0: it does not know yet */
    bool gave_way; /* it takes nothing any more: its cluster gave way, or removed it (node/membership/precedence.h) */
    uint32_t version;     /* the newest command version it knows (actors/versions.h) */
    uint32_t needs;       /* the command version of its cluster: who knows less is of no use there */
    uint32_t protocol;    /* the newest peer protocol version it speaks (node/peers/messages.h); 1 if it names none */
    uint32_t election_ms; /* its --election-timeout-ms; 0 if it names none */
    bool is_control;      /* this is the second connection of a link, for urgent messages (node/peers/peer_net.h) */
    /* What two processes of one node compare (node/membership/twin_rule.h). */
    int64_t uptime_ms;                    /* 0: it names none of these */
    uint64_t yielded_to;                  /* the run of the twin for which it has stopped serving; 0: none */
    struct link_writes writes[LINK_RUNS]; /* the newest first */
    unsigned writes_len;
};

/* For who passes on what another node said (node/peers/detour.h). False: it is not well-formed. */
void link_hello_pack(struct buf *out, const struct link_hello *hello);
bool link_hello_unpack(struct bytes packed, struct link_hello *out);

struct link_options {
    bool dials;
    bool offers_gcm;               /* if the processor has it */
    const struct secrets *secrets; /* may be NULL; read by link_new alone */
    struct link_hello hello;       /* worker < workers <= 65535 */
    /* Neither may free the link or give it input. */
    /* The peer's hello has come: OK, or why it is not welcome (ERR_FORBIDDEN: another cluster, …), with
     * words into why (LINK_REASON_BYTES) for both logs. */
    enum err (*met)(void *ctx, const struct link_hello *peer, char *why);
    /* Accepting side: the plaintext of a frame; borrowed. Anything but OK ends the link. */
    enum err (*frame)(void *ctx, struct bytes frame);
    void *ctx;
};

struct link;
struct link *link_new(const struct link_options *options);
void link_free(struct link *link);

/* How many bytes of a greeting are needed to tell its worker, and which worker of ours it asks for (the
 * one of its own number, modulo ours): so that a connection can be handed to that worker before a link is
 * made. -1: too short, or no greeting of a dialing side; of whatever version. */
enum { LINK_PEEK_BYTES = 16 };
int link_peek_worker(struct bytes greeting, unsigned workers);

/* Bytes from the peer. On anything but OK the link is over, and says the same from then on: link_reason
 * says why; link_output may still hold a last word. Errors: ERR_FORBIDDEN (also: the peer refused us),
 * ERR_TOO_LARGE, ERR_BAD_REQUEST, ERR_NOT_IMPLEMENTED (version), or what met and frame said. */
enum err link_input(struct link *link, struct bytes input) MUST_USE;
/* If the link is up and lacks at least `least` bytes of a frame: a place for up to *out_len of them (2 MiB at most),
 * else NULL. link_input does not copy bytes that were read there. No other call may come between the two. */
uint8_t *link_input_room(struct link *link, size_t least, size_t *out_len);
/* Frees the large buffers that are not in use. They are kept for the next frame until then. */
void link_trim(struct link *link);
/* What is to be sent; the caller takes it out with buf functions and sends it in order. */
struct buf *link_output(struct link *link);
/* The peer's hello is welcome; on the dialing side ours is too, and frames may be sent. False once over. */
bool link_is_up(const struct link *link);
const struct link_hello *link_peer(const struct link *link); /* valid once met was called */
const char *link_reason(const struct link *link);

/* Dialing side, once up: appends a frame to the output. The plaintext is at most LINK_FRAME_BYTES. */
void link_send(struct link *link, struct bytes plaintext);
/* The same for a plaintext in one or more pieces. */
void link_send_pieces(struct link *link, const struct bytes *pieces, size_t len);

#endif
