/* An HTTP/2 connection on a socket pair, in virtual time. The input is a list of steps: frames, raw bytes, pauses of
 * the client, the passing of time, late responses, a shutdown. Each request must be within its limits, have no line
 * break in a header, and end exactly once; in the end no timer and no memory is left. */
#include <sys/socket.h>
#include <unistd.h>

#include "node/http/http2.h"
#include "node/http/server.h"
#include "node/net/conn_inner.h"
#include "tests/fuzz/fuzz.h"

enum step { STEP_FRAME, STEP_RAW, STEP_BODY, STEP_TIME, STEP_WORK, STEP_PAUSE, STEP_STOP, STEPS };
enum { FRAME_DATA = 0, FRAME_HEADERS = 1, FRAME_RESET = 3, FRAME_SETTINGS = 4, FRAME_WINDOW_UPDATE = 8 };
enum { END_STREAM = 1, END_HEADERS = 4, FRAME_BYTES = 16384, BODY_LIMIT = 100000, OPEN_MAX = 128 };

static const uint8_t filler[FRAME_BYTES];

static struct {
    struct clock clock;
    int64_t now_ms;
    struct worker worker;
    struct server server;
    int client;
    bool is_paused;                   /* the client does not read */
    struct http_conn *open[OPEN_MAX]; /* requests without a complete response; those with data are streams */
    size_t open_len;
} world;

/* ---- the handler: /s streams, /h waits, and all else is answered at once ---- */

static void forget(void *ctx, struct http_conn *conn)
{
    size_t i = 0;
    (void)ctx;
    while (i < world.open_len && world.open[i] != conn) {
        i++;
    }
    CHECK(i < world.open_len);
    world.open[i] = world.open[--world.open_len];
}

static bool has_line_break(struct bytes text)
{
    return text.len > 0 && (memchr(text.ptr, '\r', text.len) != NULL || memchr(text.ptr, '\n', text.len) != NULL);
}

static void on_request(void *ctx, struct http_conn *conn, struct http_request *request)
{
    const struct http_reply reply = {.status = 200, .headers = BYTES_LIT("X-A: b\r\n"), .body = request->body};
    CHECK(request->body.len <= BODY_LIMIT && !has_line_break(request->target));
    for (size_t i = 0; i < request->headers_len; i++) {
        CHECK(!has_line_break(bytes_of(request->head + request->headers[i].value, request->headers[i].value_len)));
    }
    if (bytes_is(request->path, "/s") && request->method != METHOD_HEAD) {
        http_conn_set_data(conn, ctx);
        http_stream_begin(conn, &reply);
    } else if (!bytes_is(request->path, "/h")) {
        http_reply(conn, &reply);
        return;
    }
    CHECK(world.open_len < OPEN_MAX);
    world.open[world.open_len++] = conn;
}

static void on_bad(void *ctx, struct http_conn *conn, struct http_request *request, enum err err)
{
    (void)ctx;
    (void)http_header(request, "origin");
    http_reply(conn, &(struct http_reply){.status = err_status(err), .body = bytes_str(err_title(err))});
}

static void on_taken(void *ctx, struct http_conn *conn)
{
    (void)ctx;
    CHECK(http_stream_pending(conn) == 0);
}

static size_t body_limit(void *ctx, const struct http_conn *conn, const struct http_request *request)
{
    (void)ctx;
    (void)conn;
    (void)request;
    return BODY_LIMIT;
}

/* Writes to an open response, or ends it. */
static void work(size_t which, size_t len)
{
    struct http_conn *conn = world.open[which % world.open_len];
    bool is_stream = http_conn_data(conn) != NULL;
    if (is_stream && len > 0) {
        http_stream_write(conn, bytes_of(filler, len));
        return;
    }
    forget(NULL, conn);
    if (is_stream) {
        http_stream_end(conn, 1000);
    } else {
        http_reply(conn, &(struct http_reply){.status = 200, .body = bytes_of(filler, len)});
    }
}

/* ---- the client and the loop ---- */

static int64_t wall_ms(struct clock *clock)
{
    (void)clock;
    return world.now_ms;
}

static int64_t boot_ns(struct clock *clock)
{
    return wall_ms(clock) * 1000000;
}

static void turn(void)
{
    static uint8_t sink[1 << 16];
    (void)uv_run(&world.worker.loop, UV_RUN_NOWAIT);
    (void)uv_run(&world.worker.loop, UV_RUN_NOWAIT); /* handles what the first has read */
    world.worker.now_ms = world.now_ms;
    timers_run(&world.worker.timers, world.now_ms);
    while (!world.is_paused && recv(world.client, sink, sizeof sink, MSG_DONTWAIT) > 0) {
    }
}

