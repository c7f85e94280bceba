#include "node/peers/peer_net.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/wire.h"
#include "node/admission/memory.h"
#include "node/base/limits.h"
#include "node/net/listen.h"
#include "node/net/tcp_write.h"
#include "node/peers/messages.h"

enum { TICK_MS = 10, BACKLOG = 128, REPLICA_ANY = 0, MESSAGE_HEAD_MAX = 16, TRIM_MS = 1000 };

static atomic_uint_fast64_t changes = 1;

enum dial_state { DIAL_RESTS, DIAL_CONNECTS, DIAL_SPEAKS, DIAL_CLOSES };

struct peer_dial {
    /* Walks over all dials read only the members before `net`, so those stay together. */
    struct list link;
    uint64_t replica;
    struct link *wire; /* NULL while there is no connection */
    enum dial_state state;
    bool unwanted;   /* it is freed when it has closed */
    bool has_output; /* a message was added since dial_flush */
    struct peer_net *net;
    uint64_t answered;
    char address[LINK_ADDRESS_BYTES];
    uv_tcp_t tcp;
    uv_connect_t connect;
    struct buf frame; /* the messages of this turn */
    int64_t next_ms;  /* time to dial again, or to stop trying to connect */
    int64_t up_ms;    /* the time at which the link came up */
    unsigned failures;
    struct peer_dial *control; /* of a link that is up; NULL: it has none */
    struct peer_dial *owner;   /* of a control dial; NULL once that has closed */
    bool is_control;
    char reason[LINK_REASON_BYTES]; /* the last one logged */
};

/* A connection from a node that dialed us. */
struct incoming {
    struct list link;
    struct peer_net *net;
    uv_tcp_t tcp;
    struct link *wire;
    struct buf greeting; /* bytes that came before the worker was known */
    int64_t until_ms;    /* its hello must come before this time */
    bool met, speaks, closing;
};

struct peer_listener {
    struct list link;
    struct peer_net *net;
    uv_tcp_t tcp;
};

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *out)
{
    struct worker *worker = handle->loop->data;
    (void)size;
    *out = uv_buf_init((char *)worker->read_buffer, sizeof worker->read_buffer);
}

/* While all connections are up, the tick only trims buffers, once in TRIM_MS. Whatever gives it other work calls this.
 */
static void resume_ticks(struct peer_net *net)
{
    if (net->tick.slot != 0 && net->tick.due_ms > clock_boot_ms(net->worker->clock) + TICK_MS) {
        worker_timer(net->worker, &net->tick, TICK_MS);
    }
}

/* ---- dialing ---- */

/* Frames hold passwords, so their bytes are wiped after use. */
static void frame_wipe(struct peer_dial *dial)
{
    if (dial->frame.len > 0) {
        sodium_memzero(dial->frame.ptr, dial->frame.len);
    }
    dial->frame.len = 0;
}

static void frame_room(struct peer_dial *dial, size_t more)
{
    struct buf *frame = &dial->frame, larger = {0};
    if (frame->cap - frame->len < more) {
        (void)buf_room(&larger, 2 * (frame->len + more));
        buf_add_bytes(&larger, buf_bytes(frame));
        frame_wipe(dial);
        buf_free(frame);
        *frame = larger;
    }
}

static void dial_free(struct peer_dial *dial)
{
    frame_wipe(dial);
    list_remove(&dial->link);
    buf_free(&dial->frame);
    free(dial);
}

static void on_dial_closed(uv_handle_t *handle)
{
    struct peer_dial *dial = handle->data;
    int64_t pause_ms = LIMIT_PEER_RETRY_MS >> (dial->failures < 5 ? 5 - dial->failures : 0);
    link_free(dial->wire);
    dial->wire = NULL;
    dial->state = DIAL_RESTS;
    dial->failures++;
    dial->next_ms = clock_boot_ms(dial->net->worker->clock) + pause_ms / 2 +
                    (int64_t)(random_u64(&dial->net->worker->random) % (uint64_t)pause_ms);
    if (dial->unwanted || dial->net->closing) {
        dial_free(dial);
    }
}

static void say_why(struct peer_dial *dial, const char *reason)
{
    if (!dial->is_control && strcmp(reason, dial->reason) != 0) {
        (void)snprintf(dial->reason, sizeof dial->reason, "%s", reason);
        log_text(dial->net->worker->log, LOG_WARN, "peer unreachable", "%s: %s", dial->address, reason);
    }
}

