/* Sends requests to servers on loopback, as the JSON plan on standard input says (core/loads.py, generate). */
#include <err.h>
#include <jansson.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sodium.h>
#include <sys/param.h>
#include <unistd.h>

#include "bench/latencies.h"
#include "bench/store_load/load.h"
#include "bench/uuid7.h"
#include "node/base/clock.h"
#include "node/bench/bench_latency.h"

enum { CLIENTS_MAX = 256, TEMPLATES_MAX = 16384, REQUEST_BYTES = 4096, READ_BYTES = 65536, NUMBER_DIGITS = 12 };
#define MS INT64_C(1000000)
#define RETRYING_PAUSE_NS (10 * MS)
#define OVERTIME_MAX_NS (60000 * MS)

struct request_template {
    int port, number_at, random_at, random_len, key_at, date_at; /* an offset of 0: there is no such part */
    const char *path;
    size_t len;
    uint8_t bytes[REQUEST_BYTES];
};

static struct {
    const struct store_protocol *protocol;
    struct request_template templates[TEMPLATES_MAX];
    size_t templates_len, links_len;
    int clients_len, rate, retry_ms; /* without retries, a failure is fatal */
    int in_bursts;                   /* at a fixed rate, all clients are due together */
    json_int_t number;
    struct bytes pool; /* of random text */
    struct store_client clients[CLIENTS_MAX];
    struct store_link links[CLIENTS_MAX];
    int64_t now_ns, end_ns, longest_wait_ns;
    struct bench_latency latency;
    struct buf samples; /* only at a fixed rate */
} load;

/* Returns the seconds. The plan is never freed, since the load points into it. */
static double read_plan(void)
{
    const struct store_protocol *const protocols[] = {&store_http, &store_resp, &store_grpc};
    const char *protocol = "", *pool = "", *hex = "";
    json_t *templates = NULL;
    double seconds = 0;
    bool is_valid =
        json_unpack(json_loadf(stdin, 0, NULL), "{ss sF si si si sI ss so sb}", "protocol", &protocol, "seconds",
                    &seconds, "clients", &load.clients_len, "rate", &load.rate, "retry_ms", &load.retry_ms, "number",
                    &load.number, "pool", &pool, "templates", &templates, "in_bursts", &load.in_bursts) == 0;
    for (size_t i = 0; i < ARRAY_LEN(protocols); i++) {
        if (strcmp(protocols[i]->name, protocol) == 0) {
            load.protocol = protocols[i];
        }
    }
    load.pool = bytes_str(pool);
    load.templates_len = json_array_size(templates);
    is_valid = is_valid && load.protocol != NULL && load.clients_len > 0 && load.clients_len <= CLIENTS_MAX &&
               load.templates_len > 0 && load.templates_len <= TEMPLATES_MAX && load.pool.len > REQUEST_BYTES;
    for (size_t i = 0; is_valid && i < load.templates_len; i++) {
        struct request_template *one = &load.templates[i];
        is_valid = json_unpack(json_array_get(templates, i), "[issiiiii]", &one->port, &one->path, &hex,
                               &one->number_at, &one->random_at, &one->random_len, &one->key_at, &one->date_at) == 0 &&
                   sodium_hex2bin(one->bytes, sizeof one->bytes, hex, strlen(hex), NULL, &one->len, NULL) == 0;
    }
    if (!is_valid) {
        errx(2, "standard input has no valid plan: use bench/run writes");
    }
    return seconds;
}

