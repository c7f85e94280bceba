/* Streams over a protocol of this test. A client listens to as many channels as it names, on one connection. */
#include "node/time/stamp.h"
#include "tests/support/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/api/streams/stream_hub.h"
#include "node/api/streams/streams.h"
#include "node/base/memo.h"
#include "node/core/damage.h"
#include "node/core/revocations.h"
#include "node/core/upgrade.h"
#include "node/partition/partition.h"
#include "node/remote/fetch.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"

enum {
    CHANNELS = 10,
    CLIENTS = 40,
    READ_NS = 200 * 1000,
    TURN_READS = 3 /* reads that fit into a turn's time */,
    TURN_NS = 10 * 1000
};

struct channel {
    struct id id;
    uint64_t newest;
};

static struct {
    struct node node;
    struct node_worker worker;
    struct partition system;
    struct turn_hook hook;
    struct channel channels[CHANNELS];
    int64_t now_ns;
    unsigned reads;
    struct bytes shared; /* each read of all channels adds this to the memo */
    size_t memo_bytes_max;
    struct channel other; /* a source of all channels watches it too, if it has an id */
    bool was_woken_by_others;
    unsigned port;
    struct client *newest;
} fixture;

/* ---- the node: one worker in this thread, and a clock that moves when a channel is read ---- */

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return fixture.now_ns;
}

static int64_t wall_ms(struct clock *clock)
{
    return test_wall(boot_ns(clock) / 1000000);
}

static struct clock virtual_clock = {wall_ms, boot_ns};

static void turn_end(struct worker *worker, struct turn_hook *hook)
{
    (void)worker;
    (void)hook;
    watches_turn_end(&fixture.worker);
    streams_turn_end(&fixture.worker);
}

static void turn(void)
{
    fixture.now_ns += TURN_NS;
    (void)uv_run(&fixture.worker.worker.loop, UV_RUN_NOWAIT);
}

/* A client may listen to one channel, or to all of them by one source, of which it is told how often any is read, and
 * which ones may have news. */
struct channel_in {
    struct fieldset set;
    int64_t channel;
};
static const struct field channel_fields[] = {FIELD_INT(1, channel_in, channel, 0, CHANNELS, 0), FIELDS_END};

static bool channel_id(const void *in, size_t n, struct id *out)
{
    const struct channel_in *input = in;
    bool all = input->channel == CHANNELS;
    *out = fixture.channels[all && n < CHANNELS ? (int64_t)n : input->channel % CHANNELS].id;
    return n < (all ? CHANNELS : 1);
}

static enum err channel_read(struct query_context *ctx, const void *in, uint64_t *cursor, size_t room, struct buf *out)
{
    int64_t number = ((const struct channel_in *)in)->channel;
    if (number == CHANNELS) {
        fixture.reads++;
        if (fixture.shared.len > 0) {
            memo_add(ctx->stream->memo, bytes_of(cursor, sizeof *cursor), fixture.shared);
            fixture.memo_bytes_max = MAX(fixture.memo_bytes_max, ctx->stream->memo->held);
        }
        ctx->stream->watches_others = *cursor == 0 && !id_is_none(fixture.other.id);
        ctx->stream->others = id_bytes(&fixture.other.id);
        fixture.was_woken_by_others = ctx->stream->is_woken_by_others;
        buf_printf(out, "all:%d:%llx ", (int)++*cursor, (unsigned long long)ctx->stream->woken);
        return OK;
    }
    const struct channel *channel = &fixture.channels[number];
    fixture.now_ns += READ_NS;
    fixture.reads++;
    while (*cursor < channel->newest && out->len < room) {
        buf_printf(out, "%d:%d ", (int)(channel - fixture.channels), (int)++*cursor);
    }
    return OK;
}

static const struct op channel_op = {.type = OP_STREAM,
                                     .in = channel_fields,
                                     .in_size = sizeof(struct channel_in),
                                     .watches = channel_id,
                                     .stream = channel_read};

static void post_to(struct channel *channel)
{
    channel->newest++;
    watch_notice(&fixture.node, 1, id_bytes(&channel->id));
    watch_shown(&fixture.node);
}

/* The same channel, as a source that is asked at intervals. */
enum { CASUAL = 6, EVERY_MS = 3000 };
static const struct op casual_op = {.type = OP_STREAM,
                                    .in = channel_fields,
                                    .in_size = sizeof(struct channel_in),
                                    .watches = channel_id,
                                    .stream = channel_read,
                                    .every_ms = EVERY_MS};