static void close_connection(struct peer_dial *dial)
{
    if (dial->state == DIAL_CLOSES || dial->state == DIAL_RESTS) {
        return;
    }
    if (peer_dial_is_up(dial)) {
        dial->net->broken = true;
        atomic_fetch_add(&changes, 1);
    }
    dial->state = DIAL_CLOSES;
    resume_ticks(dial->net);
    frame_wipe(dial);
    uv_close((uv_handle_t *)&dial->tcp, on_dial_closed);
}

/* Heartbeats reveal a broken path on the control connection first, so that one takes its link down with it. */
static void dial_close(struct peer_dial *dial, const char *reason)
{
    if (dial->owner != NULL && peer_dial_is_up(dial)) {
        dial = dial->owner;
    }
    if (reason != NULL && dial->state != DIAL_CLOSES && dial->state != DIAL_RESTS) {
        say_why(dial, reason);
    }
    close_connection(dial);
    if (dial->control != NULL) {
        dial->control->owner = NULL;
        dial->control->unwanted = true;
        close_connection(dial->control);
        dial->control = NULL;
    }
}

static enum err dial_met(void *ctx, const struct link_hello *peer, char *why)
{
    struct peer_dial *dial = ctx;
    dial->answered = replica_of(peer->node);
    TRY(dial->net->handler.met(dial->net->handler.ctx, peer, true, why));
    if (dial->replica != REPLICA_ANY && dial->answered != dial->replica) {
        (void)snprintf(why, LINK_REASON_BYTES, "another node responds at that address");
        return ERR_FORBIDDEN;
    }
    return OK;
}

static void on_dial_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct peer_dial *dial = stream->data;
    if (n == 0) {
        return;
    }
    if (n < 0) {
        dial_close(dial, "connection lost");
        return;
    }
    bool was_up = link_is_up(dial->wire);
    if (link_input(dial->wire, bytes_of(buf->base, (size_t)n)) != OK) {
        dial_close(dial, link_reason(dial->wire));
        return;
    }
    tcp_write(&dial->tcp, link_output(dial->wire));
    if (!was_up && link_is_up(dial->wire)) {
        atomic_fetch_add(&changes, !dial->is_control);
        dial->failures = 0;
        dial->up_ms = clock_boot_ms(dial->net->worker->clock);
        if (dial->reason[0] != 0) {
            log_text(dial->net->worker->log, LOG_INFO, "peer reachable again", "%s", dial->address);
        }
        dial->reason[0] = 0;
    }
}

/* Nothing comes back on a dialed connection, so the kernel must tell us when the other side is gone. A lost
 * packet takes a few round trips to repair. */
