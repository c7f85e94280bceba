/* Event streams: a client hears what commits bring.
 *
 * A stream belongs to the worker of its connection. It listens to sources. A source is an operation of type OP_STREAM,
 * with a cursor and a watched id (node/exec/reads/watch.h). When a commit touches the id, the worker reads the events
 * behind the cursor from the newest snapshot, but only if the client has taken the earlier ones. So no events are
 * queued for a client, and none are dropped.
 *
 * Sources that are asked at intervals (struct op.every_ms) may tell of what no commit brings. They run after all
 * others, and get at most a twentieth of a worker's time, however many they are.
 *
 * The operations give events without any frame around them (node/base/event_list.h). The protocol of the connection
 * frames them (stream.write). */
#ifndef BELFRY_STREAMS_H
#define BELFRY_STREAMS_H

#include "node/core/node.h"
#include "node/crypto/token.h"
#include "node/exec/call.h"
#include "node/exec/reads/watch.h"

struct streams; /* each worker has one */

struct stream_source;

struct stream {
    /* Set by the owner before stream_open. */
    struct node_worker *worker;
    struct conn *conn;
    struct http_conn *shared; /* its own part of a connection that it shares (HTTP/2); NULL: it has all of it */
    struct claims claims;
    bool local; /* goes on without contact to the other nodes */
    /* Appends a list of events to the connection's output. `tag` is that of their source. */
    void (*write)(struct stream *stream, void *tag, struct bytes events);
    /* Nothing was written for LIMIT_STREAM_BEAT_MS: appends something that shows the client that the node is there.
     * NULL: the protocol does this by itself. */
    void (*beat)(struct stream *stream);
    /* A source cannot be read any more, for this reason. The owner must remove it. NULL: the whole stream ends. */
    void (*failed)(struct stream *stream, void *tag, const char *reason);
    /* The node has ended the stream, for stream.reason. The owner tells the client, ends the connection and calls
     * stream_close, now or later. Not called if the connection is gone. */
    void (*ended)(struct stream *stream);
    void *owner;
    const char *reason; /* NULL: the stream goes on, or the client ended it */
    /* For streams.c only. */
    struct list link, ready;
    struct list sources, news; /* lists of struct stream_source; `news` has those that may have more events */
    bool open;
    unsigned casual; /* how many sources are asked at intervals */
    uint64_t generation, taken;
    uint64_t held; /* as in struct feed_reader */
    int64_t taken_ms, written_ms, looked_ms;
};

/* Errors: ERR_TOO_MANY_STREAMS, ERR_SHUTTING_DOWN. */
enum err stream_open(struct stream *stream) MUST_USE;
/* Adds a source, which begins behind the cursor; a source with steps has no cursor. The input is copied. The owner
 * recognises the source by its tag. */
struct stream_source *stream_add(struct stream *stream, const struct kind *kind, const struct op *op, const void *in,
                                 uint64_t cursor, void *tag);
/* The source takes over the operation's own place, as the first read left it (call.reply.cursor). If there is one, the
 * input is not kept any longer. */
void stream_keep_place(struct stream_source *source, struct buf *place);
/* Removes a source. Do not call this within stream.write. */
void stream_remove(struct stream_source *source);
/* The client has a newer token. Errors: ERR_FORBIDDEN, it belongs to another account. */
enum err stream_renew(struct stream *stream, const struct claims *claims) MUST_USE;
/* Appends the event `stream.end` to a list of events: the stream, or a source, has ended for this reason. */
void stream_end_event(struct buf *list, const char *reason);
/* The owner is done with the stream. Does nothing if the stream is not open. */
void stream_close(struct stream *stream);
/* The client has taken everything that was written. */
void stream_taken(struct stream *stream);
/* False if the token is revoked, or if the node would not know of that. */
bool stream_may_send(struct stream *stream);
/* The output that the client has not taken yet. */
size_t stream_pending(const struct stream *stream);
enum { STREAM_LAST_MS = 1000 }; /* time for the client to take the last events */

/* ---- for a worker ---- */
struct streams *streams_new(struct node_worker *worker);
void streams_free(struct streams *streams);
/* Continues the streams that may have new events, for a bounded time. It runs at the end of a turn, after the
 * commands, which must not wait for streams. */
void streams_turn_end(struct node_worker *worker);
/* The node stops: ends all streams, and opens no new ones. */
void streams_drain(struct node_worker *worker);
void streams_stop(struct node_worker *worker);

/* ---- for the node ---- */
/* The number of open streams. */
uint64_t streams_count(const struct node *node);

#endif
