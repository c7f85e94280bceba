/* A third protocol beside HTTP and beanstalkd's: the server sends back each line. A client enters it by an Upgrade from
 * HTTP. Both sides send at any time, and a line that takes time delays those behind it. */
#include "tests/support/test.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/http/server.h"

enum { REST_MS = 60000, HURRY_MS = 50, SLOW_MS = 20, PATIENCE_S = 60 };
enum { BIG = 1 << 20, BIG_LINES = 8 };

struct lines {
    struct conn *conn;
    struct timer timer;
};

static struct {
    struct worker worker;
    struct server server;
    struct http_handler handler;
    unsigned port;
    atomic_int open;
    atomic_bool stands;
} fixture;

/* ---- the protocol ---- */

static void on_slow(struct timer *timer)
{
    struct lines *lines = container_of(timer, struct lines, timer);
    buf_add_lit(conn_out(lines->conn), "slow, done\n");
    conn_release(lines->conn);
}

static void *lines_open(struct conn *conn, const struct service *service)
{
    struct lines *lines = mem_zalloc(sizeof *lines);
    (void)service;
    lines->conn = conn;
    lines->timer.fire = on_slow;
    atomic_fetch_add(&fixture.open, 1);
    buf_add_lit(conn_out(conn), "hello\n");
    return lines;
}

static int64_t lines_input(void *self, struct bytes data)
{
    struct lines *lines = self;
    const uint8_t *end = memchr(data.ptr, '\n', data.len);
    if (end == NULL) {
        return data.ptr[0] == '!' ? HURRY_MS : REST_MS;
    }
    struct bytes line = bytes_of(data.ptr, (size_t)(end - data.ptr) + 1);
    struct buf *out = conn_out(lines->conn);
    if (bytes_is(line, "slow\n")) {
        conn_hold(lines->conn, line.len);
        worker_timer(conn_worker(lines->conn), &lines->timer, SLOW_MS);
        return 0;
    }
    if (bytes_is(line, "big\n")) {
        memset(buf_room(out, BIG), 'x', BIG);
        out->len += BIG;
    }
    buf_add_bytes(out, line);
    conn_skip(lines->conn, line.len);
    return 0;
}

static bool lines_left(void *self)
{
    (void)self;
    return false;
}

static void lines_stop(void *self, struct bytes data)
{
    struct lines *lines = self;
    (void)data;
    buf_add_lit(conn_out(lines->conn), "bye\n");
    conn_end(lines->conn, CONN_CLOSE, LIMIT_SEND_MS);
}

static void lines_closed(void *self)
{
    struct lines *lines = self;
    timers_clear(&fixture.worker.timers, &lines->timer);
    atomic_fetch_sub(&fixture.open, 1);
    free(lines);
}

static const struct protocol lines_protocol = {.open = lines_open,
                                               .input = lines_input,
                                               .left = lines_left,
                                               .stop = lines_stop,
                                               .closed = lines_closed,
                                               .duplex = true};

/* ---- HTTP beside it ---- */

static void on_request(void *ctx, struct http_conn *conn, struct http_request *request)
{
    (void)ctx;
    if (bytes_is(http_header(request, "upgrade"), "lines")) {
        struct service service = {.protocol = &lines_protocol};
        http_upgrade(conn, BYTES_LIT("Upgrade: lines\r\n"), &service);
        return;
    }
    struct http_reply reply = {.status = 200, .type = BYTES_LIT("text/plain"), .body = BYTES_LIT("http")};
    http_reply(conn, &reply);
}

static void on_bad(void *ctx, struct http_conn *conn, struct http_request *request, enum err err)
{
    (void)ctx;
    (void)request;
    struct http_reply reply = {.status = err_status(err)};
    http_reply(conn, &reply);
}

static void on_gone(void *ctx, struct http_conn *conn)
{
    (void)ctx;
    (void)conn;
}

/* ---- the fixture ---- */

static int begin(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    worker_init(&fixture.worker, 0, clock_system(), NULL);
    fixture.handler = (struct http_handler){.request = on_request, .bad = on_bad, .gone = on_gone};
    struct service service = http_service(&fixture.handler, NULL);
    server_init(&fixture.server, &fixture.worker, LIMIT_CONNECTIONS);
    assert_int_equal(server_listen(&fixture.server, "127.0.0.1:0", &service, &fixture.port), OK);
    worker_start(&fixture.worker);
    return 0;
}

static void drain(struct worker *worker, struct worker_message *message)
{
    (void)worker;
    free(message);
    server_drain(&fixture.server);
}

static void stop_idle(struct worker *worker, struct worker_message *message)
{
    (void)worker;
    free(message);
    server_stop_idle(&fixture.server);
}

static void close_all(struct worker *worker, struct worker_message *message)
{
    (void)worker;
    free(message);
    server_close(&fixture.server);
}

static void post(void (*run)(struct worker *, struct worker_message *))
{
    struct worker_message *message = mem_zalloc(sizeof *message);
    message->run = run;
    worker_post(&fixture.worker, message);
}

static int end(void **state)
{
    (void)state;
    post(close_all);
    worker_stop(&fixture.worker);
    worker_join(&fixture.worker);
    assert_int_equal(atomic_load(&fixture.open), 0);
    worker_close(&fixture.worker);
    return 0;
}

/* ---- the client ---- */

