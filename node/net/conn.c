#include "node/net/conn.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "node/base/limits.h"
#include "node/net/conn_inner.h"
#include "node/net/proxy_header.h"

enum { KEEP_IN_BYTES = 2048, KEEP_OUT_BYTES = 16384, LINGER_MS = 2000 };
enum { KEEPALIVE_S = 60 /* then TCP asks a client that may be silent without limit whether it is alive */ };
enum { SILENT_MS = 2 * LIMIT_SEND_MS };
/* After this many bytes in a turn, connections with more than a small message unhandled are deferred to later turns.
 * So large bodies that come at once wait for each other, and nobody else waits for them. */
enum { TURN_READ_BYTES = 1 << 18, SMALL_READ_BYTES = MEMORY_SMALL_BYTES };
/* A handshake with an RSA key costs a millisecond. Thousands of clients that come back at once must not stop a worker.
 */
enum { TURN_HANDSHAKES = 4 };

static bool holds_up_input(const struct conn *conn)
{
    return conn->state == CONN_HELD || conn->writing || !list_empty(&conn->waiting);
}

/* Whether something is under way that ends without further input. */
static bool has_work(const struct conn *conn)
{
    return holds_up_input(conn) || !list_empty(&conn->round);
}

static struct bytes input_of(const struct conn *conn)
{
    struct bytes all = buf_bytes(&conn->in); /* without a buffer at is 0, and C forbids to add that to NULL */
    return conn->at == 0 ? all : bytes_of(all.ptr + conn->at, all.len - conn->at);
}

/* ---- buffers: a connection that becomes busy takes those of one that became idle ---- */

static void take_buf(struct buf *buf, struct spare_bufs *spare)
{
    if (buf->ptr == NULL && spare->len > 0) {
        *buf = spare->list[--spare->len];
    }
}

static void give_buf(struct buf *buf, struct spare_bufs *spare, size_t most)
{
    if (buf->ptr == NULL || spare->len == ARRAY_LEN(spare->list) || buf->cap > most) {
        buf_free(buf);
        return;
    }
    spare->list[spare->len++] = (struct buf){buf->ptr, 0, buf->cap};
    *buf = (struct buf){0};
}

/* How far a client may be ahead, with requests that wait or with responses that it has not taken. */
static size_t backlog_bytes_max(void)
{
    return memory_is_short(MEMORY_BUFFERS) ? KEEP_IN_BYTES : LIMIT_OUT_BYTES;
}

/* ---- closing ---- */

static void conn_free(uv_handle_t *handle)
{
    struct conn *conn = handle->data;
    atomic_fetch_sub_explicit(&conn->server->stats.open, 1, memory_order_relaxed);
    list_remove(&conn->link);
    buf_free(&conn->in);
    buf_free(&conn->more);
    buf_free(&conn->out);
    buf_free(&conn->sending);
    buf_free(&conn->wire);
    tls_free(conn->tls);
    free(conn);
}

/* By this the client knows that nobody has cut off our last bytes. */
static void say_end(struct conn *conn)
{
    if (conn->tls != NULL && !conn->writing && conn->wire.len == 0 && tls_end(conn->tls, &conn->wire)) {
        uv_buf_t buf = uv_buf_init((char *)conn->wire.ptr, (unsigned)conn->wire.len);
        (void)uv_try_write(&conn->uv.stream, &buf,
                           1); /* if there is no room for it, the client is gone or will not read */
        conn->wire.len = 0;
    }
}

void conn_close(struct conn *conn)
{
    if (conn->closing) {
        return;
    }
    say_end(conn);
    conn->closing = true;
    list_remove(&conn->round);
    list_remove(&conn->waiting);
    list_remove(&conn->deferred);
    conn_memory_end(conn);
    timers_clear(&conn->server->worker->timers, &conn->timer);
    if (conn->protocol != NULL) {
        conn->protocol->closed(conn->self);
    }
    uv_close(&conn->uv.handle, conn_free);
}

struct buf conn_take_input(struct conn *conn)
{
    CHECK(conn->closing);
    struct buf in = conn->in;
    conn->in = (struct buf){0};
    conn->at = conn->used = 0;
    return in;
}