/* ---- the protocol: each digit from the client names a channel to hear, or one to hear no more; "a" is one source for
 * all channels ---- */

struct client {
    struct stream stream;
    struct stream_source *sources[CHANNELS + 1];
};

static void write_events(struct stream *stream, void *tag, struct bytes events)
{
    const struct client *client = container_of(stream, struct client, stream);
    assert_non_null(*(struct stream_source *const *)tag);
    assert_true((struct stream_source *const *)tag >= client->sources);
    buf_add_bytes(conn_out(stream->conn), events);
}

static void ended(struct stream *stream)
{
    conn_close(stream->conn);
}

static void *open_stream(struct conn *conn, const struct service *service)
{
    struct client *client = mem_zalloc(sizeof *client);
    struct stream *stream = &client->stream;
    (void)service;
    fixture.newest = client;
    *stream =
        (struct stream){.worker = &fixture.worker, .conn = conn, .local = true, .write = write_events, .ended = ended};
    stream->claims.account = fixture.channels[0].id;
    stream->claims.jti = id_make(stamp_now(&fixture.node).now_ms, 0, 1);
    stream->claims.lifetime_s = LIMIT_ACCESS_TOKEN_S;
    assert_int_equal(stream_open(stream), OK);
    return client;
}

static int64_t on_input(void *self, struct bytes data)
{
    struct client *client = self;
    struct channel_in in = {{0}};
    FIELD_SET(channel_fields, &in, struct channel_in, channel, data.ptr[0] == 'a' ? CHANNELS : data.ptr[0] - '0');
    struct stream_source **source = &client->sources[in.channel];
    if (*source != NULL) {
        stream_remove(*source);
        *source = NULL;
        fixture.reads++; /* whoever waits for the client to be heard goes by this */
    } else {
        uint64_t cursor = in.channel == CHANNELS ? 0 : fixture.channels[in.channel].newest;
        const struct op *op = in.channel == CASUAL ? &casual_op : &channel_op;
        *source = stream_add(&client->stream, NULL, op, &in, cursor, source);
    }
    conn_skip(client->stream.conn, 1);
    return 0;
}

static bool on_left(void *self)
{
    (void)self;
    return true;
}

static void on_taken(void *self)
{
    struct client *client = self;
    stream_taken(&client->stream);
}

static void on_closed(void *self)
{
    struct client *client = self;
    stream_close(&client->stream);
    free(client);
}

static const struct protocol channels_protocol = {
    .open = open_stream, .input = on_input, .left = on_left, .taken = on_taken, .closed = on_closed, .duplex = true};

/* ---- the fixture ---- */

static int begin(void **state)
{
    struct node *node = &fixture.node;
    struct node_worker *worker = &fixture.worker;
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    fixture.now_ns = 1000LL * 1000 * 1000 * 1000;
    node->clock = &virtual_clock;
    node->workers = worker;
    node->workers_len = 1;
    node->damage = damage_new(1);
    node->revocations = revocations_new();
    modules_create(node, (struct module *[]){&clocks_module, &stream_hub_module, &watch_module, &fetch_module,
                                             &cold_reads_module, &upgrade_module, NULL});
    node->partitions = &fixture.system;
    worker_init(&worker->worker, 0, node->clock, NULL);
    worker->node = node;
    worker->commit_notices_said_ms = INT64_MAX / 2; /* there are no other nodes that need notices */
    worker->watches = watches_new();
    worker->streams = streams_new(worker);
    modules_worker_create(worker);
    for (unsigned i = 0; i < CHANNELS; i++) {
        fixture.channels[i] = (struct channel){.id = id_make(1, 0, i + 1)};
    }
    struct service service = {.protocol = &channels_protocol};
    server_init(&worker->server, &worker->worker, LIMIT_CONNECTIONS);
    fixture.hook.run = turn_end;
    worker_add_hook(&worker->worker, &fixture.hook);
    assert_int_equal(server_listen(&worker->server, "127.0.0.1:0", &service, &fixture.port), OK);
    return 0;
}

