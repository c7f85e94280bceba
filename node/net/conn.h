/* A connection: bytes in and out, deadlines and back-pressure. Its protocol, a table of functions, says what the bytes
 * mean: HTTP/1 (node/http/server.h) or beanstalkd's protocol (node/modules/beanstalkd/beanstalkd_server.h). All
 * functions run on the connection's worker.
 *
 * The protocol gets input in the order in which it came. It may hold a message that takes time; then the next message
 * waits until the end of that one. Output gathers in one buffer, which is sent when the input at hand is handled. If a
 * client does not take its output, its further messages wait; if it goes on sending, its connection is not read any
 * more; and after LIMIT_SEND_MS without progress the connection is closed. */
#ifndef BELFRY_NET_CONN_H
#define BELFRY_NET_CONN_H

#include "node/admission/admission.h"
#include "node/admission/flood.h"
#include "node/base/net_address.h"

struct conn; /* opaque */
struct worker;

/* The protocol of a listening socket, or the next protocol of a connection (conn_change). */
struct service {
    const struct protocol *protocol;
    void *ctx;          /* belongs to the protocol; lives longer than the connections */
    const void *serves; /* also the protocol's, for this listening socket */
    bool tls;           /* connections of this listening socket begin with TLS (server_use_tls) */
    const char *alpn;   /* offered instead of the protocol's, if that may change to another one; NULL: it is not */
};

struct protocol {
    /* A connection begins to speak this protocol. Returns the protocol's state for the connection; the other functions
     * get it as `self`. */
    void *(*open)(struct conn *conn, const struct service *service);
    /* Gets the input that is not handled yet, at least one byte. If the message is whole, `input` calls conn_hold,
     * conn_skip, conn_end or conn_close, and returns 0. If it is not whole, `input` returns how many ms the rest may
     * take, and is called again with the same bytes and more behind them. The time runs from the first such answer; if
     * `input` returns another number, or LIMIT_PROGRESS_BYTES have come, it begins anew. */
    int64_t (*input)(void *self, struct bytes data);
    /* The rest of the message did not come in time. `late` holds what has come and answers it, or ends the connection.
     * NULL: the connection is closed. */
    void (*late)(void *self, struct bytes data);
    /* The client has closed its side while a message is held or output waits for the client. True: nobody needs the
     * answer, and the connection is closed. If nothing is under way, it is closed without this question. */
    bool (*left)(void *self);
    /* The client had not taken all output at once, and has taken it now. NULL: the protocol need not know. */
    void (*taken)(void *self);
    /* The node stops, and no message is held. `stop` ends the connection, or lets the message that `data` begins come
     * to its end; then `stop` is called again. */
    void (*stop)(void *self, struct bytes data);
    /* The connection is gone and must not be used any more. The protocol frees `self`. */
    void (*closed)(void *self);
    /* The bytes of memory in self's own buffers. NULL: it has none. */
    size_t (*held)(const void *self);
    /* For a protocol whose state outlasts its messages (node/net/handover.h): `self` goes on with another connection
     * and service, on another worker. Its unanswered messages wait for `resume`. NULL: `open` makes a new state. */
    void (*move)(void *self, struct conn *conn, const struct service *service);
    void (*resume)(void *self);
    int64_t first_ms; /* until the first byte of a new connection; 0: no limit */
    int64_t idle_ms; /* from the end of a message to the next one's first byte; 0: no limit while the client is alive */
    bool duplex;     /* the protocol also gets input while output waits for the client */
    const char *alpn;       /* its name in TLS (RFC 7301), with its length before it; NULL: none */
    struct bytes needs_tls; /* what a client hears that should speak TLS and does not */
};

/* ---- input ---- */

/* The first len bytes of the input are a message that is now being handled. They stay in place, and the protocol gets
 * no input, until conn_release. */