/* ---- deadlines: the timer is moved only when it fires, so deadlines of a busy connection cost nothing ---- */

static void set_deadline(struct conn *conn, int64_t in_ms)
{
    struct worker *worker = conn->server->worker;
    conn->deadline_ms = in_ms == 0 ? INT64_MAX : worker->now_ms + in_ms;
    if (in_ms != 0 && (conn->timer.slot == 0 || conn->timer.due_ms > conn->deadline_ms + in_ms / 4)) {
        timers_set(&worker->timers, &conn->timer, conn->deadline_ms);
    }
}

/* Sets the deadline for input, unless the client must first take output; output has a deadline of its own. */
static void await_input(struct conn *conn, int64_t in_ms)
{
    if (!conn->writing) {
        set_deadline(conn, in_ms);
    }
}

static void note_time(struct server *server)
{
    server->now_ns = clock_boot_ns(server->worker->clock);
    if (server->turn_until_ns == 0) {
        server->turn_until_ns = server->now_ns + TURN_NS;
    }
}

static void on_deadline(struct timer *timer)
{
    struct conn *conn = container_of(timer, struct conn, timer);
    struct worker *worker = conn->server->worker;
    if (conn->deadline_ms == INT64_MAX) {
        return;
    }
    if (worker->now_ms < conn->deadline_ms) {
        timers_set(&worker->timers, timer, conn->deadline_ms);
    } else if (!list_empty(&conn->round)) { /* input has come in time, and is not handled yet */
        timers_set(&worker->timers, timer, worker->now_ms + 1);
    } else if (conn->writing && !conn->is_hurried &&
               conn_taken(conn) - conn->taken_at_progress >= LIMIT_PROGRESS_BYTES) {
        conn->taken_at_progress = conn_taken(conn);
        set_deadline(conn, LIMIT_SEND_MS);
    } else if (!conn->writing && conn->body.state == TICKET_WAITING) { /* admission bounds this wait */
        set_deadline(conn, LIMIT_BODY_MS);
    } else if (conn->state == CONN_HELD) { /* the protocol has its own deadlines; only output has one here */
        set_deadline(conn, conn->writing ? LIMIT_SEND_MS : 0);
    } else if (conn->state != CONN_OPEN || conn->writing || conn->rest_ms == 0 || conn->protocol->late == NULL) {
        conn_close(conn);
    } else {
        note_time(conn->server);
        conn->protocol->late(conn->self, input_of(conn));
    }
}

/* ---- output ---- */

static void on_written(uv_write_t *write, int status);

/* What the kernel gets next. */
static struct buf *next_output(struct conn *conn)
{
    if (conn->tls == NULL) {
        return &conn->out;
    }
    if (conn->out.len > 0) {
        take_buf(&conn->wire, &conn->server->spare_out);
        bool good = tls_write(conn->tls, buf_bytes(&conn->out), &conn->wire);
        give_buf(&conn->out, &conn->server->spare_out, KEEP_OUT_BYTES);
        if (!good) {
            conn_close(conn);
        }
    }
    return &conn->wire;
}

/* As uv_try_write while no write is queued, but send() skips the kernel's file layer. */
static int try_send(struct conn *conn, const struct buf *out)
{
    uv_os_fd_t fd = -1;
    int err = uv_fileno(&conn->uv.handle, &fd);
    if (err != 0) {
        return err;
    }
    ssize_t n = send(fd, out->ptr, out->len, MSG_NOSIGNAL | MSG_DONTWAIT);
    return n >= 0 ? (int)n : errno == EINTR || errno == ENOBUFS ? UV_EAGAIN : uv_translate_sys_error(errno);
}