static int end(void **state)
{
    struct node_worker *worker = &fixture.worker;
    (void)state;
    server_close(&worker->server);
    streams_stop(worker);
    worker_stop(&worker->worker);
    (void)uv_run(&worker->worker.loop, UV_RUN_DEFAULT);
    worker_close(&worker->worker);
    streams_free(worker->streams);
    modules_worker_destroy(worker);
    watches_free(worker->watches);
    modules_destroy(&fixture.node);
    revocations_free(fixture.node.revocations);
    damage_free(fixture.node.damage);
    return 0;
}

/* Connects, names the channels, and waits until the stream listens to them. */
static int client(const char *channels)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)fixture.port)};
    unsigned reads = fixture.reads + (unsigned)strlen(channels);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(send(fd, channels, strlen(channels), 0), strlen(channels));
    while (fixture.reads < reads) {
        turn();
    }
    return fd;
}

static void hear(int fd, const char *text)
{
    char got[64] = "";
    size_t len = 0;
    while (len < strlen(text)) {
        turn();
        ssize_t n = recv(fd, got + len, sizeof got - 1 - len, MSG_DONTWAIT);
        len += n > 0 ? (size_t)n : 0;
    }
    assert_string_equal(got, text);
}

/* ---- tests ---- */

/* Until it was heard. */
static void say(int fd, const char *channel)
{
    unsigned reads = fixture.reads;
    assert_int_equal(send(fd, channel, 1, 0), 1);
    while (fixture.reads == reads) {
        turn();
    }
}

static void test_one_stream_listens_to_many_channels(void **state)
{
    (void)state;
    int both = client("12"), one = client("2");
    post_to(&fixture.channels[1]);
    hear(both, "1:1 ");
    post_to(&fixture.channels[2]);
    post_to(&fixture.channels[2]);
    hear(both, "2:1 2:2 ");
    hear(one, "2:1 2:2 ");
    int later = client("1");
    say(one, "3");
    post_to(&fixture.channels[3]);
    hear(one, "3:1 ");
    post_to(&fixture.channels[1]);
    hear(later, "1:2 ");
    hear(both, "1:2 ");
    assert_int_equal(close(both) | close(one) | close(later), 0);
}

/* Touches the ids one after the other, before the source reads. */
static bool is_woken_by_others(struct channel *first, struct channel *second)
{
    const unsigned reads = fixture.reads;
    post_to(first);
    watches_turn_end(&fixture.worker);
    post_to(second);
    while (fixture.reads == reads) {
        turn();
    }
    return fixture.was_woken_by_others;
}

static void test_other_ids_hide_no_touch_of_the_first(void **state)
{
    struct channel *own = &fixture.channels[0], *other = &fixture.other;
    (void)state;
    other->id = id_make(1, 0, CHANNELS + 1);
    int all = client("a");
    hear(all, "all:1:ffffffffffffffff all:2:1 ");
    assert_true(is_woken_by_others(other, other));
    assert_false(is_woken_by_others(own, other));
    assert_true(is_woken_by_others(other, &fixture.channels[1]));
    assert_false(is_woken_by_others(other, own));
    assert_int_equal(close(all), 0);
}

static void test_a_source_may_watch_many_ids(void **state)
{
    (void)state;
    int all = client("a");
    hear(all, "all:1:ffffffffffffffff ");
    post_to(&fixture.channels[3]);
    hear(all, "all:2:8 ");
    post_to(&fixture.channels[CHANNELS - 1]);
    hear(all, "all:3:200 ");
    assert_int_equal(close(all), 0);
}

static void test_a_source_is_removed(void **state)
{
    (void)state;
    int fd = client("12");
    post_to(&fixture.channels[1]);
    hear(fd, "1:1 ");
    say(fd, "1");
    post_to(&fixture.channels[1]);
    post_to(&fixture.channels[2]);
    hear(fd, "2:1 ");
    say(fd, "1"); /* again, from now on */
    post_to(&fixture.channels[1]);
    hear(fd, "1:3 ");
    assert_int_equal(close(fd), 0);
}

static void test_streams_have_a_bounded_part_of_a_turn(void **state)
{
    int clients[CLIENTS];
    (void)state;
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = client("5");
    }
    post_to(&fixture.channels[5]);
    for (unsigned done = 0, turns = 0; done < CLIENTS; turns++) {
        unsigned before = fixture.reads;
        turn();
        assert_true(fixture.reads - before <= TURN_READS);
        assert_true(turns < 2 * CLIENTS);
        done += fixture.reads - before;
    }
    for (int i = 0; i < CLIENTS; i++) {
        hear(clients[i], "5:1 ");
        assert_int_equal(close(clients[i]), 0);
    }
}