static void set_options(uv_tcp_t *tcp)
{
    uv_os_fd_t fd;
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    (void)uv_tcp_nodelay(tcp, 1);
    if (uv_fileno((uv_handle_t *)tcp, &fd) == 0) {
        (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
        unsigned silence_ms = LIMIT_PEER_SILENCE_MS + 4 * (info.tcpi_rtt / 1000);
        (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
    }
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct peer_dial *dial = container_of(connect, struct peer_dial, connect);
    if (status != 0 || dial->state != DIAL_CONNECTS) {
        dial_close(dial, "no response");
        return;
    }
    dial->state = DIAL_SPEAKS;
    set_options(&dial->tcp);
    if (uv_read_start((uv_stream_t *)&dial->tcp, on_alloc, on_dial_read) != 0) {
        dial_close(dial, "connection lost");
        return;
    }
    tcp_write(&dial->tcp, link_output(dial->wire));
}

static void dial_begin(struct peer_dial *dial, int64_t now_ms)
{
    struct sockaddr_storage address = {0};
    struct peer_net *net = dial->net;
    char why[LINK_REASON_BYTES];
    enum err found = resolver_dial(net->resolver, dial->address, dial->failures, now_ms, &address, why, sizeof why);
    if (found != OK) {
        if (found != ERR_TIMEOUT) {
            say_why(dial, why);
            dial->next_ms = now_ms + LIMIT_PEER_RETRY_MS;
            dial->failures++;
        }
        return;
    }
    struct link_options options = {
        .dials = true, .secrets = net->secrets, .hello = net->hello, .met = dial_met, .ctx = dial};
    options.offers_gcm = true;
    options.hello.is_control = dial->is_control;
    dial->wire = link_new(&options);
    CHECK(uv_tcp_init(&net->worker->loop, &dial->tcp) == 0);
    dial->tcp.data = dial;
    dial->state = DIAL_CONNECTS;
    dial->next_ms = now_ms + LIMIT_PEER_CONNECT_MS;
    if (uv_tcp_connect(&dial->connect, &dial->tcp, (struct sockaddr *)&address, on_connected) != 0) {
        dial_close(dial, "cannot connect");
    }
}

/* A node that only joins has no election timeout, and sends nothing urgent. */
static void add_control(struct peer_dial *dial)
{
    if (dial->is_control || dial->control != NULL || dial->replica == REPLICA_ANY || !peer_dial_is_up(dial) ||
        dial->net->hello.election_ms == 0) {
        return;
    }
    dial->control = mem_alloc(sizeof *dial->control);
    *dial->control = (struct peer_dial){.net = dial->net, .replica = dial->replica, .owner = dial, .is_control = true};
    memcpy(dial->control->address, dial->address, sizeof dial->address);
    list_add_tail(&dial->net->control_dials, &dial->control->link);
}

void peer_net_dial(struct peer_net *net, uint64_t replica, const char *address)
{
    struct peer_dial *dial = replica == REPLICA_ANY ? NULL : peer_net_find(net, replica);
    if (dial == NULL) {
        dial = mem_zalloc(sizeof *dial);
        dial->net = net;
        dial->replica = replica;
        list_add_tail(&net->dials, &dial->link);
        resume_ticks(net);
    }
    if (strcmp(dial->address, address) != 0) {
        (void)snprintf(dial->address, sizeof dial->address, "%s", address);
        if (dial->state == DIAL_CONNECTS) {
            dial_close(dial, NULL);
        }
        dial->failures = 0;
        dial->next_ms = 0;
    }
}

struct peer_dial *peer_net_find_any(struct peer_net *net, const char *address)
{
    peer_net_each(link, net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (dial->replica == REPLICA_ANY && !dial->unwanted && strcmp(dial->address, address) == 0) {
            return dial;
        }
    }
    return NULL;
}

void peer_net_hang_up(struct peer_dial *dial)
{
    dial->unwanted = true;
    if (dial->state == DIAL_RESTS) {
        dial_free(dial);
    } else {
        dial_close(dial, NULL);
    }
}

struct peer_dial *peer_dial_of(struct list *link)
{
    return container_of(link, struct peer_dial, link);
}

struct peer_dial *peer_net_find(struct peer_net *net, uint64_t replica)
{
    peer_net_each(link, net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (dial->replica == replica && !dial->unwanted) {
            return dial;
        }
    }
    return NULL;
}

bool peer_dial_is_up(const struct peer_dial *dial)
{
    return dial->state == DIAL_SPEAKS && link_is_up(dial->wire);
}

struct net_address peer_net_here(struct peer_net *net)
{
    peer_net_each(link, net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        struct sockaddr_storage here = {0};
        int len = sizeof here;
        if (peer_dial_is_up(dial) && uv_tcp_getsockname(&dial->tcp, (struct sockaddr *)&here, &len) == 0) {
            return net_address_of(&here);
        }
    }
    return (struct net_address){{0}};
}

int64_t peer_dial_up_ms(const struct peer_dial *dial)
{
    return dial->up_ms;
}

const char *peer_dial_address(const struct peer_dial *dial)
{
    return dial->address;
}

uint64_t peer_dial_replica(const struct peer_dial *dial)
{
    return dial->replica;
}

uint64_t peer_dial_answered(const struct peer_dial *dial)
{
    return dial->answered;
}

const char *peer_dial_reason(const struct peer_dial *dial)
{
    return dial->reason;
}

void peer_dial_keep(struct peer_dial *dial, uint64_t replica)
{
    dial->replica = replica;
    resume_ticks(dial->net); /* it needs a control connection now */
}

const struct link_hello *peer_dial_peer(const struct peer_dial *dial)
{
    return link_peer(dial->wire);
}

struct peer_dial *peer_dial_control(const struct peer_dial *dial)
{
    return dial->control != NULL && peer_dial_is_up(dial->control) ? dial->control : NULL;
}

uint64_t peer_net_changes(void)
{
    return atomic_load_explicit(&changes, memory_order_relaxed);
}

void peer_net_note_change(void)
{
    atomic_fetch_add(&changes, 1);
}

static void dial_flush(struct peer_dial *dial)
{
    if (!dial->has_output) {
        return;
    }
    dial->has_output = false;
    if (peer_dial_is_up(dial)) {
        if (dial->frame.len > 0) {
            link_send(dial->wire, buf_bytes(&dial->frame));
        }
        tcp_write(&dial->tcp, link_output(dial->wire));
    }
    frame_wipe(dial);
    if (dial->frame.cap > LIMIT_PEER_FRAME_BYTES) {
        buf_free(&dial->frame);
    }
}

/* When memory is short, a peer that keeps up is still served. */
static bool takes_messages(struct peer_dial *dial)
{
    if (dial == NULL || !peer_dial_is_up(dial)) {
        return false;
    }
    size_t queued = uv_stream_get_write_queue_size((uv_stream_t *)&dial->tcp);
    return queued <= LIMIT_COMMAND_BYTES || (queued <= LIMIT_PEER_QUEUE_BYTES && !memory_is_full(MEMORY_PEERS));
}

bool peer_dial_has_room(struct peer_dial *dial, size_t queued_max)
{
    if (!takes_messages(dial)) {
        return false;
    }
    size_t unsent = dial->frame.len + link_output(dial->wire)->len;
    return uv_stream_get_write_queue_size((uv_stream_t *)&dial->tcp) + unsent < queued_max;
}

static void flush_if_full(struct peer_dial *dial)
{
    if (dial->frame.len + link_output(dial->wire)->len >= LIMIT_PEER_FRAME_BYTES) {
        dial_flush(dial);
    }
}

bool peer_net_send(struct peer_net *net, struct peer_dial *dial, uint8_t type, struct bytes body)
{
    (void)net;
    if (!takes_messages(dial)) {
        return false;
    }
    frame_room(dial, body.len + MESSAGE_HEAD_MAX);
    wire_add(&dial->frame, type, body);
    dial->has_output = true;
    peer_counter_add(&dial->net->sent[type], body.len);
    flush_if_full(dial);
    return true;
}

bool peer_net_send_parts(struct peer_dial *dial, uint8_t type, const struct parts *body)
{
    struct bytes pieces[1 + PARTS_MAX];
    if (!takes_messages(dial)) {
        return false;
    }
    frame_room(dial, MESSAGE_HEAD_MAX);
    size_t size = parts_size(body);
    wire_add_head(&dial->frame, type, size);
    dial->has_output = true;
    peer_counter_add(&dial->net->sent[type], size);
    pieces[0] = buf_bytes(&dial->frame);
    link_send_pieces(dial->wire, pieces, 1 + parts_list(body, pieces + 1));
    frame_wipe(dial);
    flush_if_full(dial);
    return true;
}

void peer_net_flush(struct peer_net *net)
{
    list_each(link, &net->control_dials)
    {
        dial_flush(peer_dial_of(link));
    }
    peer_net_each(link, net)
    {
        dial_flush(peer_dial_of(link));
    }
}

/* ---- connections from other nodes ---- */

static void on_incoming_closed(uv_handle_t *handle)
{
    struct incoming *incoming = handle->data;
    list_remove(&incoming->link);
    link_free(incoming->wire);
    buf_free(&incoming->greeting);
    free(incoming);
}

static void incoming_close(struct incoming *incoming, const char *reason)
{
    if (incoming->closing) {
        return;
    }
    incoming->closing = true;
    atomic_fetch_add(&changes, incoming->speaks);
    struct worker *worker = incoming->net->worker;
    struct sockaddr_storage from = {0};
    int len = sizeof from;
    char host[64] = "a disconnected host";
    if (reason != NULL && uv_tcp_getpeername(&incoming->tcp, (struct sockaddr *)&from, &len) == 0) {
        (void)uv_ip_name((struct sockaddr *)&from, host, sizeof host);
    }
    if (reason != NULL && refusals_are_news(&incoming->net->refusals, host, reason, clock_boot_ms(worker->clock))) {
        log_text(worker->log, LOG_WARN, "peer rejected", "%s: %s", host, reason);
    }
    uv_close((uv_handle_t *)&incoming->tcp, on_incoming_closed);
}

/* G5: when this connection speaks, messages still in an older one of the same worker are out of date. Not earlier: a
 * node that looks for another one here hangs up without a message, and still needs the older connection. */
static void close_older(struct incoming *incoming, const struct link_hello *peer)
{
    for (struct list *link = incoming->net->incoming.next; link != &incoming->link; link = link->next) {
        struct incoming *other = container_of(link, struct incoming, link);
        const struct link_hello *older = other->met && !other->closing ? link_peer(other->wire) : NULL;
        if (older != NULL && id_eq(older->node, peer->node) && older->worker == peer->worker &&
            (older->is_control == peer->is_control || older->run != peer->run)) {
            incoming_close(other, NULL);
        }
    }
}

static enum err incoming_met(void *ctx, const struct link_hello *peer, char *why)
{
    struct incoming *incoming = ctx;
    TRY(incoming->net->handler.met(incoming->net->handler.ctx, peer, false, why));
    incoming->met = true;
    struct peer_dial *back = peer_net_find(incoming->net, replica_of(peer->node));
    if (back != NULL && back->state == DIAL_RESTS) {
        back->next_ms = 0; /* the peer is up, so the pause is over */
    }
    return OK;
}

static enum err incoming_frame(void *ctx, struct bytes frame)
{
    struct incoming *incoming = ctx;
    struct peer_net *net = incoming->net;
    if (!incoming->speaks) {
        incoming->speaks = true;
        atomic_fetch_add(&changes, !link_peer(incoming->wire)->is_control);
        close_older(incoming, link_peer(incoming->wire));
    }
    for (;;) {
        uint8_t type;
        struct bytes body;
        enum err err = incoming->closing ? ERR_NOT_FOUND : wire_next(&frame, &type, &body);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        net->handler.message(net->handler.ctx, link_peer(incoming->wire), type, body);
    }
}

static void incoming_feed(struct incoming *incoming, struct bytes input)
{
    enum err err = link_input(incoming->wire, input);
    if (incoming->closing) {
        return;
    }
    tcp_write(&incoming->tcp, link_output(incoming->wire));
    if (err != OK) {
        incoming_close(incoming, link_reason(incoming->wire));
    }
}

/* The rest of a large frame is read at once, to where it is decrypted. */
static void on_incoming_alloc(uv_handle_t *handle, size_t size, uv_buf_t *out)
{
    const struct incoming *incoming = handle->data;
    size_t len = 0;
    uint8_t *room = incoming->wire == NULL ? NULL : link_input_room(incoming->wire, WORKER_READ_BYTES / 2, &len);
    if (room == NULL) {
        on_alloc(handle, size, out);
    } else {
        *out = uv_buf_init((char *)room, (unsigned)len);
    }
}

static void on_incoming_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf);

static void incoming_listen(struct incoming *incoming)
{
    struct peer_net *net = incoming->net;
    struct link_options options = {
        .secrets = net->secrets, .hello = net->hello, .met = incoming_met, .frame = incoming_frame, .ctx = incoming};
    options.offers_gcm = true;
    incoming->wire = link_new(&options);
    incoming_feed(incoming, buf_bytes(&incoming->greeting));
    buf_free(&incoming->greeting);
}

struct handover {
    struct worker_message message;
    struct peer_net *net;
    int fd;
    struct buf greeting;
};

static struct incoming *incoming_new(struct peer_net *net)
{
    struct incoming *incoming = mem_zalloc(sizeof *incoming);
    incoming->net = net;
    incoming->until_ms = clock_boot_ms(net->worker->clock) + LIMIT_PEER_CONNECT_MS;
    CHECK(uv_tcp_init(&net->worker->loop, &incoming->tcp) == 0);
    incoming->tcp.data = incoming;
    list_add_tail(&net->incoming, &incoming->link);
    resume_ticks(net);
    return incoming;
}

/* Authenticated connections have a limit of their own: a node with one worker gets two from each worker of each peer.
 */
static bool close_if_over_limit(struct incoming *incoming)
{
    unsigned open = 0, handshakes = 0;
    list_each(link, &incoming->net->incoming)
    {
        const struct incoming *other = container_of(link, struct incoming, link);
        open += !other->closing;
        handshakes += !other->closing && !other->met;
    }
    if (handshakes > LIMIT_PEER_HANDSHAKES) {
        incoming_close(incoming, "too many connections have not finished their handshake");
    } else if (open > LIMIT_PEER_CONNECTIONS) {
        incoming_close(incoming, "too many connections from peers");
    }
    return incoming->closing;
}

static void take_over(struct worker *worker, struct worker_message *message)
{
    struct handover *handover = container_of(message, struct handover, message);
    (void)worker;
    if (handover->net->closing) {
        (void)close(handover->fd);
        buf_free(&handover->greeting);
    } else {
        struct incoming *incoming = incoming_new(handover->net);
        incoming->greeting = handover->greeting;
        if (uv_tcp_open(&incoming->tcp, handover->fd) != 0) {
            (void)close(handover->fd);
            incoming_close(incoming, NULL);
        } else if (uv_read_start((uv_stream_t *)&incoming->tcp, on_incoming_alloc, on_incoming_read) != 0) {
            incoming_close(incoming, NULL);
        } else if (!close_if_over_limit(incoming)) {
            incoming_listen(incoming);
        }
    }
    free(handover);
}

static void hand_over(struct incoming *incoming, struct peer_net *to)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&incoming->tcp, &fd) == 0) {
        struct handover *handover = mem_zalloc(sizeof *handover);
        handover->message.run = take_over;
        handover->net = to;
        handover->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
        handover->greeting = incoming->greeting;
        incoming->greeting = (struct buf){0};
        if (handover->fd >= 0) {
            worker_post(to->worker, &handover->message);
        } else {
            buf_free(&handover->greeting);
            free(handover);
        }
    }
    incoming_close(incoming, NULL);
}

