/* The state of an HTTP/2 connection and its streams, for http2.c, http2_request.c and http2_response.c only.
 *
 * Input is decoded at once, but handlers get their requests only after nghttp2 has returned. Output is only queued:
 * a timer that is due at once sends that of all streams together. So a handler that writes to one stream never sees the
 * connection close, and with it its other requests. */
#ifndef BELFRY_HTTP_HTTP2_INNER_H
#define BELFRY_HTTP_HTTP2_INNER_H

#include <nghttp2/nghttp2.h>

#include "node/http/http2_head.h"
#include "node/http/server_inner.h"

/* The bounds of one connection, beside those of node/base/limits.h for each request. */
enum {
    HTTP2_STREAMS_MAX = 128,
    HTTP2_FIELDS_BYTES_MAX = 64 << 10, /* a header block that decodes to more closes the connection */
    HTTP2_RESETS_MAX = 500,            /* streams that end without a response; more cause a GOAWAY */
    HTTP2_RESETS_PER_S = 25            /* the rate at which that allowance refills */
};

enum http2_state {
    HTTP2_OPEN,
    HTTP2_NOTIFIED, /* the client is asked to open no more streams; those on their way still count */
    HTTP2_DRAINING, /* the last GOAWAY is queued; only the open streams go on */
    HTTP2_ENDED     /* all streams are gone; the last output is on its way */
};

struct http2_session {
    struct conn *conn;
    const struct http_handler *handler;
    const void *serves;
    nghttp2_session *nghttp2;
    enum http2_state state;
    struct list streams;
    /* A stream is in at most one of these queues. */
    struct list ready;   /* the request is for the handler */
    struct list parked;  /* the same, but only after protocol.resume */
    struct list drained; /* the handler is to hear that the client has taken all */
    /* Of the header block that is arriving; there is only one at a time. */
    struct http2_head head;
    size_t fields_bytes;
    unsigned continuations;
    struct http_parser *parser;
    int64_t resets_repaid_ms; /* when the allowance of resets is whole again */
    int64_t last_stream_end_ms;
    int64_t last_progress_ms; /* of all responses together */
    size_t taken_since_progress;
    struct timer send;
    struct timer goaway; /* the end of the idle time, or of the notice */
};

enum http2_phase {
    HTTP2_HEAD,
    HTTP2_BODY,
    HTTP2_READY,    /* the request is whole, or refused */
    HTTP2_HANDLED,  /* the handler has it */
    HTTP2_ANSWERED, /* the handler is done */
    HTTP2_SENT      /* the response is sent, and the client still sends its request */
};

struct http2_stream {
    struct http_conn http;
    struct http2_session *session;
    struct list link, queue;
    int32_t id;
    enum http2_phase phase;
    struct timer deadline; /* of the present phase */
    /* The request. */
    enum err refusal;
    struct buf head, body;
    size_t body_room; /* the most that the body may have */
    size_t body_at_progress;
    struct ticket ticket; /* of a large body */
    int64_t started_ns;
    /* The response. */
    struct memory_claim output;
    struct buf out;
    size_t out_at; /* the bytes before it are sent */
    uint64_t taken, taken_at_progress;
    uint64_t length;  /* that a streamed response has promised; 0: none */
    int64_t stall_ms; /* for so long the client may take nothing */
};

static inline struct worker *http2_worker(const struct http2_session *session)
{
    return conn_worker(session->conn);
}

/* Sends the queued frames as soon as the loop runs its timers. */
static inline void http2_send_soon(struct http2_session *session)
{
    struct worker *worker = http2_worker(session);
    if (session->send.slot == 0 && session->state != HTTP2_ENDED) {
        timers_set(&worker->timers, &session->send, worker->now_ms);
    }
}

static inline void http2_set_deadline(struct http2_stream *stream, int64_t in_ms)
{
    worker_timer(http2_worker(stream->session), &stream->deadline, in_ms);
}

static inline void http2_clear_deadline(struct http2_stream *stream)
{
    timers_clear(&http2_worker(stream->session)->timers, &stream->deadline);
}

static inline void http2_enqueue(struct list *queue, struct http2_stream *stream)
{
    list_remove(&stream->queue);
    list_add_tail(queue, &stream->queue);
}

static inline size_t http2_unsent(const struct http2_stream *stream)
{
    return stream->out.len - stream->out_at;
}

#endif
