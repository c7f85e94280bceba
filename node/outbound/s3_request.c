#include "node/outbound/s3_request.h"

#include <curl/curl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "node/base/backoff.h"
#include "node/base/clock.h"
#include "node/outbound/s3_error.h"
#include "node/outbound/s3_signature.h"
#include "node/outbound/transfer.h"

enum {
    CONNECT_MS = 10000,
    IDLE_MS = 30000,
    DEADLINE_MS = 120000, /* and a millisecond for each SLOWEST_BYTES_PER_MS to transfer */
    SLOWEST_BYTES_PER_MS = 4,
    RETRY_AFTER_S_MAX = 30,
    PAUSE_MS = 250,
    PAUSE_MS_MAX = 8000,
    NAP_MS = 50,
    LAST_MS = 15000,
    HEADERS = 3
};

struct s3 {
    struct s3_account account;
    char bucket[64];
    unsigned tries;
    int64_t patience_ms;
    void (*on_wait)(const char *why);
    bool has_responded;
    const atomic_bool *stop;
    bool closing; /* a request that is sent whatever `stop` says */
    CURL *handle; /* keeps its connection from one request to the next */
    char why[S3_WHY_BYTES];
};

/* One try of a request. */
struct attempt {
    struct s3 *s3;
    struct s3_request *request;
    curl_off_t moved; /* bytes, in both directions */
    int64_t moved_ms; /* when the last of them did */
    enum s3_remedy remedy;
    int64_t retry_after_ms; /* what the storage asks for */
};

struct s3 *s3_new(const struct s3_account *account, const char *bucket, unsigned tries, const atomic_bool *stop)
{
    struct s3 *s3 = mem_zalloc(sizeof *s3);
    s3->account = *account;
    s3->tries = tries;
    s3->stop = stop;
    (void)snprintf(s3->bucket, sizeof s3->bucket, "%s", bucket);
    CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    s3->handle = curl_easy_init();
    CHECK(s3->handle != NULL);
    return s3;
}

struct s3 *s3_clone(const struct s3 *s3, const atomic_bool *stop)
{
    struct s3 *clone = s3_new(&s3->account, s3->bucket, s3->tries, stop);
    s3_set_patience(clone, s3->patience_ms, s3->on_wait);
    clone->has_responded = s3->has_responded;
    return clone;
}

void s3_set_patience(struct s3 *s3, int64_t patience_ms, void (*on_wait)(const char *why))
{
    s3->patience_ms = patience_ms;
    s3->on_wait = on_wait;
}

void s3_free(struct s3 *s3)
{
    if (s3 != NULL) {
        curl_easy_cleanup(s3->handle);
        curl_global_cleanup();
        sodium_memzero(s3, sizeof *s3);
        free(s3);
    }
}

const char *s3_why(const struct s3 *s3)
{
    return s3->why;
}

enum err s3_refuse(struct s3 *s3, const char *why)
{
    (void)snprintf(s3->why, sizeof s3->why, "%s", why);
    return ERR_IO;
}

static bool stops(const struct s3 *s3)
{
    return s3->stop != NULL && !s3->closing && atomic_load(s3->stop);
}

/* ---- the URL ---- */

bool s3_addressing_find(const char *name, enum s3_addressing *out)
{
    static const char *const names[] = {[S3_AUTO] = "auto", [S3_PATH] = "path", [S3_VIRTUAL] = "virtual"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (name == NULL || name[0] == 0 || strcasecmp(name, names[i]) == 0) {
            *out = (enum s3_addressing)i;
            return true;
        }
    }
    return false;
}

static const char *host_of(const struct s3_account *account)
{
    return strstr(account->endpoint, "://") + 3;
}

bool s3_can_be_virtual(const struct s3_account *account, const char *bucket)
{
    const char *host = host_of(account);
    bool is_address = host[0] == '[' || strspn(host, "0123456789.") == strcspn(host, ":/");
    return !is_address && bucket[strspn(bucket, "abcdefghijklmnopqrstuvwxyz0123456789-.")] == 0;
}