static void on_incoming_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct incoming *incoming = stream->data;
    incoming->net->worker->now_ms = clock_boot_ms(incoming->net->worker->clock);
    if (n < 0) {
        incoming_close(incoming, NULL);
        return;
    }
    if (incoming->wire != NULL) {
        incoming_feed(incoming, bytes_of(buf->base, (size_t)n));
        return;
    }
    buf_add(&incoming->greeting, buf->base, (size_t)n);
    if (incoming->greeting.len < LINK_PEEK_BYTES) {
        return;
    }
    struct peer_net *net = incoming->net;
    int worker = link_peek_worker(buf_bytes(&incoming->greeting), net->nets_len);
    if (worker < 0) {
        incoming_close(incoming, "not a belfry handshake");
    } else if (net->nets[worker] == net) {
        incoming_listen(incoming);
    } else {
        (void)uv_read_stop(stream);
        hand_over(incoming, net->nets[worker]);
    }
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct peer_listener *listener = stream->data;
    if (status != 0) {
        return;
    }
    struct incoming *incoming = incoming_new(listener->net);
    if (uv_accept(stream, (uv_stream_t *)&incoming->tcp) != 0 ||
        uv_read_start((uv_stream_t *)&incoming->tcp, on_incoming_alloc, on_incoming_read) != 0) {
        incoming_close(incoming, NULL);
    } else {
        (void)close_if_over_limit(incoming);
    }
}

