#include "node/core/tracer.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/versions.h"
#include "node/base/json_out.h"
#include "node/base/trace_state.h"
#include "node/base/url_secrets.h"
#include "node/base/wipe.h"
#include "node/codec/formats/otlp_response.h"
#include "node/core/metrics.h"
#include "node/core/otlp_headers.h"
#include "node/outbound/client.h"

enum { SEND_MS = 1000, CLOSE_MS = 2000 };

struct tracer {
    struct http_client *client; /* it may reach any address: the operator has chosen the collector */
    int64_t wall_ns; /* what the boot clock lacks to the date, at the start; so the spans of a node fit together */
    pthread_mutex_t mutex;
    struct buf spans; /* JSON, with commas between them */
    unsigned len;
    atomic_bool full;
    atomic_uint_fast64_t sent, lost;
    struct buf headers; /* of --otlp-headers-file; they never change */
    /* The first worker's. */
    bool posting, closed;
    struct trace_post *held;   /* the batch that waits for its retry, or NULL */
    int64_t due_ms;            /* nothing is sent before */
    unsigned failures;         /* in a row, of the kind that is retried */
    enum otlp_verdict verdict; /* of the last post that was logged, */
    unsigned status;           /* and its HTTP status */
};

struct trace_post {
    struct http_post http;
    struct node *node;
    unsigned len;
    int64_t first_ms; /* of its first attempt */
};

/* ---- JSON: https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding ---- */

/* 64-bit numbers are written as text there, ids as hexadecimal text. */
static void add_fact(struct buf *out, const struct span_fact *fact)
{
    json_out_open(out, NULL, '{');
    json_out_str(out, "key", fact->name);
    json_out_open(out, "value", '{');
    if (fact->text.ptr == NULL) {
        json_out_format(out, "intValue", "%lld", (long long)fact->number);
    } else {
        json_out_text(out, "stringValue", fact->text);
    }
    buf_add_lit(out, "}}");
}

static void add_facts(struct buf *out, const struct span_fact *facts)
{
    json_out_open(out, "attributes", '[');
    for (; facts->name != NULL; facts++) {
        add_fact(out, facts);
    }
    buf_add_char(out, ']');
}

static void write_head(const struct node *node, struct buf *out)
{
    const struct span_fact of_node[] = {{"service.name", BYTES_LIT("belfry"), 0},
                                        {"service.version", bytes_str(version_release()), 0},
                                        {"service.instance.id", bytes_str(node->name), 0},
                                        {0}};
    buf_add_lit(out, "{\"resourceSpans\":[{\"resource\":{");
    add_facts(out, of_node);
    buf_add_lit(out, "},\"scopeSpans\":[{\"scope\":{\"name\":\"belfry\"},\"spans\":[");
}