/* However much there is to tell them, they get a twentieth of the time, and only after the others. */
static void test_casual_sources_give_way(void **state)
{
    enum { CASUALS = 10, PASS_MS = 1000, SLICE = 3 /* reads that fit into a twentieth of 10 ms */ };
    int casual[CASUALS], other = client("5");
    (void)state;
    for (int i = 0; i < CASUALS; i++) {
        casual[i] = client("6");
    }
    unsigned reads = fixture.reads;
    for (int64_t until_ns = fixture.now_ns + PASS_MS * 1000LL * 1000; fixture.now_ns < until_ns;) {
        post_to(&fixture.channels[CASUAL]);
        for (int i = 0; i < 100; i++) {
            turn();
        }
    }
    assert_in_range(fixture.reads - reads, SLICE * PASS_MS / 10 * 8 / 10, SLICE * (PASS_MS / 10 + 1));
    post_to(&fixture.channels[5]);
    hear(other, "5:1 ");
    for (int i = 0; i < CASUALS; i++) {
        assert_int_equal(close(casual[i]), 0);
    }
    assert_int_equal(close(other), 0);
}

/* As a request does that had to wait for another node: it writes outside the connection's own input handling. */
static void check_late_output_is_sent(size_t len, const char *channels)
{
    enum { TURNS_MAX = 10000 }; /* far less virtual time than any timer needs */
    static char got[2 * LIMIT_STREAM_BYTES];
    int fd = client("1");
    struct client *owner = fixture.newest;
    size_t received = 0;
    stream_close(&owner->stream);
    assert_int_equal(stream_open(&owner->stream), OK);
    if (channels[0] != 0) {
        struct channel_in in = {.set.has = 1, .channel = channels[0] - '0'};
        owner->sources[0] = stream_add(&owner->stream, NULL, &channel_op, &in, 0, &owner->sources[0]);
    }
    buf_add(conn_out(owner->stream.conn), got, len);
    for (int i = 0; i < TURNS_MAX && received < len; i++) {
        turn();
        ssize_t n = recv(fd, got, sizeof got, MSG_DONTWAIT);
        received += n > 0 ? (size_t)n : 0;
    }
    assert_int_equal(received, len);
    assert_int_equal(close(fd), 0);
}

static void test_first_output_is_sent_although_it_leaves_no_room(void **state)
{
    (void)state;
    check_late_output_is_sent(LIMIT_STREAM_BYTES, "2");
}

static void test_first_output_is_sent_without_a_source(void **state)
{
    (void)state;
    check_late_output_is_sent(100, "");
}

/* Streams share what they read until the next commit, and there may be none for long. */
static void test_what_streams_share_is_bounded_without_a_commit(void **state)
{
    (void)state;
    static uint8_t shared[LIMIT_MEMO_BYTES / 4];
    int all = client("a");
    hear(all, "all:1:ffffffffffffffff ");
    fixture.shared = bytes_of(shared, sizeof shared);
    for (int n = 2; n < 14; n++) {
        char text[32];
        (void)snprintf(text, sizeof text, "all:%d:1 ", n);
        post_to(&fixture.channels[0]);
        hear(all, text);
    }
    fixture.shared = BYTES_NONE;
    assert_in_range(fixture.memo_bytes_max, LIMIT_MEMO_BYTES, LIMIT_MEMO_BYTES + sizeof shared);
    assert_int_equal(close(all), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_one_stream_listens_to_many_channels, begin, end),
        cmocka_unit_test_setup_teardown(test_other_ids_hide_no_touch_of_the_first, begin, end),
        cmocka_unit_test_setup_teardown(test_a_source_may_watch_many_ids, begin, end),
        cmocka_unit_test_setup_teardown(test_a_source_is_removed, begin, end),
        cmocka_unit_test_setup_teardown(test_first_output_is_sent_although_it_leaves_no_room, begin, end),
        cmocka_unit_test_setup_teardown(test_first_output_is_sent_without_a_source, begin, end),
        cmocka_unit_test_setup_teardown(test_streams_have_a_bounded_part_of_a_turn, begin, end),
        cmocka_unit_test_setup_teardown(test_what_streams_share_is_bounded_without_a_commit, begin, end),
        cmocka_unit_test_setup_teardown(test_casual_sources_give_way, begin, end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