void conn_hold(struct conn *conn, size_t len);
/* The held message is finished. Its output is sent. */
void conn_release(struct conn *conn);
/* The time on the boot clock at which the held message was first handled. */
int64_t conn_held_ns(const struct conn *conn);
/* The first len bytes of the input are finished. Only `input` may call this. */
void conn_skip(struct conn *conn, size_t len);
/* From now on, and while the message is held, only we send. Up to LIMIT_STREAM_IGNORED bytes from the client are thrown
 * away. A client that sends more, or closes its side, is disconnected. */
void conn_one_way(struct conn *conn);

/* ---- output ---- */

/* Append output here. conn_flush, conn_release and conn_end send it, and so does the connection after every call of
 * `input`. */
struct buf *conn_out(struct conn *conn);
/* Returns false if the connection is closed. */
bool conn_flush(struct conn *conn);
/* Output that is still in our memory because the kernel has not taken it. */
size_t conn_pending(const struct conn *conn);
/* Bytes that the client has taken since the connection began. */
uint64_t conn_taken(const struct conn *conn);

/* Closes the connection if the client's machine does not acknowledge output for twice LIMIT_SEND_MS. */
void conn_bound_silence(struct conn *conn);

/* ---- memory ---- */

struct admission *conn_admission(const struct conn *conn);
/* For `input`, once for an incomplete message that will be large: reserves its memory until its end. */
void conn_claim_body(struct conn *conn, uint64_t owner, size_t bytes);
bool conn_has_claimed_body(const struct conn *conn);
/* For `input`: whether the rest of an incomplete message may come. While it waits nothing is read, and `input` is
 * called again afterwards. If it is refused, the protocol must discard the message and tell the client. */
enum admission_result conn_body_admission(const struct conn *conn);
/* The present message is refused for overload. Returns whether the connection should end (node/admission/flood.h). */
bool conn_count_refusal(struct conn *conn, enum refused_work work);
/* So much output will follow. It counts against the owner until the client has taken it. */
void conn_claim_output(struct conn *conn, uint64_t owner, size_t bytes);
/* The claim lasts until the connection ends: for output that is refilled as the client takes it. */
void conn_keep_output_claim(struct conn *conn);

/* ---- the end ---- */

enum conn_end {
    CONN_CLOSE,
    CONN_DRAIN, /* as CONN_LINGER, but long enough for a client that reads only when it has sent its whole body */
    CONN_LINGER /* closes our side, then reads on for a while: a reset could destroy the last bytes (RFC 9112, 9.6) */
};
/* Ends the connection: no further message is handled, and the held one is gone. The output is sent if the client takes
 * it within_ms. */
void conn_end(struct conn *conn, enum conn_end how, int64_t within_ms);
/* Closes the connection at once. Does nothing if it is closed already. */
void conn_close(struct conn *conn);
/* The node stops, so the protocol should make this answer the last one. */
bool conn_is_stopping(const struct conn *conn);

/* The connection goes on with another protocol, which gets the input behind the held message. The caller has freed its
 * own state; `closed` is not called for it. */
void conn_change(struct conn *conn, const struct service *to);

/* ---- who and where ---- */

struct worker *conn_worker(const struct conn *conn);
/* The client uses the Unix socket, so it is the node's operator. */
bool conn_is_local(const struct conn *conn);
/* The client speaks TLS with this node. */
bool conn_is_secure(const struct conn *conn);
/* The host name whose certificate the client was shown, as --listen writes it. "": the one for all other names, or the
 * client does not speak TLS. */
const char *conn_certified_host(const struct conn *conn);
/* The client's address without the port, or none for the Unix socket. If a trusted proxy has named its client with the
 * PROXY protocol, it is that client's address. */
const struct net_address *conn_address(const struct conn *conn);
/* The address of this machine that the client has reached; none for the Unix socket. */
struct net_address conn_reached(const struct conn *conn);
/* The client's address as text, or "local". */
struct bytes conn_remote(const struct conn *conn);
/* All trusted proxies if the client's address belongs to one of them, so that its requests may name their clients.
 * Otherwise NULL. */
const struct networks *conn_proxies(const struct conn *conn);

/* In protocol.closed: takes the buffer with the held message, so that it outlives the connection. The caller frees it.
 */
struct buf conn_take_input(struct conn *conn);

#endif
