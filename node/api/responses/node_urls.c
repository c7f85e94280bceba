/* Shares the nodes' public URLs among the nodes, and names them to clients. */
#include "node/api/responses/node_urls.h"

#include <stdlib.h>

#include "node/core/identity.h"
#include "node/core/public_url.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/time/clocks.h"

enum { PEER_NODE_URL = MODULE_MESSAGE_FIRST + 30 };
enum {
    ANNOUNCE_EVERY_TICKS = 10,
    FRESH_MS = 30000, /* outlasts a restart */
    URL_BYTES = 255,
    HINT_URLS_MAX = 4,
    URLS_MAX = 256 /* beyond that, the oldest is replaced */
};

struct url_message {
    struct fieldset set;
    struct bytes url;
};
static const struct field url_message_fields[] = {FIELD_STRING(1, url_message, url, 1, URL_BYTES, FIELD_REQUIRED),
                                                  FIELDS_END};

struct known_url {
    uint64_t replica; /* the node that announced it last */
    int64_t heard_ms; /* boot clock */
    size_t len;
    uint8_t text[URL_BYTES];
};

struct node_urls {
    pthread_mutex_t mutex;
    struct known_url known[URLS_MAX];
    unsigned len;
    unsigned ticks; /* of the first worker */
};

/* The entry of that URL, or a free one, or else the oldest one. */
static struct known_url *place_of(struct node_urls *urls, struct bytes url)
{
    struct known_url *oldest = &urls->known[0];
    for (unsigned i = 0; i < urls->len; i++) {
        struct known_url *known = &urls->known[i];
        if (bytes_eq(bytes_of(known->text, known->len), url)) {
            return known;
        }
        if (known->heard_ms < oldest->heard_ms) {
            oldest = known;
        }
    }
    return urls->len < URLS_MAX ? &urls->known[urls->len++] : oldest;
}

static void note(struct node *node, uint64_t replica, struct bytes url)
{
    struct node_urls *urls = module_state(node, &node_urls_module);
    CHECK(url.len <= URL_BYTES);
    CHECK(pthread_mutex_lock(&urls->mutex) == 0);
    struct known_url *place = place_of(urls, url);
    memcpy(place->text, url.ptr, url.len);
    place->len = url.len;
    place->replica = replica;
    place->heard_ms = clock_boot_ms(node->clock);
    CHECK(pthread_mutex_unlock(&urls->mutex) == 0);
}

static bool fits_a_header(struct bytes url)
{
    for (size_t i = 0; i < url.len; i++) {
        if (url.ptr[i] <= ' ' || url.ptr[i] > '~' || url.ptr[i] == ',') {
            return false;
        }
    }
    return url.len > 0 && url.len <= URL_BYTES;
}

static void on_url(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct url_message message = {0};
    if (body_unpack(url_message_fields, body, &message) == OK && fits_a_header(message.url)) {
        note(worker->node, replica_of(from->node), message.url);
    }
}

static void tick(struct node_worker *worker)
{
    struct node_urls *urls = module_state(worker->node, &node_urls_module);
    const struct config *config = &worker->node->config;
    if (urls->ticks++ % ANNOUNCE_EVERY_TICKS != 0) {
        return;
    }
    for (unsigned i = 0; i < config->listen_len; i++) {
        struct url_message message = {.url = public_url_of_listener(config->listen[i])};
        if (message.url.len > 0) {
            struct buf body = {0};
            note(worker->node, worker->node->replica, message.url);
            body_pack(&body, url_message_fields, &message);
            peers_broadcast(worker, PEER_NODE_URL, buf_bytes(&body));
            buf_free(&body);
        }
    }
}

struct node_urls_out {
    struct fieldset set;
    struct bytes urls;
};
const struct field node_urls_fields[] = {FIELD_STRINGS(1, node_urls_out, urls, FIELD_REQUIRED),
                                         FIELDS_NAMED("NodeUrls")};

int node_urls_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct node_urls *urls = module_state(node, &node_urls_module);
    struct bytes fresh[URLS_MAX];
    struct buf list = {0};
    uint32_t len = 0;
    int64_t now_ms = clock_boot_ms(node->clock);
    (void)request;
    CHECK(pthread_mutex_lock(&urls->mutex) == 0);
    for (unsigned i = 0; i < urls->len; i++) {
        if (now_ms - urls->known[i].heard_ms < FRESH_MS) {
            fresh[len++] = bytes_of(urls->known[i].text, urls->known[i].len);
        }
    }
    field_strings_begin(&list, len);
    for (uint32_t i = 0; i < len; i++) {
        field_strings_add(&list, fresh[i]);
    }
    CHECK(pthread_mutex_unlock(&urls->mutex) == 0);
    page_answer(out, node_urls_fields, &(struct node_urls_out){.set.has = field_bit(0), .urls = buf_bytes(&list)});
    buf_free(&list);
    return 200;
}

void node_urls_add_hint(const struct node_worker *worker, uint64_t leader, struct buf *headers)
{
    struct node_urls *urls = module_state(worker->node, &node_urls_module);
    unsigned added = 0;
    CHECK(pthread_mutex_lock(&urls->mutex) == 0);
    for (unsigned i = 0; i < urls->len && added < HINT_URLS_MAX; i++) {
        const struct known_url *known = &urls->known[i];
        if (known->replica == leader && worker->worker.now_ms - known->heard_ms < FRESH_MS) {
            buf_add_str(headers, added++ == 0 ? "X-Belfry-Leader: " : ", ");
            buf_add(headers, known->text, known->len);
        }
    }
    CHECK(pthread_mutex_unlock(&urls->mutex) == 0);
    if (added > 0) {
        buf_add_lit(headers, "\r\n");
    }
}

static void *create(struct node *node)
{
    struct node_urls *urls = mem_zalloc(sizeof *urls);
    (void)node;
    CHECK(pthread_mutex_init(&urls->mutex, NULL) == 0);
    return urls;
}

static void destroy(void *state)
{
    struct node_urls *urls = state;
    (void)pthread_mutex_destroy(&urls->mutex);
    free(urls);
}

static const struct module_message messages[] = {{PEER_NODE_URL, on_url, url_message_fields}, {0}};

struct module node_urls_module = {.create = create, .destroy = destroy, .tick = tick, .messages = messages};
