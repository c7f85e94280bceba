/* Fetches pages and images for link previews. The HTTP client checks each address, and the sandbox of user scripts
 * parses the pages. Each worker has a cache, in which all who ask for a URL wait for one fetch. */
#include <stdlib.h>

#include "actors/files/sniff.h"
#include "actors/services/link_previews.h"
#include "node/base/map.h"
#include "node/codec/formats/form.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/modules/previews/limits.h"
#include "node/modules/scripts/limits.h"
#include "node/modules/scripts/pool.h"
#include "node/outbound/client.h"

extern struct module previews_module;

_Static_assert(LIMIT_PREVIEW_BYTES + 4096 <= LIMIT_SCRIPT_INPUT_BYTES, "a page fits into a job");

/* Its own client and processes, so that previews delay no webhook and no script. */
struct previews {
    struct http_client *client;
    struct script_pool *parsers;
};

struct cache {
    struct map by_url;
    struct list fetching; /* of struct entry */
    struct list kept;     /* of struct entry, the least recently used first */
    size_t kept_bytes;
};

struct entry {
    struct list link;
    struct node_worker *worker;
    struct http_post http; /* its URL is the key */
    enum link_content wanted;
    bool is_kept;
    struct id account;   /* that began the fetch */
    struct list waiters; /* of struct waiter */
    int64_t until_ms;    /* by the boot clock */
    struct buf content;  /* a packed struct page_summary, or an image; empty: there is none */
    const char *image_type;
};

struct waiter {
    struct list link;
    struct call *call;
    struct link_fetch *fetch;
};

/* ---- the cache ---- */

static struct cache *cache_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &previews_module);
}

static struct bytes url_of(const struct entry *entry)
{
    return bytes_of(entry->http.url.ptr, entry->http.url.len - 1);
}

static bool is_for(const void *item, const void *key)
{
    const struct entry *entry = item;
    const struct link_fetch *fetch = key;
    return entry->wanted == fetch->wanted && bytes_eq(url_of(entry), fetch->url);
}

static size_t entry_bytes(const struct entry *entry)
{
    return sizeof *entry + entry->http.url.cap + entry->content.cap;
}

static void drop(struct cache *cache, struct entry *entry)
{
    cache->kept_bytes -= entry->is_kept ? entry_bytes(entry) : 0;
    map_remove(&cache->by_url, map_hash(url_of(entry)), entry);
    list_remove(&entry->link);
    http_post_close(&entry->http);
    buf_free(&entry->content);
    free(entry);
}

static void copy_result(const struct entry *entry, struct arena *arena, struct link_fetch *out)
{
    struct bytes content = arena_copy(arena, buf_bytes(&entry->content));
    if (entry->wanted == LINK_IMAGE) {
        out->image = content;
        out->image_type = entry->image_type;
    } else if (content.len > 0 && !page_summary_unpack(content, &out->summary)) {
        out->summary = (struct page_summary){0};
    }
}

static void abandon(void *waiter)
{
    list_remove(&((struct waiter *)waiter)->link);
}

/* Ends the fetch. With an error nothing is kept. A waiter's next step may use the cache, so they are resumed last. */
static void finish(struct entry *entry, enum err err)
{
    struct cache *cache = cache_of(entry->worker);
    struct list waiters;
    list_init(&waiters);
    list_splice(&waiters, &entry->waiters);
    list_each(link, &waiters)
    {
        struct waiter *waiter = container_of(link, struct waiter, link);
        copy_result(entry, waiter->call->arena, waiter->fetch);
    }
    buf_free(&entry->http.response);
    buf_free(&entry->http.content_type);
    buf_free(&entry->http.final_url);
    entry->until_ms = clock_boot_ms(entry->worker->node->clock) +
                      (entry->content.len > 0 ? LIMIT_PREVIEW_KEPT_MS : LIMIT_PREVIEW_FAILED_MS);
    entry->is_kept = true;
    list_remove(&entry->link);
    list_add_tail(&cache->kept, &entry->link);
    cache->kept_bytes += entry_bytes(entry);
    if (err != OK) {
        drop(cache, entry);
    }
    while (cache->kept_bytes > LIMIT_PREVIEW_CACHE_BYTES) {
        drop(cache, container_of(cache->kept.next, struct entry, link));
    }
    for (struct list *link = list_pop(&waiters); link != NULL; link = list_pop(&waiters)) {
        struct call *call = container_of(link, struct waiter, link)->call;
        call_release(call, abandon);
        call_resume(call, err);
    }
}

/* ---- a fetch ---- */