void s3_query_add(struct buf *query, const char *name, const char *value)
{
    buf_printf(query, "%s%s=", query->len > 0 ? "&" : "", name);
    for (; *value != 0; value++) {
        char c = *value;
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || strchr("-._~", c) != NULL) {
            buf_add_char(query, c);
        } else {
            buf_printf(query, "%%%02X", (unsigned)(uint8_t)c);
        }
    }
}

static void format_url(const struct s3 *s3, const struct s3_request *request, struct buf *url)
{
    const char *endpoint = s3->account.endpoint, *host = host_of(&s3->account);
    if (s3->account.addressing == S3_VIRTUAL) {
        buf_printf(url, "%.*s%s.%s/%s", (int)(host - endpoint), endpoint, s3->bucket, host, request->key);
    } else {
        buf_printf(url, "%s/%s%s%s", endpoint, s3->bucket, request->key[0] == 0 ? "" : "/", request->key);
    }
    if (request->query.len > 0) {
        buf_add_char(url, '?');
        buf_add_bytes(url, request->query);
    }
    buf_add_char(url, 0);
}

/* ---- one request; libcurl calls the first two functions ---- */

static size_t take_answer(char *bytes, size_t size, size_t count, void *data)
{
    struct s3_request *request = data;
    if (request->answer.len + size * count > S3_ANSWER_BYTES) {
        return 0;
    }
    buf_add(&request->answer, bytes, size * count);
    return size * count;
}

/* libcurl's own limit is a speed, which the white space that keeps a connection alive does not reach. */
static int goes_on(void *data, curl_off_t down_all, curl_off_t down, curl_off_t up_all, curl_off_t up)
{
    struct attempt *attempt = data;
    int64_t now_ms = clock_boot_ms(clock_system()), idle_ms = attempt->request->idle_ms;
    (void)down_all, (void)up_all;
    if (down + up != attempt->moved) {
        attempt->moved = down + up;
        attempt->moved_ms = now_ms;
    }
    return stops(attempt->s3) || now_ms - attempt->moved_ms > (idle_ms > 0 ? idle_ms : IDLE_MS);
}

static struct curl_slist *add_line(struct curl_slist *lines, const char *line)
{
    struct curl_slist *longer = curl_slist_append(lines, line);
    CHECK(longer != NULL);
    return longer;
}

static struct curl_slist *lines_of(const struct s3_request *request)
{
    char line[64];
    struct curl_slist *lines = NULL;
    if (request->range_bytes > 0) {
        (void)snprintf(line, sizeof line, "Range: bytes=%llu-%llu", (unsigned long long)request->range_from,
                       (unsigned long long)(request->range_from + request->range_bytes - 1));
        lines = add_line(lines, line);
    }
    for (size_t i = 0; i < HEADERS && request->headers[i] != NULL; i++) {
        lines = add_line(lines, request->headers[i]);
    }
    return lines;
}

static int64_t deadline_of(const struct s3_request *request)
{
    if (request->is_last) {
        return LAST_MS;
    }
    int64_t transfer_ms = (int64_t)(request->body.len + request->range_bytes) / SLOWEST_BYTES_PER_MS;
    return request->deadline_ms > 0 ? request->deadline_ms : DEADLINE_MS + transfer_ms;
}

static void prepare(struct attempt *attempt, const char *url, struct curl_slist *lines)
{
    const struct s3 *s3 = attempt->s3;
    struct s3_request *request = attempt->request;
    CURL *handle = s3->handle;
    curl_easy_reset(handle);
    transfer_prepare_request(handle, &(struct transfer_request){.method = request->method,
                                                                .url = url,
                                                                .body = request->body,
                                                                .lines = lines,
                                                                .take = take_answer,
                                                                .ctx = request,
                                                                .connect_ms = CONNECT_MS,
                                                                .whole_ms = deadline_of(request)});
    (void)curl_easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
    (void)curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, goes_on);
    (void)curl_easy_setopt(handle, CURLOPT_XFERINFODATA, attempt);
}