static void on_listener_closed(uv_handle_t *handle)
{
    free(handle->data);
}

enum err peer_net_listen(struct peer_net *net, const char *address, struct peer_net **nets, unsigned nets_len,
                         unsigned *port)
{
    int sockets[LISTEN_SOCKETS];
    unsigned len;
    TRY(listen_sockets(address, LISTEN_ALONE, port, sockets, &len));
    for (unsigned i = 0; i < nets_len; i++) {
        nets[i]->nets = nets;
        nets[i]->nets_len = nets_len;
    }
    enum err err = OK;
    for (unsigned i = 0; i < len; i++) {
        struct peer_listener *listener = mem_zalloc(sizeof *listener);
        listener->net = net;
        CHECK(uv_tcp_init(&net->worker->loop, &listener->tcp) == 0);
        listener->tcp.data = listener;
        list_add_tail(&net->listeners, &listener->link);
        bool good = uv_tcp_open(&listener->tcp, sockets[i]) == 0 &&
                    uv_listen((uv_stream_t *)&listener->tcp, BACKLOG, on_connection) == 0;
        err = good ? err : ERR_IO;
    }
    return err;
}

void peer_net_meet_again(struct peer_net *net)
{
    char why[LINK_REASON_BYTES] = "";
    list_each(link, &net->incoming)
    {
        struct incoming *incoming = container_of(link, struct incoming, link);
        if (incoming->met && !incoming->closing &&
            net->handler.met(net->handler.ctx, link_peer(incoming->wire), false, why) != OK) {
            incoming_close(incoming, why);
        }
    }
    peer_net_each(link, net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (peer_dial_is_up(dial) && net->handler.met(net->handler.ctx, link_peer(dial->wire), true, why) != OK) {
            dial_close(dial, why);
        }
    }
}