/* Returns the absolute URL, which is in `out`; empty if the reference is empty or unusable. */
static struct bytes resolve(const char *base, struct bytes reference, struct buf *out)
{
    if (reference.len > 0) {
        http_url_resolve(base, reference, out);
    }
    return out->len <= PAGE_URL_CHARS ? buf_bytes(out) : BYTES_NONE;
}

static void keep_summary(struct entry *entry, struct page_summary *summary, struct bytes image_url)
{
    const char *base_url = (const char *)entry->http.final_url.ptr;
    struct buf base = {0}, image = {0}, oembed = {0};
    if (resolve(base_url, summary->base_url, &base).len > 0) {
        buf_add_char(&base, 0);
        base_url = (const char *)base.ptr;
    }
    FIELD_SET(page_summary_fields, summary, struct page_summary, image_url, resolve(base_url, image_url, &image));
    FIELD_SET(page_summary_fields, summary, struct page_summary, oembed_url,
              resolve(base_url, summary->oembed_url, &oembed));
    if (summary->title.len + summary->author.len + summary->image_url.len + summary->oembed_url.len > 0) {
        field_pack(&entry->content, page_summary_fields, summary);
    }
    buf_free(&base);
    buf_free(&image);
    buf_free(&oembed);
}

/* Ignores the response's media type: providers also send JSON as text or JavaScript. */
static void keep_oembed(struct entry *entry)
{
    struct buf packed = {0};
    struct page_summary summary;
    page_summary_read_oembed(buf_bytes(&entry->http.response), &packed);
    if (page_summary_unpack(buf_bytes(&packed), &summary)) {
        keep_summary(entry, &summary, summary.image_url);
    }
    buf_free(&packed);
}

static void on_parsed(void *data, struct bytes packed)
{
    struct entry *entry = data;
    struct script_result result = {0};
    struct page_summary summary;
    if (field_unpack(script_result_fields, packed, &result) == OK && page_summary_unpack(result.summary, &summary)) {
        keep_summary(entry, &summary, summary.image_url);
    }
    finish(entry, result.not_run ? ERR_OVERLOADED : OK);
}

static void parse(struct previews *previews, struct entry *entry)
{
    struct script_run run = {.owner = entry->account};
    FIELD_SET(script_job_fields, &run.job, struct script_job, page, buf_bytes(&entry->http.response));
    FIELD_SET(script_job_fields, &run.job, struct script_job, content_type, buf_bytes(&entry->http.content_type));
    if (script_pool_run(previews->parsers, &entry->worker->worker, &run, on_parsed, entry) == NULL) {
        finish(entry, ERR_OVERLOADED);
    }
}

/* Only what browsers show as an image and never run, whatever the server calls it. */
static const char *image_type_of(const struct http_post *http)
{
    const char *type = http->is_cut ? NULL : file_sniff(buf_bytes(&http->response));
    return type != NULL && bytes_start_with(bytes_str(type), BYTES_LIT("image/")) ? type : NULL;
}

static void on_fetched(struct http_post *http)
{
    struct entry *entry = container_of(http, struct entry, http);
    struct previews *previews = module_state(entry->worker->node, &previews_module);
    struct bytes type = buf_bytes(&http->content_type);
    bool is_page = form_is_media_type(type, "text/html") || form_is_media_type(type, "application/xhtml+xml");
    if (previews == NULL || http->status != 200 || http->response.len == 0) {
        finish(entry, previews == NULL ? ERR_SHUTTING_DOWN : OK);
        return;
    }
    if (entry->wanted == LINK_OEMBED) {
        keep_oembed(entry);
        finish(entry, OK);
        return;
    }
    if (is_page && entry->wanted == LINK_PAGE) {
        parse(previews, entry);
        return;
    }
    entry->image_type = image_type_of(http);
    if (entry->image_type != NULL && entry->wanted == LINK_IMAGE) {
        buf_add_bytes(&entry->content, buf_bytes(&http->response));
    } else if (entry->image_type != NULL) {
        keep_summary(entry, &(struct page_summary){0}, url_of(entry));
    }
    finish(entry, OK);
}

static void add_headers(struct http_post *http, struct buf *headers)
{
    const struct entry *entry = container_of(http, struct entry, http);
    static const char *const accepts[] = {[LINK_PAGE] = "Accept: text/html,image/*;q=0.5",
                                          [LINK_OEMBED] = "Accept: application/json,*/*;q=0.5",
                                          [LINK_IMAGE] = "Accept: image/*"};
    buf_add_str(headers, accepts[entry->wanted]);
    buf_add_char(headers, 0);
}