static void flush(struct conn *conn)
{
    if (conn->writing || conn->closing) {
        return;
    }
    struct buf *out = next_output(conn);
    if (out->len == 0 || conn->closing) {
        return;
    }
    int n = try_send(conn, out);
    if (n < 0 && n != UV_EAGAIN) {
        conn_close(conn);
        return;
    }
    size_t taken = n > 0 ? (size_t)n : 0;
    conn->sent += out->len;
    atomic_fetch_add_explicit(&conn->server->stats.bytes_out, out->len, memory_order_relaxed);
    if (taken == out->len) {
        give_buf(out, &conn->server->spare_out, KEEP_OUT_BYTES);
        return;
    }
    memmove(out->ptr, out->ptr + taken, out->len - taken);
    out->len -= taken;
    conn->taken_at_progress = conn->sent - out->len;
    conn->sending = *out;
    *out = (struct buf){0};
    if (conn->state != CONN_ENDING) { /* conn_end has set the deadline */
        set_deadline(conn, LIMIT_SEND_MS);
    }
    conn->writing = true;
    conn->write.data = conn;
    uv_buf_t buf = uv_buf_init((char *)conn->sending.ptr, (unsigned)conn->sending.len);
    if (uv_write(&conn->write, &conn->uv.stream, &buf, 1, on_written) != 0) {
        conn->writing = false;
        conn_close(conn);
    }
}

static void on_written(uv_write_t *write, int status)
{
    struct conn *conn = write->data;
    conn->writing = false;
    buf_free(&conn->sending);
    if (conn->closing) {
        return;
    }
    if (status != 0) {
        conn_close(conn);
        return;
    }
    if (conn->state == CONN_OPEN) { /* the rest of a message gets its whole time again */
        conn->rest_ms = 0;
        await_input(conn, conn->protocol->idle_ms);
    }
    conn_process(conn);
    if (!conn->closing && !conn->writing && conn->protocol->taken != NULL) {
        conn->protocol->taken(conn->self);
    }
}

struct buf *conn_out(struct conn *conn)
{
    take_buf(&conn->out, &conn->server->spare_out);
    return &conn->out;
}

bool conn_flush(struct conn *conn)
{
    if (conn->one_way && conn->peer_done) {
        conn_close(conn);
    }
    flush(conn);
    if (!conn->closing) {
        conn_memory_update(conn);
    }
    return !conn->closing;
}

size_t conn_pending(const struct conn *conn)
{
    return conn->out.len + conn->wire.len + conn->sending.len;
}

uint64_t conn_taken(const struct conn *conn)
{
    return conn->sent - uv_stream_get_write_queue_size(&conn->uv.stream);
}

/* ---- input ---- */

static void add_in(struct conn *conn, struct bytes bytes)
{
    take_buf(&conn->in, &conn->server->spare_in);
    if (conn->at > 0) {
        conn->in.len -= conn->at;
        memmove(conn->in.ptr, conn->in.ptr + conn->at, conn->in.len);
        conn->at = 0;
    }
    if (conn->body.input.is_held && conn->in.cap < conn->body.input.bytes) { /* once, instead of doubling */
        conn->in.cap = conn->body.input.bytes + LIMIT_HEAD_BYTES;
        conn->in.ptr = mem_realloc(conn->in.ptr, conn->in.cap);
    }
    buf_add_bytes(&conn->in, bytes);
}

static void message_end(struct conn *conn)
{
    conn->at += conn->used;
    conn->used = 0;
    conn->rest_ms = 0;
    conn->is_body_refused = false;
    if (UNLIKELY(conn->body.state != TICKET_NONE)) {
        admission_end(&conn->body);
    }
    if (conn->at == conn->in.len) {
        conn->at = 0;
        conn->in.len = 0;
    }
    if (conn->more.len > 0) {
        add_in(conn, buf_bytes(&conn->more));
        buf_free(&conn->more);
    }
    await_input(conn, conn->protocol->idle_ms);
}

void conn_hold(struct conn *conn, size_t len)
{
    CHECK(conn->state == CONN_OPEN && !conn->closing);
    conn->state = CONN_HELD;
    conn->used = len;
    conn->held_ns = conn->server->now_ns;
}

void conn_release(struct conn *conn)
{
    CHECK(conn->state == CONN_HELD && !conn->closing);
    conn->state = CONN_OPEN;
    message_end(conn);
    conn_process(conn);
}

int64_t conn_held_ns(const struct conn *conn)
{
    return conn->held_ns;
}

void conn_skip(struct conn *conn, size_t len)
{
    CHECK(conn->state == CONN_OPEN && conn->running);
    conn->used = len;
    message_end(conn);
}

static void wait_for_turn(struct conn *conn)
{
    list_add_tail(&conn->server->waiting, &conn->waiting);
    worker_wake(conn->server->worker);
}

