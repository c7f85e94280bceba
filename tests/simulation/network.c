/* A model of TCP: ordered byte streams with a window, over routes that delay, throttle or drop packets. */
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "tests/simulation/io.h"

#define LATENCY_NS_MIN (50 * MICROSECOND)
#define JITTER_NS_MAX (300 * MICROSECOND)
#define RETRANSMIT_NS_MAX (200 * MILLISECOND)
#define CONNECT_RETRY_NS SECOND

static int index_of(const struct socket *socket)
{
    return (int)(socket - world->sockets);
}

static struct socket *socket_at(int index)
{
    return index == 0 ? NULL : &world->sockets[index];
}

/* ---- routes ---- */

/* Whether the connection's packets from one of its machines to the other vanish. */
static bool drops(const struct socket *socket, int from, int to)
{
    if (socket->family == AF_UNIX) { /* so a command that outlives a power cut sees its connection end */
        return false;
    }
    int dialer = socket->has_dialed ? socket->machine : socket->remote_machine;
    return world->machines[from].is_off || world->machines[to].is_off || world->routes[from][to].drops_packets ||
           world->routes[dialer][dialer == from ? to : from].drops_dialed;
}

static bool has_round_trip(const struct socket *socket)
{
    return !drops(socket, socket->machine, socket->remote_machine) &&
           !drops(socket, socket->remote_machine, socket->machine);
}

static int64_t latency_ns(int from, int to)
{
    return scaled_ns(LATENCY_NS_MIN + random_below(JITTER_NS_MAX)) + world->routes[from][to].delay_ns;
}

static int64_t after_round_trip(const struct socket *socket)
{
    int64_t there_ns = world->now_ns + latency_ns(socket->machine, socket->remote_machine);
    return there_ns + latency_ns(socket->remote_machine, socket->machine);
}

/* Returns when bytes arrive that leave for the socket now. */
static int64_t transmit(const struct socket *to, size_t len)
{
    if (drops(to, to->remote_machine, to->machine)) {
        return NEVER;
    }
    struct route *route = &world->routes[to->remote_machine][to->machine];
    int64_t sent_ns = world->now_ns;
    route->sent_bytes += (int64_t)len;
    if (route->bytes_per_s > 0) {
        sent_ns = MAX(sent_ns, route->busy_until_ns) + (int64_t)len * SECOND / route->bytes_per_s;
        route->busy_until_ns = sent_ns;
    }
    return sent_ns + latency_ns(to->remote_machine, to->machine);
}

/* ---- errors ---- */

static void fail_at(struct socket *socket, int error, int64_t at_ns)
{
    if (at_ns < socket->error_ns) {
        socket->error = error;
        socket->error_ns = at_ns;
        wake_poller(socket->poller, at_ns);
    }
}

int socket_error(const struct socket *socket)
{
    return socket->error_ns <= world->now_ns ? socket->error : 0;
}

/* A packet gets an acknowledgement, a reset, or no response until TCP_USER_TIMEOUT. */
static void expect_response(struct socket *socket)
{
    if (!has_round_trip(socket)) {
        socket->has_unacknowledged = true;
        if (socket->user_timeout_ns > 0) {
            fail_at(socket, ETIMEDOUT, world->now_ns + socket->user_timeout_ns);
        }
    } else if (socket->peer == 0) {
        fail_at(socket, ECONNRESET, after_round_trip(socket));
    }
}

/* ---- connecting ---- */

struct socket *socket_new(int family, int process)
{
    for (int i = 1; i < SOCKETS_MAX; i++) {
        if (world->sockets[i].state == SOCKET_FREE) {
            world->sockets_end = MAX(world->sockets_end, i + 1);
            world->sockets[i] = (struct socket){.state = SOCKET_NEW,
                                                .family = family,
                                                .process = process,
                                                .machine = world->processes[process].machine,
                                                .error_ns = NEVER};
            return &world->sockets[i];
        }
    }
    die("too many sockets");
}

/* Picks one of the port's listeners at random, as SO_REUSEPORT does. */
static struct socket *find_listener(const struct socket *dialer)
{
    struct socket *chosen = NULL;
    for (int i = 1, matches = 0; i < world->sockets_end; i++) {
        struct socket *socket = &world->sockets[i];
        if (socket->state == SOCKET_LISTENING && socket->family == dialer->family &&
            socket->port == dialer->remote_port &&
            (socket->family == AF_UNIX || socket->machine == dialer->remote_machine) && random_below(++matches) == 0) {
            chosen = socket;
        }
    }
    return chosen;
}