static bool has_room(const struct cache *cache, struct id account)
{
    unsigned all = 0, own = 0;
    list_each(link, &cache->fetching)
    {
        all++;
        own += id_eq(container_of(link, struct entry, link)->account, account);
    }
    return all < LIMIT_PREVIEW_FETCHES && own < LIMIT_PREVIEW_FETCHES_EACH;
}

/* NULL: too many are under way. */
static struct entry *begin_fetch(struct call *call, const struct link_fetch *fetch)
{
    struct previews *previews = module_state(call->worker->node, &previews_module);
    struct cache *cache = cache_of(call->worker);
    if (previews == NULL || !has_room(cache, call->caller.account)) {
        return NULL;
    }
    size_t bytes_max = fetch->wanted == LINK_OEMBED ? LIMIT_OEMBED_BYTES : LIMIT_PREVIEW_BYTES;
    struct entry *entry = mem_zalloc(sizeof *entry);
    *entry = (struct entry){.worker = call->worker,
                            .wanted = fetch->wanted,
                            .account = call->caller.account,
                            .http = {.worker = &call->worker->worker,
                                     .sign = add_headers,
                                     .done = on_fetched,
                                     .get_bytes_max = bytes_max,
                                     .get_ms = LIMIT_PREVIEW_FETCH_MS}};
    buf_add_bytes(&entry->http.url, fetch->url);
    buf_add_char(&entry->http.url, 0);
    list_init(&entry->waiters);
    list_add_tail(&cache->fetching, &entry->link);
    map_add(&cache->by_url, map_hash(fetch->url), entry);
    if (!http_client_send(previews->client, &entry->http)) {
        drop(cache, entry);
        return NULL;
    }
    return entry;
}

static void serve_fetch(struct call *call, void *request)
{
    struct link_fetch *fetch = request;
    struct cache *cache = cache_of(call->worker);
    struct entry *entry = map_find(&cache->by_url, map_hash(fetch->url), fetch);
    struct waiter *waiter = NULL;
    if (entry != NULL && entry->is_kept && entry->until_ms > clock_boot_ms(call->worker->node->clock)) {
        list_remove(&entry->link);
        list_add_tail(&cache->kept, &entry->link);
        copy_result(entry, call->arena, fetch);
        return;
    }
    if (entry != NULL && entry->is_kept) {
        drop(cache, entry);
        entry = NULL;
    }
    entry = entry != NULL ? entry : begin_fetch(call, fetch);
    if (entry != NULL) {
        waiter = arena_alloc(call->arena, sizeof *waiter);
        *waiter = (struct waiter){.call = call, .fetch = fetch};
        list_add_tail(&entry->waiters, &waiter->link);
    }
    call_await_job(call, waiter, abandon, 0);
}

static void serve_is_on(struct call *call, void *request)
{
    *(bool *)request = module_state(call->worker->node, &previews_module) != NULL;
}

/* ---- the module ---- */

static void *create(struct node *node)
{
    struct networks allowed;
    struct buf why = {0};
    if (!node->config.link_previews || node->config.read_only) {
        return NULL;
    }
    CHECK(networks_parse(node->config.link_preview_allow, &allowed, &why)); /* config.c has checked it */
    struct previews *previews = mem_zalloc(sizeof *previews);
    previews->client = http_client_new(&allowed);
    previews->parsers = script_pool_new(node->jobs, (config_cores() + 1) / 2);
    return previews;
}

static void stopped(struct node *node)
{
    struct previews *previews = module_state(node, &previews_module);
    if (previews != NULL) {
        module_set_state(node, &previews_module, NULL);
        http_client_free(previews->client);
        script_pool_free(previews->parsers);
        free(previews);
    }
}

static void *cache_new(struct node_worker *worker)
{
    struct cache *cache = mem_zalloc(sizeof *cache);
    (void)worker;
    map_init(&cache->by_url, is_for);
    list_init(&cache->fetching);
    list_init(&cache->kept);
    return cache;
}

static void cache_free(void *state)
{
    struct cache *cache = state;
    list_splice(&cache->kept, &cache->fetching);
    for (struct list *link = list_pop(&cache->kept); link != NULL; link = list_pop(&cache->kept)) {
        drop(cache, container_of(link, struct entry, link));
    }
    map_close(&cache->by_url);
    free(cache);
}

static const struct module_service services[] = {
    {SERVICE_LINK_FETCH, serve_fetch}, {SERVICE_LINKS_ARE_ON, serve_is_on, .pure = true}, {0}};

struct module previews_module = {.create = create,
                                 .stopped = stopped,
                                 .worker_create = cache_new,
                                 .worker_destroy = cache_free,
                                 .services = services};