static void wait_for_rest(struct conn *conn, int64_t rest_ms)
{
    if (conn->rest_ms != rest_ms || input_of(conn).len >= conn->input_at_progress + LIMIT_PROGRESS_BYTES) {
        conn->input_at_progress = input_of(conn).len;
        conn->rest_ms = rest_ms;
        await_input(conn, rest_ms);
    }
}

/* Reads what a trusted proxy may have sent in front of the client's bytes. Returns false if no message can follow yet,
 * or if the header is bad and the connection is closed. */
static bool hear_proxy(struct conn *conn)
{
    struct proxy_header header;
    enum proxy_header_found found = proxy_header_read(input_of(conn), &header);
    if (found == PROXY_HEADER_MORE) {
        wait_for_rest(conn, LIMIT_HEAD_MS);
        return false;
    }
    if (found == PROXY_HEADER_BAD) {
        conn_close(conn);
        return false;
    }
    conn->begins = false;
    if (found == PROXY_HEADER_WHOLE) {
        if (!net_address_is_none(&header.client)) {
            conn_set_address(conn, &header.client);
        }
        conn->used = header.len;
        message_end(conn);
        await_input(conn, conn->protocol->first_ms);
    }
    return conn->in.len > 0;
}

/* Handles messages until the next one is not whole (false), one is held, or too much output is unsent (true). The first
 * message is handled in any case, so only clients that send many at once wait for the messages of others. */
static bool handle_batch(struct conn *conn, bool *first)
{
    while (!conn->closing && conn->state == CONN_OPEN && conn->in.len > 0 &&
           (!conn->writing || conn->protocol->duplex)) {
        if (conn->out.len > 0 && conn->out.len >= backlog_bytes_max()) {
            return true;
        }
        if (!*first && turn_is_over(conn->server)) {
            wait_for_turn(conn);
            return false;
        }
        if (UNLIKELY(conn->begins) && !hear_proxy(conn)) {
            return false;
        }
        *first = false;
        note_time(conn->server);
        int64_t rest_ms = conn->protocol->input(conn->self, input_of(conn));
        if (rest_ms != 0) {
            wait_for_rest(conn, rest_ms);
            return false;
        }
    }
    return false;
}

/* All output is sent. */
static void sent_last(struct conn *conn)
{
    say_end(conn);
    if (conn->how != CONN_CLOSE && !conn->peer_done && uv_shutdown(&conn->shutdown, &conn->uv.stream, NULL) == 0) {
        conn->state = CONN_LINGERING;
        set_deadline(conn, conn->how == CONN_DRAIN ? LIMIT_BODY_MS : LINGER_MS);
    } else {
        conn_close(conn);
    }
}

static void read_on(struct conn *conn);

void conn_handle(struct conn *conn)
{
    bool first = true;
    conn->running = true;
    list_remove(&conn->waiting);
    list_remove(&conn->round);
    conn->paused = handle_batch(conn, &first);
    conn->running = false;
}

void conn_send(struct conn *conn)
{
    bool first = false;
    conn->running = true;
    list_remove(&conn->round);
    flush(conn);
    while (conn->paused && !conn->closing && !conn->writing) {
        conn->paused = handle_batch(conn, &first);
        flush(conn);
    }
    conn->running = false;
    if (!conn->closing && conn->state == CONN_ENDING && !conn->writing) {
        sent_last(conn);
    }
    if (conn->in.len == 0) {
        give_buf(&conn->in, &conn->server->spare_in, KEEP_IN_BYTES);
    }
    if (!conn->closing) {
        conn_memory_update(conn);
    }
    read_on(conn);
    if (conn->server->draining && (!conn->local || list_empty(&conn->server->listeners))) {
        conn_stop(conn);
    }
    if (conn->peer_done && !has_work(conn)) {
        conn_close(conn);
    }
}

void conn_process(struct conn *conn)
{
    if (!conn->running) { /* else `input` has called us, and its caller goes on */
        conn_handle(conn);
        conn_send(conn);
    }
}

void conn_stop(struct conn *conn)
{
    if (!conn->closing && conn->state == CONN_OPEN && !has_work(conn)) {
        conn->protocol->stop(conn->self, input_of(conn));
    }
}