/* ---- begin and end ---- */

/* Returns true if all of them are up. */
static bool tick_dials(struct list *dials, int64_t now_ms, bool trims)
{
    bool are_up = true;
    struct list *next;
    for (struct list *link = dials->next; link != dials; link = next) {
        struct peer_dial *dial = peer_dial_of(link);
        next = link->next;
        if (trims && dial->wire != NULL) {
            link_trim(dial->wire);
        }
        add_control(dial);
        are_up = are_up && peer_dial_is_up(dial);
        if (dial->state == DIAL_RESTS && dial->unwanted) { /* a control dial whose link has closed */
            dial_free(dial);
        } else if (now_ms < dial->next_ms) {
            continue;
        } else if (dial->state == DIAL_RESTS) {
            dial_begin(dial, now_ms);
        } else if (dial->state == DIAL_CONNECTS || (dial->state == DIAL_SPEAKS && !link_is_up(dial->wire))) {
            dial_close(dial, "no response");
        }
    }
    return are_up;
}

static void on_tick(struct timer *timer)
{
    struct peer_net *net = container_of(timer, struct peer_net, tick);
    int64_t now_ms = clock_boot_ms(net->worker->clock);
    bool trims = now_ms >= net->trim_ms;
    struct list *next;
    if (trims) {
        net->trim_ms = now_ms + TRIM_MS;
    }
    bool are_up = tick_dials(&net->dials, now_ms, trims);
    are_up = tick_dials(&net->control_dials, now_ms, trims) && are_up;
    for (struct list *link = net->incoming.next; link != &net->incoming; link = next) {
        struct incoming *incoming = container_of(link, struct incoming, link);
        next = link->next;
        if (trims && incoming->wire != NULL) {
            link_trim(incoming->wire);
        }
        are_up = are_up && incoming->met;
        if (!incoming->met && now_ms >= incoming->until_ms) {
            incoming_close(incoming, "handshake timed out");
        }
    }
    worker_timer(net->worker, &net->tick, are_up ? net->trim_ms - now_ms : TICK_MS);
}