static int client(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)fixture.port)};
    struct timeval patience = {.tv_sec = PATIENCE_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void say(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

/* libuv 1.45 and later use io_uring. The end of the previous test's ring interrupts this thread, as a signal would. */
static size_t receive(int fd, char *out, size_t len)
{
    size_t got = 0;
    for (ssize_t n = -1; got < len && n != 0; got += n > 0 ? (size_t)n : 0) {
        n = recv(fd, out + got, len - got, 0);
        assert_true(n >= 0 || errno == EINTR);
    }
    return got;
}

/* The next bytes must be exactly this text. */
static void hear(int fd, const char *text)
{
    char got[256] = "";
    assert_true(strlen(text) < sizeof got);
    assert_int_equal(receive(fd, got, strlen(text)), strlen(text));
    assert_string_equal(got, text);
}

static void hear_end(int fd)
{
    char more;
    assert_int_equal(receive(fd, &more, 1), 0);
    assert_int_equal(close(fd), 0);
}

#define UPGRADE "GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: lines\r\n\r\n"
#define SWITCHED "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: lines\r\n\r\nhello\n"

/* ---- tests ---- */

static void test_upgrade(void **state)
{
    (void)state;
    int fd = client();
    say(fd, UPGRADE "behind the request\nin pie");
    hear(fd, SWITCHED "behind the request\n");
    say(fd, "ces\n");
    hear(fd, "in pieces\n");
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    hear_end(fd);
}

static void test_a_line_that_takes_time_holds_up_those_behind_it(void **state)
{
    (void)state;
    int fd = client();
    say(fd, UPGRADE "a\nslow\nb\n");
    hear(fd, SWITCHED "a\nslow, done\nb\n");
    say(fd, "slow\n");
    say(fd, "c\n");
    hear(fd, "slow, done\nc\n");
    assert_int_equal(close(fd), 0);
}

/* Writes more than the kernel takes for a client that reads nothing. The server must still hear this client. */
static void test_both_ways(void **state)
{
    (void)state;
    int fd = client();
    char *got = malloc(BIG);
    say(fd, UPGRADE);
    hear(fd, SWITCHED);
    for (int i = 0; i < BIG_LINES; i++) {
        say(fd, "big\n");
    }
    say(fd, "last\n");
    for (int i = 0; i < BIG_LINES; i++) {
        assert_int_equal(receive(fd, got, BIG), BIG);
        hear(fd, "big\n");
    }
    hear(fd, "last\n");
    free(got);
    assert_int_equal(close(fd), 0);
}

static void test_half_a_line_has_its_time(void **state)
{
    (void)state;
    int fd = client();
    say(fd, UPGRADE "!half");
    hear(fd, SWITCHED);
    hear_end(fd);
}

static void stand_still(struct worker *worker, struct worker_message *message)
{
    (void)worker;
    free(message);
    atomic_store(&fixture.stands, true);
    for (int ms = 0; ms < PATIENCE_S * 1000 && atomic_load(&fixture.stands); ms++) {
        (void)usleep(1000);
    }
}

/* They send while the worker stands still, so one turn finds them all. Some have closed their side by then. */
static void test_more_clients_at_once_than_a_round_has(void **state)
{
    (void)state;
    int fds[2 * SERVER_ROUND + 3];
    char line[32];
    for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
        say(fds[i] = client(), UPGRADE);
        hear(fds[i], SWITCHED);
    }
    post(stand_still);
    for (int ms = 0; ms < PATIENCE_S * 1000 && !atomic_load(&fixture.stands); ms++) {
        (void)usleep(1000);
    }
    for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
        (void)snprintf(line, sizeof line, "%s%zu\n", i % 3 == 0 ? "slow\n" : "", i);
        say(fds[i], line);
        assert_int_equal(i % 2 == 0 ? shutdown(fds[i], SHUT_WR) : 0, 0);
    }
    atomic_store(&fixture.stands, false);
    for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
        (void)snprintf(line, sizeof line, "%s%zu\n", i % 3 == 0 ? "slow, done\n" : "", i);
        hear(fds[i], line);
        assert_int_equal(i % 2 == 0 ? 0 : shutdown(fds[i], SHUT_WR), 0);
        hear_end(fds[i]);
    }
}

static void test_a_node_that_stops(void **state)
{
    (void)state;
    int lines = client(), http = client(), slow = client(), about = client();
    say(lines, UPGRADE);
    hear(lines, SWITCHED);
    say(slow, UPGRADE "slow\n");
    hear(slow, SWITCHED);
    post(drain);
    say(about, UPGRADE); /* it was about to send: it is answered, and ends with that */
    hear(about, SWITCHED "bye\n");
    hear_end(about);
    post(stop_idle);
    hear(lines, "bye\n");
    hear_end(lines);
    hear_end(http);
    hear(slow, "slow, done\nbye\n");
    hear_end(slow);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_upgrade, begin, end),
        cmocka_unit_test_setup_teardown(test_a_line_that_takes_time_holds_up_those_behind_it, begin, end),
        cmocka_unit_test_setup_teardown(test_both_ways, begin, end),
        cmocka_unit_test_setup_teardown(test_half_a_line_has_its_time, begin, end),
        cmocka_unit_test_setup_teardown(test_more_clients_at_once_than_a_round_has, begin, end),
        cmocka_unit_test_setup_teardown(test_a_node_that_stops, begin, end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