void socket_connect(struct socket *socket)
{
    socket->has_dialed = true;
    if (!has_round_trip(socket)) {
        socket->state = SOCKET_CONNECTING;
        socket->ready_ns = world->now_ns + CONNECT_RETRY_NS;
        return;
    }
    socket->state = SOCKET_OPEN;
    socket->ready_ns = socket->family == AF_UNIX ? world->now_ns : after_round_trip(socket);
    struct socket *listener = find_listener(socket);
    if (listener == NULL) {
        fail_at(socket, ECONNREFUSED, socket->ready_ns);
        return;
    }
    struct socket *peer = socket_new(socket->family, listener->process), *last = listener;
    peer->state = SOCKET_OPEN;
    peer->machine = listener->machine;
    peer->port = listener->port;
    peer->remote_machine = socket->machine;
    peer->remote_port = socket->port;
    peer->ready_ns = socket->ready_ns;
    peer->peer = index_of(socket);
    socket->peer = index_of(peer);
    while (last->next_pending != 0) {
        last = &world->sockets[last->next_pending];
    }
    last->next_pending = index_of(peer);
    wake_poller(listener->poller, peer->ready_ns);
}

struct socket *socket_accept(struct socket *listener)
{
    struct socket *socket = &world->sockets[listener->next_pending];
    listener->next_pending = socket->next_pending;
    socket->next_pending = 0;
    return socket;
}

/* ---- the stream ---- */

static size_t send_room(const struct socket *socket)
{
    return WINDOW_BYTES - (socket->peer == 0 ? 0 : world->sockets[socket->peer].len);
}

static bool is_due(int64_t at_ns, int64_t *next_ns)
{
    if (at_ns > world->now_ns) {
        *next_ns = MIN(*next_ns, at_ns);
    }
    return at_ns <= world->now_ns;
}

int socket_poll(struct socket *socket, int events, int64_t *next_ns)
{
    socket->poller = this_thread;
    if (socket->state == SOCKET_LISTENING) {
        const struct socket *pending = socket_at(socket->next_pending);
        return pending != NULL && is_due(pending->ready_ns, next_ns) ? events & POLLIN : 0;
    }
    if (socket->state == SOCKET_CONNECTING && socket->ready_ns <= world->now_ns) {
        socket_connect(socket);
    }
    if (is_due(socket->error_ns, next_ns)) {
        return POLLERR | POLLHUP | (events & (POLLIN | POLLOUT));
    }
    if (!is_due(socket->ready_ns, next_ns)) {
        return 0;
    }
    bool is_readable = socket->segments_len > 0 && is_due(socket->segments[0].arrival_ns, next_ns);
    return events & ((is_readable ? POLLIN : 0) | (send_room(socket) > 0 ? POLLOUT : 0));
}

static void add_segment(struct socket *to, size_t len)
{
    struct segment segment = {.len = len, .arrival_ns = transmit(to, len)};
    if (len > 0 && to->segments_len == SEGMENTS_MAX - 1) { /* the last one is kept for the end of the stream */
        segment.len += to->segments[--to->segments_len].len;
    }
    to->segments[to->segments_len++] = segment;
    wake_poller(to->poller, segment.arrival_ns);
}

static void add_bytes(struct socket *to, const uint8_t *bytes, size_t len)
{
    uint8_t *window = world->windows[index_of(to)];
    size_t tail = (to->head + to->len) % WINDOW_BYTES, before_wrap = MIN(len, WINDOW_BYTES - tail), at = 0;
    memcpy(window + tail, bytes, before_wrap);
    memcpy(window, bytes + before_wrap, len - before_wrap);
    to->len += len;
    for (uint64_t word; at + sizeof word <= len; at += sizeof word) {
        memcpy(&word, bytes + at, sizeof word);
        digest_add(word ^ (word >> 32)); /* the digest's multiplication carries bits only upwards */
    }
    for (; at < len; at++) {
        digest_add(bytes[at]);
    }
}

ssize_t socket_send(struct socket *socket, const struct iovec *parts, size_t count)
{
    if (socket_error(socket) != 0 || socket->is_shut_down) {
        return fail_with(socket->is_shut_down ? EPIPE : socket->error);
    }
    struct socket *peer = socket_at(socket->peer);
    size_t room = send_room(socket), sent = 0;
    for (size_t i = 0; i < count; i++) {
        size_t len = MIN(parts[i].iov_len, room - sent);
        if (peer != NULL && len > 0) {
            add_bytes(peer, parts[i].iov_base, len);
        }
        sent += len;
    }
    if (peer != NULL && sent > 0) {
        add_segment(peer, sent);
    }
    trace("sends to port", socket->family == AF_INET ? socket->remote_port : 0);
    expect_response(socket);
    return (ssize_t)sent;
}

static void consume(struct socket *socket, size_t len)
{
    if (socket->len == WINDOW_BYTES && socket->peer != 0) {
        wake_poller(world->sockets[socket->peer].poller, world->now_ns);
    }
    socket->len -= len;
    socket->head = socket->len == 0 ? 0 : (socket->head + len) % WINDOW_BYTES; /* so few pages are ever touched */
    while (len > 0 && len >= socket->segments[0].len) {
        len -= socket->segments[0].len;
        memmove(socket->segments, socket->segments + 1, --socket->segments_len * sizeof(struct segment));
    }
    socket->segments[0].len -= len;
}