void peer_net_init(struct peer_net *net, struct worker *worker, const struct link_hello *hello,
                   const struct secrets *secrets, const struct peer_net_handler *handler)
{
    *net = (struct peer_net){.worker = worker, .hello = *hello, .secrets = secrets, .handler = *handler};
    worker->loop.data = worker;
    net->hello.worker = worker->index;
    net->hello.protocol = PEER_PROTOCOL;
    list_init(&net->dials);
    list_init(&net->control_dials);
    list_init(&net->incoming);
    list_init(&net->listeners);
    net->tick.fire = on_tick;
}

void peer_net_start(struct peer_net *net)
{
    worker_timer(net->worker, &net->tick, 0);
}

void peer_net_close(struct peer_net *net)
{
    struct list *next;
    net->closing = true;
    timers_clear(&net->worker->timers, &net->tick);
    for (struct list *link = list_pop(&net->listeners); link != NULL; link = list_pop(&net->listeners)) {
        uv_close((uv_handle_t *)&container_of(link, struct peer_listener, link)->tcp, on_listener_closed);
    }
    for (struct list *link = net->dials.next; link != &net->dials; link = next) {
        next = link->next;
        peer_net_hang_up(peer_dial_of(link));
    }
    for (struct list *link = net->control_dials.next; link != &net->control_dials; link = next) {
        next = link->next;
        peer_net_hang_up(peer_dial_of(link));
    }
    for (struct list *link = net->incoming.next; link != &net->incoming; link = next) {
        next = link->next;
        incoming_close(container_of(link, struct incoming, link), NULL);
    }
}
