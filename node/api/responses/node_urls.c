/* Shares the nodes' public URLs among the nodes, and names them to clients. */
#include "node/api/responses/node_urls.h"

#include "node/core/identity.h"
#include "node/core/public_url.h"
#include "node/peers/peer_reports.h"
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

/* Its key is the URL, and its item the replica that announced it last. */
static const struct peer_report url_report = {.type = PEER_NODE_URL,
                                              .fields = url_message_fields,
                                              .size = sizeof(uint64_t),
                                              .capacity = URLS_MAX,
                                              .fresh_ms = FRESH_MS};

static void note(struct node *node, uint64_t replica, struct bytes url)
{
    CHECK(url.len <= URL_BYTES);
    peer_report_put(node, &url_report, (struct peer_key){.name = url}, &replica);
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
    if (peer_report_unpack(worker->node, &url_report, from, body, &message) && fits_a_header(message.url)) {
        note(worker->node, replica_of(from->node), message.url);
    }
}

static void tick(struct node_worker *worker)
{
    unsigned *ticks = module_state(worker->node, &node_urls_module);
    const struct config *config = &worker->node->config;
    if ((*ticks)++ % ANNOUNCE_EVERY_TICKS != 0) {
        return;
    }
    for (unsigned i = 0; i < config->listen_len; i++) {
        struct url_message message = {.url = public_url_of_listener(config->listen[i])};
        if (message.url.len > 0) {
            note(worker->node, worker->node->replica, message.url);
            peer_report_broadcast(worker, &url_report, &message);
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
    struct bytes fresh[URLS_MAX];
    struct buf list = {0};
    uint32_t len = 0;
    int64_t now_ms = clock_boot_ms(node->clock);
    (void)request;
    const struct peer_table *table = peer_report_lock(node, &url_report);
    PEER_TABLE_EACH(table, now_ms)
    {
        fresh[len++] = entry->key.name;
    }
    field_strings_begin(&list, len);
    for (uint32_t i = 0; i < len; i++) {
        field_strings_add(&list, fresh[i]);
    }
    peer_report_unlock(node, &url_report);
    page_answer(out, node_urls_fields, &(struct node_urls_out){.set.has = field_bit(0), .urls = buf_bytes(&list)});
    buf_free(&list);
    return 200;
}

void node_urls_add_hint(const struct node_worker *worker, uint64_t leader, struct buf *headers)
{
    unsigned added = 0;
    const struct peer_table *table = peer_report_lock(worker->node, &url_report);
    PEER_TABLE_EACH(table, worker->worker.now_ms)
    {
        const uint64_t *replica = entry->item;
        if (*replica == leader && added < HINT_URLS_MAX) {
            buf_add_str(headers, added++ == 0 ? "X-Belfry-Leader: " : ", ");
            buf_add(headers, entry->key.name.ptr, entry->key.name.len);
        }
    }
    peer_report_unlock(worker->node, &url_report);
    if (added > 0) {
        buf_add_lit(headers, "\r\n");
    }
}

static const struct module_message messages[] = {{PEER_NODE_URL, on_url, url_message_fields}, {0}};

struct module node_urls_module = {.size = sizeof(unsigned), .tick = tick, .messages = messages};