ssize_t socket_receive(struct socket *socket, void *out, size_t cap, bool peeks)
{
    size_t len = 0;
    for (size_t i = 0; i < socket->segments_len && socket->segments[i].arrival_ns <= world->now_ns; i++) {
        len = MIN(cap, len + socket->segments[i].len);
    }
    if (len == 0) {
        return socket_error(socket) != 0 ? fail_with(socket->error) : 0;
    }
    const uint8_t *window = world->windows[index_of(socket)];
    size_t before_wrap = MIN(len, WINDOW_BYTES - socket->head);
    memcpy(out, window + socket->head, before_wrap);
    memcpy((uint8_t *)out + before_wrap, window, len - before_wrap);
    if (!peeks) {
        consume(socket, len);
    }
    return (ssize_t)len;
}

/* ---- closing ---- */

void socket_shut_down(struct socket *socket)
{
    if (socket->peer != 0 && !socket->is_shut_down) {
        add_segment(&world->sockets[socket->peer], 0);
    }
    socket->is_shut_down = true;
}

static void discard_undelivered(struct socket *socket)
{
    size_t kept = 0;
    socket->len = 0;
    while (kept < socket->segments_len && socket->segments[kept].arrival_ns != NEVER) {
        socket->len += socket->segments[kept++].len;
    }
    socket->segments_len = kept;
}

/* After a timeout or a power cut the other end is told nothing, and stays half open. */
static void disconnect(struct socket *socket)
{
    struct socket *peer = socket_at(socket->peer);
    if (peer != NULL) {
        if (socket_error(socket) != 0 || (socket->family == AF_INET && world->machines[socket->machine].is_off)) {
            discard_undelivered(peer);
        } else {
            socket_shut_down(socket);
        }
        peer->peer = 0;
        wake_poller(peer->poller, world->now_ns);
    }
    socket->peer = 0;
    socket->state = SOCKET_FREE;
}

void socket_close(struct socket *socket)
{
    while (socket->state == SOCKET_LISTENING && socket->next_pending != 0) {
        disconnect(socket_accept(socket));
    }
    disconnect(socket);
}

void network_close_all(int process)
{
    for (int i = 1; i < world->sockets_end; i++) {
        if (world->sockets[i].process == process) {
            disconnect(&world->sockets[i]);
        }
    }
}

/* ---- faults ---- */

static void resume(struct socket *socket)
{
    for (size_t i = 0; i < socket->segments_len; i++) {
        struct segment *segment = &socket->segments[i];
        if (segment->arrival_ns == NEVER) {
            segment->arrival_ns = transmit(socket, segment->len);
            segment->arrival_ns += random_below(RETRANSMIT_NS_MAX);
            wake_poller(socket->poller, segment->arrival_ns);
        }
    }
    if (socket->has_unacknowledged && socket_error(socket) == 0) {
        socket->has_unacknowledged = false;
        socket->error_ns = NEVER;
        expect_response(socket);
    }
}

void network_resume(void)
{
    for (int i = 1; i < world->sockets_end; i++) {
        if (world->sockets[i].state == SOCKET_OPEN && has_round_trip(&world->sockets[i])) {
            resume(&world->sockets[i]);
        }
    }
}

EXPORT void simulation_set_route(int from, int to, bool drops_packets, bool drops_dialed, int64_t delay_ns,
                                 int64_t bytes_per_s)
{
    world->routes[from][to] = (struct route){.drops_packets = drops_packets,
                                             .drops_dialed = drops_dialed,
                                             .delay_ns = delay_ns,
                                             .bytes_per_s = bytes_per_s,
                                             .sent_bytes = world->routes[from][to].sent_bytes};
    network_resume();
}

EXPORT int64_t simulation_sent_bytes(int from, int to)
{
    return world->routes[from][to].sent_bytes;
}

/* Resets the machine's connections to other nodes, at both ends. */
EXPORT void simulation_reset_connections(int machine)
{
    for (int i = 1; i < world->sockets_end; i++) {
        struct socket *socket = &world->sockets[i];
        if (socket->state == SOCKET_OPEN && socket->family == AF_INET && socket->machine != DRIVER_MACHINE &&
            socket->remote_machine != DRIVER_MACHINE &&
            (socket->machine == machine || socket->remote_machine == machine)) {
            fail_at(socket, ECONNRESET, world->now_ns);
        }
    }
}

/* Resets the driver's connections to this port, at both ends. */
EXPORT void simulation_reset_clients(unsigned port)
{
    for (int i = 1; i < world->sockets_end; i++) {
        struct socket *socket = &world->sockets[i];
        if (socket->state == SOCKET_OPEN && socket->process == DRIVER_PROCESS && socket->remote_port == port &&
            socket->peer != 0) {
            fail_at(socket, ECONNRESET, world->now_ns);
            fail_at(&world->sockets[socket->peer], ECONNRESET, world->now_ns);
        }
    }
}