/* ---- reading ---- */

/* Bytes that came and are not handled yet. */
static size_t unhandled(const struct conn *conn)
{
    return conn->in.len - conn->at - conn->used + conn->more.len;
}

static void on_alloc(uv_handle_t *handle, size_t hint, uv_buf_t *buf)
{
    const struct conn *conn = handle->data;
    struct worker *worker = conn->server->worker;
    bool shakes = conn->tls != NULL && !tls_is_ready(conn->tls);
    bool over = conn->server->turn_read >= TURN_READ_BYTES;
    unsigned len = conn->has_turn                                          ? WORKER_READ_BYTES
                   : shakes && conn->server->handshakes >= TURN_HANDSHAKES ? 0
                   : !over                                                 ? WORKER_READ_BYTES
                   : unhandled(conn) >= SMALL_READ_BYTES                   ? 0
                                                                           : SMALL_READ_BYTES;
    (void)hint;
    *buf = uv_buf_init((char *)worker->read_buffer, len);
}

/* A client may close its sending side and still wait for an answer. But when only we send, the answer has no end for
 * which it could wait. */
static void on_peer_done(struct conn *conn, bool in_order)
{
    if (!list_empty(&conn->round)) { /* first what it has sent before */
        conn_process(conn);
    }
    if (conn->closing) {
        return;
    }
    conn->peer_done = true;
    (void)uv_read_stop(&conn->uv.stream);
    if (!in_order || !has_work(conn) || conn->one_way || conn->protocol->left(conn->self)) {
        conn_close(conn);
    }
}

static void throw_away(struct conn *conn, size_t len)
{
    conn->ignored += len;
    if (conn->one_way && conn->ignored > LIMIT_STREAM_IGNORED) {
        conn_close(conn);
    }
}

/* The header of the PROXY protocol comes in front of TLS, not inside. Returns false if nothing is left behind it. */
static bool hear_proxy_before_tls(struct conn *conn, struct bytes *came)
{
    add_in(conn, *came);
    bool more = hear_proxy(conn);
    if (more) {
        *came = input_of(conn); /* stays there until the next add_in */
        conn->in.len = conn->at = 0;
    }
    return more;
}

static void refuse_plain_text(struct conn *conn)
{
    tls_free(conn->tls);
    conn->tls = NULL;
    buf_add_bytes(conn_out(conn), conn->protocol->needs_tls);
    conn_end(conn, CONN_LINGER, LINGER_MS);
}

/* *came becomes what the client says in these bytes, and *ended says that nothing more follows. Returns false if the
 * client says nothing yet. */
static bool decipher(struct conn *conn, struct bytes *came, bool *ended)
{
    struct server *server = conn->server;
    if (conn->begins && !hear_proxy_before_tls(conn, came)) {
        return false;
    }
    server->handshakes += !tls_is_ready(conn->tls);
    server->deciphered.len = 0;
    take_buf(&conn->wire, &server->spare_out);
    enum tls_heard heard = tls_read(conn->tls, *came, &server->deciphered, &conn->wire);
    *came = buf_bytes(&server->deciphered);
    if (heard == TLS_ABSENT) {
        refuse_plain_text(conn);
        return false;
    }
    flush(conn);
    if (conn->wire.len == 0) {
        give_buf(&conn->wire, &server->spare_out, KEEP_OUT_BYTES);
    }
    if (heard == TLS_BROKEN) {
        conn_close(conn);
    }
    *ended = heard == TLS_ENDED;
    return !conn->closing && (came->len > 0 || *ended);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct conn *conn = stream->data;
    struct server *server = conn->server;
    if (n == 0 || conn->closing) {
        return;
    }
    if (n == UV_ENOBUFS) { /* this turn has no room; in the poll set the socket would be reported again at once */
        conn_stop_reading(conn);
        list_add_tail(&server->deferred, &conn->deferred);
        return;
    }
    conn->has_turn = false;
    server->worker->now_ms = clock_boot_ms(server->worker->clock);
    if (n < 0) {
        on_peer_done(conn, n == UV_EOF);
        return;
    }
    server->turn_read += (size_t)n;
    atomic_fetch_add_explicit(&server->stats.bytes_in, (uint64_t)n, memory_order_relaxed);
    if (conn->one_way || conn->state > CONN_HELD) {
        throw_away(conn, (size_t)n);
        return;
    }
    struct bytes came = bytes_of(buf->base, (size_t)n);
    bool ended = false;
    if (conn->tls != NULL && !decipher(conn, &came, &ended)) {
        return;
    }
    if (conn->state == CONN_HELD) {
        buf_add_bytes(&conn->more, came);
    } else {
        add_in(conn, came);
    }
    if (holds_up_input(conn) && unhandled(conn) > backlog_bytes_max()) {
        conn_stop_reading(conn); /* the client sends and takes no answers; read_on reads again */
    }
    if (conn->state == CONN_HELD || !list_empty(&conn->waiting)) {
        conn_memory_update(conn);
    } else {
        server_add_to_round(conn);
    }
    if (ended && !conn->closing) {
        on_peer_done(conn, true);
    }
}