/* ---- the answer ---- */

/* Returns "" if the answer has no such header. The text is valid until the next request. */
static const char *header_of(const struct s3 *s3, const char *name)
{
    struct curl_header *header;
    return curl_easy_header(s3->handle, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value : "";
}

/* Accepts only the bytes that were asked for. A server may also ignore the range, and send all with status 200. */
static enum err take_piece(struct s3 *s3, struct s3_request *request)
{
    char expected[64];
    const char *range = header_of(s3, "Content-Range");
    uint64_t from = request->range_from, len = request->answer.len;
    int prefix = snprintf(expected, sizeof expected, "bytes %llu-%llu/", (unsigned long long)from,
                          (unsigned long long)(from + len - 1));
    request->size = 0;
    if (strncasecmp(range, expected, (size_t)prefix) == 0) {
        request->size = strtoull(range + prefix, NULL, 10);
    } else if (range[0] == 0 && request->status == 200 && from == 0 && request->etag[0] != 0) {
        request->size = len;
    }
    if (len == 0 || request->size < from + len) {
        return s3_refuse(s3, "the storage did not send the requested range of the object: check --s3-endpoint");
    }
    return OK;
}

static enum err judge(struct attempt *attempt)
{
    struct s3 *s3 = attempt->s3;
    struct s3_request *request = attempt->request;
    bool is_success = request->status / 100 == 2;
    (void)snprintf(request->etag, sizeof request->etag, "%s", header_of(s3, "ETag"));
    if (is_success && request->range_bytes > 0) {
        return take_piece(s3, request);
    }
    s3_xml_parse(&request->xml, buf_bytes(&request->answer));
    if (is_success && !s3_xml_root_is(&request->xml, "Error")) {
        return OK;
    }
    const struct s3_error error = {.status = request->status,
                                   .body = &request->xml,
                                   .bucket_region = header_of(s3, "x-amz-bucket-region"),
                                   .location = header_of(s3, "Location"),
                                   .date = header_of(s3, "Date"),
                                   .signed_region = s3->account.region};
    curl_off_t after_s = 0;
    (void)curl_easy_getinfo(s3->handle, CURLINFO_RETRY_AFTER, &after_s);
    if (after_s > 0) {
        attempt->retry_after_ms = 1000 * (after_s < RETRY_AFTER_S_MAX ? after_s : RETRY_AFTER_S_MAX);
    }
    s3_error_explain(&error, s3->why, sizeof s3->why);
    return s3_error_classify(&error, &attempt->remedy);
}

static const char *describe(CURLcode code)
{
    switch (code) {
    case CURLE_ABORTED_BY_CALLBACK: return "timed out: the storage is silent";
    case CURLE_OPERATION_TIMEDOUT: return "timed out: the storage is unreachable or too slow";
    case CURLE_WRITE_ERROR: return "the response is too large: the storage may not support range requests";
    default: return curl_easy_strerror(code);
    }
}

static enum err send_once(struct s3 *s3, struct s3_request *request, struct attempt *out)
{
    struct curl_slist *lines = lines_of(request);
    struct buf url = {0};
    *out = (struct attempt){.s3 = s3, .request = request, .moved_ms = clock_boot_ms(clock_system())};
    request->status = 0;
    request->answer.len = 0;
    s3_xml_close(&request->xml);
    format_url(s3, request, &url);
    CURLcode code = CURLE_URL_MALFORMAT;
    time_t now = (time_t)(clock_wall_ms(clock_system()) / 1000);
    const struct s3_signer signer = {.region = s3->account.region,
                                     .user = s3->account.user,
                                     .secret = s3->account.secret,
                                     .token = s3->account.token};
    if (s3_sign(&signer, request->method, (const char *)url.ptr, request->body, now, &lines)) {
        prepare(out, (const char *)url.ptr, lines);
        code = curl_easy_perform(s3->handle);
    }
    (void)curl_easy_setopt(s3->handle, CURLOPT_NOPROGRESS, 1L); /* the handle outlives the attempt */
    curl_slist_free_all(lines);
    buf_free(&url);
    if (code == CURLE_OK) {
        (void)curl_easy_getinfo(s3->handle, CURLINFO_RESPONSE_CODE, &request->status);
        s3->has_responded = true;
        return judge(out);
    }
    if (code != CURLE_URL_MALFORMAT && code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_WRITE_ERROR) {
        out->remedy = S3_RETRY;
    }
    (void)snprintf(s3->why, sizeof s3->why, "%.200s%s: %s", s3->account.endpoint,
                   s3->account.addressing == S3_VIRTUAL ? ", with the bucket in the host name" : "", describe(code));
    return ERR_IO;
}

static void pause_for(const struct s3 *s3, int64_t ms)
{
    const struct timespec nap = {.tv_nsec = NAP_MS * 1000000L};
    for (; ms > 0 && !stops(s3); ms -= NAP_MS) {
        (void)nanosleep(&nap, NULL);
    }
}

/* Returns whether the request will now be sent in another way, which the storage may accept. */
static bool adapt(struct s3 *s3, enum s3_remedy remedy)
{
    struct s3_account *account = &s3->account;
    if (remedy == S3_USE_VIRTUAL_HOST && account->addressing == S3_AUTO && s3_can_be_virtual(account, s3->bucket)) {
        account->addressing = S3_VIRTUAL;
        return true;
    }
    return remedy == S3_RENEW_CREDENTIALS && account->renew != NULL && account->renew(account);
}

static bool may_try(const struct s3 *s3, unsigned tried, int64_t began_ms)
{
    return tried < s3->tries || (s3->has_responded && clock_boot_ms(clock_system()) - began_ms < s3->patience_ms);
}

/* Exponential backoff with jitter, so that throttled nodes do not return in step. */
static enum err try_often(struct s3 *s3, struct s3_request *request)
{
    struct attempt attempt = {.remedy = S3_RETRY};
    enum err err = ERR_IO;
    int64_t began_ms = clock_boot_ms(clock_system());
    for (unsigned n = 0; attempt.remedy == S3_RETRY && may_try(s3, n, began_ms) && !stops(s3); n++) {
        if (n == s3->tries && s3->on_wait != NULL) {
            s3->on_wait(s3->why);
        }
        if (n > 0) {
            int64_t backoff_ms = backoff_delay_ms(PAUSE_MS, n - 1, PAUSE_MS_MAX);
            int64_t pause_ms = backoff_ms + randombytes_uniform((uint32_t)backoff_ms / 4);
            pause_for(s3, pause_ms > attempt.retry_after_ms ? pause_ms : attempt.retry_after_ms);
        }
        err = send_once(s3, request, &attempt);
        if (adapt(s3, attempt.remedy)) {
            err = send_once(s3, request, &attempt);
        }
    }
    if (err == OK) {
        s3->why[0] = 0; /* of an earlier try */
    }
    if (err != OK && stops(s3)) {
        (void)s3_refuse(s3, "it was interrupted");
        return ERR_SHUTTING_DOWN;
    }
    return err;
}

enum err s3_send(struct s3 *s3, struct s3_request *request)
{
    char why[S3_WHY_BYTES];
    struct attempt attempt;
    if (!request->is_last) {
        return try_often(s3, request);
    }
    memcpy(why, s3->why, sizeof why);
    s3->closing = true;
    enum err err = send_once(s3, request, &attempt);
    s3->closing = false;
    memcpy(s3->why, why, sizeof why);
    return err;
}

void s3_request_close(struct s3_request *request)
{
    buf_free(&request->answer);
    s3_xml_close(&request->xml);
}