static void connect_link(struct store_link *link)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)link->port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    link->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (link->fd < 0 || connect(link->fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        err(1, "cannot connect to port %u", link->port);
    }
    CHECK(setsockopt(link->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
}

/* Ports share the clients in proportion to their templates. A client that retries needs its own connection. */
static void connect_clients(void)
{
    const bool shares = load.protocol->is_multiplexed && load.retry_ms == 0;
    struct store_link *link = NULL;
    for (int i = 0; i < load.clients_len; i++) {
        struct store_client *client = &load.clients[i];
        client->turn = (size_t)i * load.templates_len / (size_t)load.clients_len;
        const unsigned port = (unsigned)load.templates[client->turn].port;
        if (link == NULL || !shares || link->port != port) {
            link = &load.links[load.links_len++];
            *link = (struct store_link){.port = port, .client = client};
            connect_link(link);
        }
        client->link = link;
    }
}

/* Overwrites a time in RFC 3339 form with a random minute of its year. */
static void randomise_date(uint8_t *date)
{
    char text[32];
    const int len = snprintf(text, sizeof text, "%02ld-%02ldT%02ld:%02ld", 1 + random() % 12, 1 + random() % 28,
                             random() % 24, random() % 60);
    memcpy(date + strlen("2099-"), text, (size_t)len);
}

static void send_next(struct store_client *client)
{
    const struct request_template *next = &load.templates[client->turn];
    client->request.len = 0;
    buf_add(&client->request, next->bytes, next->len);
    uint64_t number = (uint64_t)load.number++;
    const size_t from = number * 7919 % (load.pool.len - REQUEST_BYTES); /* a prime step visits every offset */
    memcpy(client->request.ptr + next->random_at, load.pool.ptr + from, (size_t)next->random_len);
    for (int i = NUMBER_DIGITS; next->number_at > 0 && i-- > 0; number /= 10) {
        client->request.ptr[next->number_at + i] = (uint8_t)('0' + number % 10);
    }
    if (next->key_at > 0) {
        const struct uuid7 key = uuid7_next();
        memcpy(client->request.ptr + next->key_at, key.text, UUID7_CHARS);
    }
    if (next->date_at > 0) {
        randomise_date(client->request.ptr + next->date_at);
    }
    client->is_busy = true;
    load.protocol->send(client, next->path);
}

void store_client_finish(struct store_client *client, bool has_succeeded, struct bytes response)
{
    if (has_succeeded) {
        bench_latency_add(&load.latency, (uint64_t)(load.now_ns - client->due_ns));
        if (load.rate > 0) {
            const uint32_t us = (uint32_t)((load.now_ns - client->due_ns) / 1000);
            buf_add(&load.samples, &us, sizeof us);
        }
        load.longest_wait_ns = MAX(load.longest_wait_ns, load.now_ns - client->succeeded_ns);
        client->succeeded_ns = load.now_ns;
        do { /* a retry keeps its account: another one's partition may not have failed */
            client->turn = (client->turn + 1) % load.templates_len;
        } while ((unsigned)load.templates[client->turn].port != client->link->port);
    } else if (load.retry_ms == 0) {
        errx(1, "a request failed: %.*s", (int)response.len, (const char *)response.ptr);
    }
    client->is_busy = false;
    if (load.rate > 0) {
        client->due_ns += 1000 * MS * load.clients_len / load.rate;
    } else {
        client->due_ns = load.now_ns + (load.retry_ms > 0 ? RETRYING_PAUSE_NS : 0);
    }
}

static void give_up(struct store_link *link)
{
    store_client_finish(link->client, false, BYTES_LIT("the server has closed a connection"));
    if (load.protocol->close != NULL) {
        load.protocol->close(link);
    }
    (void)close(link->fd);
    link->in.len = link->out.len = 0;
    connect_link(link);
}

/* Returns when the client needs attention next, or INT64_MAX if it has finished. */
static int64_t tick(struct store_client *client)
{
    if (client->is_busy && load.retry_ms > 0 && load.now_ns >= client->due_ns + load.retry_ms * MS) {
        give_up(client->link);
    }
    if (!client->is_busy) {
        if ((load.retry_ms > 0 ? client->succeeded_ns : client->due_ns) >= load.end_ns) {
            return INT64_MAX;
        }
        if (client->due_ns > load.now_ns) {
            return client->due_ns;
        }
        send_next(client);
    }
    return load.retry_ms > 0 ? client->due_ns + load.retry_ms * MS : load.end_ns + OVERTIME_MAX_NS;
}

/* Requests are small, so a blocking send does not wait. */
static void exchange(int64_t wait_ns)
{
    struct pollfd fds[CLIENTS_MAX];
    const size_t len = load.links_len;
    for (size_t i = 0; i < len; i++) {
        struct store_link *link = &load.links[i];
        load.protocol->pump(link);
        if (link->out.len > 0 && send(link->fd, link->out.ptr, link->out.len, MSG_NOSIGNAL) != (ssize_t)link->out.len) {
            give_up(link);
        }
        link->out.len = 0;
        fds[i] = (struct pollfd){.fd = link->fd, .events = POLLIN};
    }
    (void)ppoll(fds, len, &(struct timespec){wait_ns / (1000 * MS), wait_ns % (1000 * MS)}, NULL);
    load.now_ns = clock_boot_ns(clock_system());
    for (size_t i = 0; i < len; i++) {
        struct store_link *link = &load.links[i];
        if (fds[i].revents == 0) {
            continue;
        }
        ssize_t received = recv(link->fd, buf_room(&link->in, READ_BYTES), READ_BYTES, 0);
        if (received <= 0) {
            give_up(link);
            continue;
        }
        link->in.len += (size_t)received;
        load.protocol->pump(link);
    }
}

int main(void)
{
    const double seconds = read_plan();
    connect_clients();
    const int64_t began_ns = load.now_ns = clock_boot_ns(clock_system());
    srandom((unsigned)began_ns);
    load.end_ns = began_ns + (int64_t)(seconds * 1e9);
    for (int i = 0; i < load.clients_len; i++) {
        load.clients[i].succeeded_ns = began_ns;
        load.clients[i].due_ns = began_ns + (load.rate > 0 && !load.in_bursts ? 1000 * MS * i / load.rate : 0);
    }
    for (;;) {
        int64_t next_ns = INT64_MAX;
        for (int i = 0; i < load.clients_len; i++) {
            const int64_t own_ns = tick(&load.clients[i]);
            next_ns = MIN(next_ns, own_ns);
        }
        if (next_ns == INT64_MAX) {
            break;
        }
        if (load.now_ns >= load.end_ns + OVERTIME_MAX_NS) {
            errx(1, "requests have not succeeded a minute after the end of the load");
        }
        exchange(MAX(next_ns - load.now_ns, 0));
    }
    printf("{");
    latencies_print(&load.samples);
    printf("\"succeeded\":%llu,\"seconds\":%f,\"p50_ms\":%f,\"p99_ms\":%f,\"longest_wait_ms\":%f}\n",
           (unsigned long long)load.latency.count, (double)(load.now_ns - began_ns) / 1e9,
           (double)bench_latency_percentile_ns(&load.latency, 500) / 1e6,
           (double)bench_latency_percentile_ns(&load.latency, 990) / 1e6, (double)load.longest_wait_ns / 1e6);
    return 0;
}