/* Begins to read again. Reading stops while a client sends faster than it takes its answers. */
static void read_on(struct conn *conn)
{
    bool may = conn->one_way || conn->state > CONN_HELD || !has_work(conn);
    if (!conn->reading && !conn->closing && !conn->peer_done && may && list_empty(&conn->deferred) &&
        conn->body.state != TICKET_WAITING) {
        conn->reading = true;
        (void)uv_read_start(&conn->uv.stream, on_alloc, on_read);
    }
}

void conn_stop_reading(struct conn *conn)
{
    (void)uv_read_stop(&conn->uv.stream);
    conn->reading = false;
}

void conn_read_deferred(struct conn *conn)
{
    conn->has_turn = true;
    if (!conn->peer_done && conn->body.state != TICKET_WAITING) {
        conn->reading = true;
        (void)uv_read_start(&conn->uv.stream, on_alloc, on_read);
    }
}

/* After a power failure a client is silent, and without this bound the kernel would send to it for a quarter of an
 * hour. The bound is longer than the time for a slow client, which must still hear why its stream ends. */
void conn_bound_silence(struct conn *conn)
{
    int fd = 0, ms = SILENT_MS;
    if (!conn->local && uv_fileno(&conn->uv.handle, &fd) == 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
    }
}

void conn_one_way(struct conn *conn)
{
    CHECK(conn->state == CONN_HELD && !conn->closing);
    conn->one_way = true;
    buf_free(&conn->more);
    conn_bound_silence(conn);
    read_on(conn); /* to notice that the client goes away */
}

/* ---- beginning and end ---- */

void conn_open(struct conn *conn, const struct service *service)
{
    conn->protocol = service->protocol;
    conn->self = service->protocol->open(conn, service);
    if (service->protocol->idle_ms == 0 && !conn->local) {
        (void)uv_tcp_keepalive(&conn->uv.tcp, 1, KEEPALIVE_S);
    }
}

void conn_begin(struct conn *conn)
{
    conn_memory_begin(conn);
    conn->timer.fire = on_deadline;
    set_deadline(conn, conn->protocol->first_ms);
    conn->reading = true;
    if (uv_read_start(&conn->uv.stream, on_alloc, on_read) != 0) {
        conn_close(conn);
    }
}

void conn_change(struct conn *conn, const struct service *to)
{
    CHECK(conn->state == CONN_HELD && !conn->closing);
    conn_open(conn, to);
    conn_release(conn);
}

void conn_end(struct conn *conn, enum conn_end how, int64_t within_ms)
{
    CHECK(conn->state <= CONN_HELD && !conn->closing);
    conn->state = CONN_ENDING;
    conn->how = how;
    conn->is_hurried = within_ms < LIMIT_SEND_MS;
    admission_end(&conn->body);
    conn->in.len = conn->at = conn->used = 0;
    buf_free(&conn->more);
    set_deadline(conn, within_ms);
    conn_process(conn);
}

bool conn_is_secure(const struct conn *conn)
{
    return conn->tls != NULL;
}

const char *conn_certified_host(const struct conn *conn)
{
    return conn->tls == NULL ? "" : tls_host(conn->tls);
}

bool conn_is_stopping(const struct conn *conn)
{
    return conn->server->draining;
}