static void add_hex(struct buf *out, const char *name, const uint8_t *bytes, size_t len)
{
    char text[2 * TRACE_ID_BYTES];
    for (size_t i = 0; i < len; i++) {
        text[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
        text[2 * i + 1] = "0123456789abcdef"[bytes[i] & 15];
    }
    json_out_word(out, name, bytes_of(text, 2 * len));
}

static void add_name(struct buf *out, const struct span *span)
{
    json_out_format(out, "name", "%s%s%s", span->name, span->more == NULL ? "" : " ",
                    span->more == NULL ? "" : span->more);
}

static void write_span(const struct span *span, int64_t wall_ns, int64_t now_ns, struct buf *out)
{
    const struct trace *trace = span->trace;
    json_out_open(out, NULL, '{');
    add_hex(out, "traceId", trace->id, sizeof trace->id);
    add_hex(out, "spanId", trace->span, sizeof trace->span);
    if (span->state.len > 0) {
        json_out_text(out, "traceState", span->state);
    }
    if (tracer_continues(trace)) {
        add_hex(out, "parentSpanId", trace->parent, sizeof trace->parent);
    }
    add_name(out, span);
    json_out_int(out, "kind", span->kind);
    json_out_format(out, "startTimeUnixNano", "%lld", (long long)(span->began_ns + wall_ns));
    json_out_format(out, "endTimeUnixNano", "%lld", (long long)(now_ns + wall_ns));
    add_facts(out, span->facts);
    if (span->failed) {
        json_out_raw(out, "status", BYTES_LIT("{\"code\":2}"));
    }
    buf_add_char(out, '}');
}

/* ---- the log ---- */

/* A search of the log takes no dots in a name, so a fact goes by its last word. */
static void log_span(struct node *node, const struct span *span)
{
    if (!log_wants(node->log, LOG_INFO)) {
        return;
    }
    const struct trace *trace = span->trace;
    struct log_line line = log_begin(node->log, LOG_INFO, "span");
    add_name(line.buf, span);
    log_ms(&line, "duration_ms", clock_boot_ns(node->clock) - span->began_ns);
    for (const struct span_fact *fact = span->facts; fact->name != NULL; fact++) {
        const char *dot = strrchr(fact->name, '.'), *name = dot == NULL ? fact->name : dot + 1;
        if (fact->text.ptr == NULL) {
            log_int(&line, name, fact->number);
        } else {
            log_str(&line, name, fact->text);
        }
    }
    add_hex(line.buf, "trace_id", trace->id, sizeof trace->id);
    add_hex(line.buf, "span_id", trace->span, sizeof trace->span);
    if (tracer_continues(trace)) {
        add_hex(line.buf, "parent_span_id", trace->parent, sizeof trace->parent);
    }
    log_end(&line);
}

/* ---- gathering ---- */

struct trace tracer_begin(struct node_worker *worker, struct bytes traceparent)
{
    struct trace trace;
    int64_t one_in = worker->node->config.trace_one_in;
    uint64_t random = random_u64(&worker->worker.random) | 1;
    if (trace_parse(traceparent, &trace)) {
        return trace_part(&trace, random);
    }
    if (one_in > 0 && random_u64(&worker->worker.random) % (uint64_t)one_in == 0) {
        random_fill(&worker->worker.random, trace.id, sizeof trace.id);
        memcpy(trace.span, &random, sizeof trace.span);
        trace.sampled = true;
    }
    return trace;
}

bool tracer_continues(const struct trace *trace)
{
    static const uint8_t none[TRACE_SPAN_BYTES] = {0};
    return memcmp(trace->parent, none, sizeof none) != 0;
}

/* Several headers are one list. */
static struct bytes read_state(const struct http_request *http, struct arena *arena)
{
    struct buf joined = {0};
    char state[TRACE_STATE_BYTES];
    for (size_t i = 0; i < http->headers_len; i++) {
        struct bytes value = http_header_at(http, i, "tracestate");
        if (value.len > 0) {
            buf_add_bytes(&joined, value);
            buf_add_char(&joined, ',');
        }
    }
    size_t len = trace_state_clean(buf_bytes(&joined), state);
    buf_free(&joined);
    return len == 0 ? BYTES_NONE : arena_copy(arena, bytes_of(state, len));
}

struct trace tracer_begin_request(struct node_worker *worker, const struct http_request *http, struct arena *arena,
                                  struct bytes *out_state)
{
    struct trace trace = tracer_begin(worker, http_header(http, "traceparent"));
    if (tracer_continues(&trace)) {
        *out_state = read_state(http, arena);
    }
    return trace;
}

void tracer_add(struct node *node, const struct span *span)
{
    struct tracer *tracer = tracer_of(node);
    struct buf text = {0};
    log_span(node, span);
    if (tracer == NULL) {
        return;
    }
    if (atomic_load_explicit(&tracer->full, memory_order_relaxed)) {
        atomic_fetch_add(&tracer->lost, 1);
        return;
    }
    write_span(span, tracer->wall_ns, clock_boot_ns(node->clock), &text);
    CHECK(pthread_mutex_lock(&tracer->mutex) == 0);
    if (tracer->len > 0) {
        buf_add_char(&tracer->spans, ',');
    }
    buf_add_bytes(&tracer->spans, buf_bytes(&text));
    atomic_store(&tracer->full, ++tracer->len >= LIMIT_SPANS);
    CHECK(pthread_mutex_unlock(&tracer->mutex) == 0);
    buf_free(&text);
}

/* ---- sending ---- */

static void add_headers(struct http_post *http, struct buf *headers)
{
    const struct tracer *tracer = tracer_of(container_of(http, struct trace_post, http)->node);
    buf_add(headers, "Content-Type: application/json", sizeof "Content-Type: application/json");
    if (tracer->headers.len > 0) {
        buf_add_bytes(headers, buf_bytes(&tracer->headers));
    }
}

static void free_post(struct trace_post *post)
{
    buf_free(&post->http.url);
    buf_free(&post->http.body);
    buf_free(&post->http.response);
    free(post);
}

/* Logs only changes, not each attempt. */
static void log_outcome(struct node *node, enum otlp_verdict verdict, unsigned status, const char *why)
{
    static const char *const messages[] = {[OTLP_ACCEPTED] = "trace export resumed",
                                           [OTLP_PARTIAL] = "the collector reported a problem with some spans",
                                           [OTLP_RETRY] = "trace export failed: retrying",
                                           [OTLP_REFUSED] = "traces dropped: export to the collector failed"};
    struct tracer *tracer = tracer_of(node);
    struct buf url = {0};
    if (verdict == tracer->verdict && (verdict == OTLP_ACCEPTED || status == tracer->status)) {
        return;
    }
    tracer->verdict = verdict;
    tracer->status = status;
    url_add_without_tokens(&url, bytes_str(node->config.otlp_url), OTLP_TRACES_PATH);
    log_text(node->log, verdict == OTLP_ACCEPTED ? LOG_INFO : LOG_WARN, messages[verdict], "%.*s %s", (int)url.len,
             (const char *)url.ptr, why);
    buf_free(&url);
}

/* Sets the time of the next export. Returns whether the batch is still to be sent then. */
static bool back_off(struct tracer *tracer, const struct trace_post *post)
{
    struct worker *worker = post->http.worker;
    tracer->due_ms = clock_boot_ms(post->node->clock) +
                     otlp_pause_ms(++tracer->failures, post->http.retry_after_s, random_u64(&worker->random));
    return !tracer->closed && tracer->due_ms - post->first_ms < OTLP_RETRY_FOR_MS;
}

static void on_answer(struct http_post *http)
{
    struct trace_post *post = container_of(http, struct trace_post, http);
    struct tracer *tracer = tracer_of(post->node);
    struct otlp_outcome outcome = otlp_judge(http->status, buf_bytes(&http->response), post->len);
    tracer->posting = false;
    if (outcome.verdict != OTLP_RETRY) {
        tracer->failures = 0;
    } else if (back_off(tracer, post)) {
        tracer->held = post;
    } else {
        outcome.verdict = OTLP_REFUSED;
        outcome.rejected = post->len;
    }
    log_outcome(post->node, outcome.verdict, http->status, http->why != NULL ? http->why : outcome.why);
    if (outcome.verdict != OTLP_RETRY) {
        atomic_fetch_add(&tracer->sent, post->len - outcome.rejected);
        atomic_fetch_add(&tracer->lost, outcome.rejected);
        free_post(post);
    }
}

/* Moves the spans out of the tracer. Returns how many. */
static unsigned take_all(struct node *node, struct buf *out)
{
    struct tracer *tracer = tracer_of(node);
    CHECK(pthread_mutex_lock(&tracer->mutex) == 0);
    unsigned len = tracer->len;
    if (len > 0) {
        write_head(node, out);
        buf_add_bytes(out, buf_bytes(&tracer->spans));
        buf_add_lit(out, "]}]}]}");
    }
    tracer->spans.len = tracer->len = 0;
    atomic_store(&tracer->full, false);
    CHECK(pthread_mutex_unlock(&tracer->mutex) == 0);
    return len;
}

/* Returns NULL if no span has gathered. */
static struct trace_post *new_post(struct node_worker *worker)
{
    struct trace_post *post = mem_zalloc(sizeof *post);
    post->len = take_all(worker->node, &post->http.body);
    if (post->len == 0) {
        free(post);
        return NULL;
    }
    post->node = worker->node;
    post->first_ms = worker->worker.now_ms;
    buf_add_str(&post->http.url, worker->node->config.otlp_url);
    buf_add_char(&post->http.url, 0);
    return post;
}

static void send_post(struct node_worker *worker, struct trace_post *post)
{
    struct tracer *tracer = tracer_of(worker->node);
    buf_free(&post->http.response);
    post->http = (struct http_post){.worker = &worker->worker,
                                    .url = post->http.url,
                                    .body = post->http.body,
                                    .sign = add_headers,
                                    .done = on_answer,
                                    .keeps_response = true};
    tracer->due_ms = worker->worker.now_ms + SEND_MS;
    tracer->posting = true;
    CHECK(http_client_send(tracer->client, &post->http)); /* at most one other is under way */
}

static void tracer_tend(struct node_worker *worker)
{
    struct tracer *tracer = tracer_of(worker->node);
    if (tracer == NULL || tracer->posting || worker->worker.now_ms < tracer->due_ms) {
        return;
    }
    struct trace_post *post = tracer->held != NULL ? tracer->held : new_post(worker);
    tracer->held = NULL;
    if (post != NULL) {
        send_post(worker, post);
    }
}

static void tracer_metrics(struct node *node, struct buf *out)
{
    const struct tracer *tracer = tracer_of(node);
    metrics_single(out, "belfry_spans_sent_total", "counter", "Spans accepted by the collector of --otlp-url.",
                   tracer == NULL ? 0 : (double)atomic_load(&tracer->sent));
    metrics_single(out, "belfry_spans_lost_total", "counter",
                   "Spans dropped: rejected by the collector, not delivered in 5 minutes, or the buffer was full.",
                   tracer == NULL ? 0 : (double)atomic_load(&tracer->lost));
}

/* ---- the whole ---- */

static enum err tracer_open(struct node *node, char *out_why, size_t why_cap)
{
    struct networks all = {.len = 1}; /* a network of 0 bits has every address */
    const char *path = node->config.otlp_headers_file;
    char why[TEXT_FILE_WHY_BYTES];
    if (node->config.otlp_url[0] == 0) {
        return OK;
    }
    struct tracer *tracer = mem_zalloc(sizeof *tracer);
    module_set_state(node, &tracer_module, tracer);
    CHECK(pthread_mutex_init(&tracer->mutex, NULL) == 0);
    tracer->client = http_client_new(&all);
    tracer->wall_ns = (node->started_ms - node->boot_ms) * 1000000;
    enum err err = path[0] == 0 ? OK : otlp_headers_read(path, &tracer->headers, why);
    if (err != OK) {
        (void)snprintf(out_why, why_cap, "cannot read --otlp-headers-file %.200s: %.200s", path, why);
    }
    return err;
}

/* Sends the last spans, and waits up to 2 seconds for that. */
static void tracer_close(struct node *node)
{
    struct tracer *tracer = tracer_of(node);
    if (tracer == NULL) {
        return;
    }
    tracer->closed = true;
    struct trace_post *last = tracer->failures == 0 ? new_post(&node->workers[0]) : NULL;
    if (last != NULL) {
        send_post(&node->workers[0], last);
    }
    http_client_wait(tracer->client, CLOSE_MS);
    http_client_free(tracer->client);
}

static void tracer_free(void *state)
{
    struct tracer *tracer = state;
    if (tracer->held != NULL) {
        free_post(tracer->held);
    }
    (void)pthread_mutex_destroy(&tracer->mutex);
    buf_free(&tracer->spans);
    buf_wipe(&tracer->headers);
    free(tracer);
}

struct module tracer_module = {.destroy = tracer_free,
                               .start = tracer_open,
                               .stopped = tracer_close,
                               .tick = tracer_tend,
                               .metrics = tracer_metrics};