static void send_bytes(struct bytes bytes)
{
    (void)send(world.client, bytes.ptr, bytes.len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void send_frame(uint64_t type, uint64_t flags, uint64_t stream, struct bytes payload)
{
    const uint8_t head[] = {
        0, (uint8_t)(payload.len >> 8), (uint8_t)payload.len, (uint8_t)type, (uint8_t)flags, 0, 0, 0, (uint8_t)stream};
    send_bytes(bytes_of(head, sizeof head));
    send_bytes(payload);
}

static struct bytes take_payload(struct bytes *input)
{
    size_t wanted = fuzz_take(input, 1);
    struct bytes payload = bytes_of(input->ptr, wanted < input->len ? wanted : input->len);
    *input = bytes_of(input->ptr + payload.len, input->len - payload.len);
    return payload;
}

/* A step is its kind and one argument; a frame has its flags, stream and payload behind that. */
static void play_step(struct bytes *input)
{
    uint64_t step = fuzz_take(input, 1) % STEPS, argument = fuzz_take(input, 1);
    if (step == STEP_FRAME) {
        uint64_t flags = fuzz_take(input, 1), stream = fuzz_take(input, 1);
        send_frame(argument, flags, stream, take_payload(input));
    } else if (step == STEP_RAW) {
        send_bytes(take_payload(input));
    } else if (step == STEP_BODY) {
        send_frame(FRAME_DATA, 0, argument, bytes_of(filler, sizeof filler));
    } else if (step == STEP_TIME) {
        world.now_ms += (int64_t)argument * 400;
    } else if (step == STEP_WORK && world.open_len > 0) {
        work(argument, fuzz_take(input, 1) * (FRAME_BYTES / 256));
    } else if (step == STEP_PAUSE) {
        world.is_paused = !world.is_paused;
    } else if (step == STEP_STOP) {
        server_drain(&world.server);
        server_stop_idle(&world.server);
    }
}

static void connect_client(struct http_handler *handler)
{
    int pair[2], small = 4096;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
    (void)setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &small, sizeof small);
    world.client = pair[0];
    struct conn *conn = server_add_conn(&world.server, true);
    const struct service service = http_service(handler, NULL);
    CHECK(uv_pipe_open(&conn->uv.pipe, pair[1]) == 0);
    conn_open(conn, &service);
    conn_begin(conn);
    send_bytes(BYTES_LIT("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    send_frame(FRAME_SETTINGS, 0, 0, BYTES_LIT(""));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct http_handler handler = {.request = on_request,
                                   .body_limit = body_limit,
                                   .bad = on_bad,
                                   .gone = forget,
                                   .taken = on_taken,
                                   .ctx = &world,
                                   .http2 = &http2_protocol};
    world.clock = (struct clock){wall_ms, boot_ns};
    world.now_ms = 1000000;
    world.is_paused = false;
    worker_init(&world.worker, 0, &world.clock, NULL);
    server_init(&world.server, &world.worker, 1);
    connect_client(&handler);
    for (struct bytes input = bytes_of(data, len); input.len > 0;) {
        play_step(&input);
        turn();
    }
    server_close(&world.server);
    CHECK(world.open_len == 0 && timers_next(&world.worker.timers) == INT64_MAX);
    worker_stop(&world.worker);
    (void)uv_run(&world.worker.loop, UV_RUN_DEFAULT);
    for (enum memory_pool pool = 0; pool < MEMORY_POOLS; pool++) {
        CHECK(memory_pool_used(pool) == 0);
    }
    worker_close(&world.worker);
    (void)close(world.client);
    return 0;
}

/* ---- seeds ---- */

static void add_frame(struct buf *seed, uint8_t type, uint8_t flags, uint8_t stream, struct bytes payload)
{
    const uint8_t step[] = {STEP_FRAME, type, flags, stream, (uint8_t)payload.len};
    buf_add(seed, step, sizeof step);
    buf_add_bytes(seed, payload);
}

static void write_seed(const char *name, uint8_t flags, struct bytes fields, struct bytes steps)
{
    struct buf seed = {0};
    add_frame(&seed, FRAME_HEADERS, flags, 1, fields);
    add_frame(&seed, FRAME_HEADERS, END_HEADERS | END_STREAM, 3, BYTES_LIT("\x82\x86\x01\x01x\x04\x02/h"));
    buf_add_bytes(&seed, steps);
    add_frame(&seed, FRAME_DATA, END_STREAM, 1, BYTES_LIT("x"));
    add_frame(&seed, FRAME_WINDOW_UPDATE, 0, 1, BYTES_LIT("\0\1\0\0"));
    add_frame(&seed, FRAME_RESET, 0, 3, BYTES_LIT("\0\0\0\x08"));
    fuzz_seed(name, buf_bytes(&seed));
    buf_free(&seed);
}

/* The fields are in HPACK: the method, the scheme, the authority x, a path, and further ones. */
int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    const uint8_t whole = END_HEADERS | END_STREAM;
    (void)argc;
    (void)argv;
    if (fuzz_wants_seeds()) {
        write_seed("cookies", whole, BYTES_LIT("\x82\x86\x01\x01x\x84\x60\x03x=1\x60\x03y=2"), BYTES_LIT("\4\0\1"));
        write_seed("upload", END_HEADERS, BYTES_LIT("\x83\x86\x01\x01x\x84"), BYTES_LIT("\2\1\2\1\2\1\2\1\2\1"));
        write_seed("late_body", END_HEADERS, BYTES_LIT("\x83\x86\x01\x01x\x84"), BYTES_LIT("\3\xff\3\xff"));
        write_seed("stream", whole, BYTES_LIT("\x82\x86\x01\x01x\x04\x02/s"),
                   BYTES_LIT("\5\0\4\0\xff\4\0\xff\4\0\xff\4\0\xff\4\0\xff\5\0\4\0\0"));
        write_seed("stop", whole, BYTES_LIT("\x82\x86\x01\x01x\x04\x02/w"), BYTES_LIT("\6\0\3\1\4\0\1"));
        fuzz_seeds_end();
    }
    return 0;
}
