#include "node/core/metrics.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "actors/kind.h"
#include "node/http/http.h"

enum { KINDS = UINT8_MAX + 1, OPS = UINT8_MAX + 1, METHODS = METHOD_OTHER + 1, STATUSES = 27 };
enum { CLASSES = 6 /* of statuses: the first digit */, GROUP_BYTES = 32 };

static const int statuses[STATUSES] = {200, 201, 204, 301, 304, 400, 401, 403, 404, 405, 408, 409, 412, 413,
                                       414, 415, 417, 422, 429, 431, 500, 501, 503, 504, 505, 507, 0};

static const struct {
    const char *name, *help;
} times[METRICS_TIMES] = {
    [TIME_COMMIT] = {"belfry_commit_seconds",
                     "Commit latency: from this node's proposal of a command as leader until it is applied here."},
    [TIME_HASH_WAIT] = {"belfry_hash_wait_seconds", "Time that a password waits for a hashing process on this node."},
    [TIME_DELIVERY] = {"belfry_queue_delivery_seconds",
                       "Time from when a message becomes available until its first delivery."},
    [TIME_WEBHOOK] = {"belfry_webhook_seconds", "Duration of webhook requests, including failed ones."}};

/* The latencies of one route and method, by status class. */
struct latencies {
    struct histogram by_class[CLASSES];
};

struct metrics {
    atomic_uint_fast64_t (*commands[KINDS])[ERR_COUNT]; /* by kind; each has a row for every operation's tag */
    const void *router;
    const char *(*path)(const void *router, unsigned route);
    unsigned routes;
    struct {
        atomic_uint_fast64_t requests[METHODS][STATUSES];
        _Atomic(struct latencies *) latencies[METHODS]; /* NULL until the first request: most pairs never get one */
    } * route;
    struct histogram times[METRICS_TIMES];
};

/* "/v1/reminders/{id}" is of the group "reminders", a facade's "tasks:/tasks" of "tasks", "/readyz" of "pages". */
static void group_of(const char *path, char out[GROUP_BYTES])
{
    static const char own[] = "/v1/";
    bool api = strncmp(path, own, sizeof own - 1) == 0;
    const char *from = api ? path + sizeof own - 1 : path[0] == '/' ? "pages" : path;
    (void)snprintf(out, GROUP_BYTES, "%.*s", (int)strcspn(from, ":/"), from);
}

struct metrics *metrics_new(const void *router, unsigned routes,
                            const char *(*path)(const void *router, unsigned route))
{
    struct metrics *metrics = mem_zalloc(sizeof *metrics);
    metrics->router = router;
    metrics->path = path;
    metrics->routes = routes;
    metrics->route = mem_zalloc(routes * sizeof *metrics->route);
    for (size_t k = 0; kinds[k] != NULL; k++) {
        metrics->commands[kinds[k]->id] = mem_zalloc(OPS * sizeof *metrics->commands[0]);
    }
    return metrics;
}

void metrics_free(struct metrics *metrics)
{
    if (metrics != NULL) {
        for (size_t k = 0; kinds[k] != NULL; k++) {
            free(metrics->commands[kinds[k]->id]);
        }
        for (unsigned r = 0; r < metrics->routes; r++) {
            for (unsigned m = 0; m < METHODS; m++) {
                free(atomic_load(&metrics->route[r].latencies[m]));
            }
        }
        free(metrics->route);
        free(metrics);
    }
}

static void add(atomic_uint_fast64_t *counter, uint64_t by)
{
    atomic_fetch_add_explicit(counter, by, memory_order_relaxed);
}

static uint64_t load(const atomic_uint_fast64_t *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

void metrics_command(struct metrics *metrics, uint8_t kind, uint8_t op, enum err err)
{
    CHECK(metrics->commands[kind] != NULL && err < ERR_COUNT);
    add(&metrics->commands[kind][op][err], 1);
}

static unsigned status_index(int status)
{
    unsigned i = 0;
    while (i + 1 < STATUSES && statuses[i] != status) {
        i++;
    }
    return i;
}

/* Returns the histograms in this slot, and allocates them on first use. Of two threads that race, one frees its own. */
static struct latencies *latencies_in(_Atomic(struct latencies *) *slot)
{
    struct latencies *found = atomic_load_explicit(slot, memory_order_acquire);
    if (found != NULL) {
        return found;
    }
    struct latencies *fresh = mem_zalloc(sizeof *fresh);
    if (atomic_compare_exchange_strong(slot, &found, fresh)) {
        return fresh;
    }
    free(fresh);
    return found;
}

void metrics_request(struct metrics *metrics, unsigned route, enum method method, int status, int64_t ns)
{
    CHECK(route < metrics->routes);
    add(&metrics->route[route].requests[method][status_index(status)], 1);
    if (ns >= 0) {
        /* Methods that the route does not have share one histogram, so a scanner cannot add one for each. */
        enum method label = status == 405 ? METHOD_OTHER : method;
        /* An unknown method or HTTP version is the client's error. */
        int class = status == 501 || status == 505 ? 4 : status / 100 % CLASSES;
        histogram_add(&latencies_in(&metrics->route[route].latencies[label])->by_class[class], ns);
    }
}

void metrics_took(struct metrics *metrics, enum metrics_time what, int64_t ns)
{
    histogram_add(&metrics->times[what], ns < 0 ? 0 : ns);
}

static void add_latencies(const struct latencies *latencies, bool can_fail, struct metrics_total *out)
{
    for (unsigned c = 0; c < CLASSES && latencies != NULL; c++) {
        for (unsigned b = 0; b <= HISTOGRAM_BOUNDS; b++) {
            uint64_t count = load(&latencies->by_class[c].buckets[b]);
            out->buckets[b] += count;
            out->failed += can_fail && c == 5 ? count : 0;
        }
    }
}

void metrics_add_up(const struct metrics *metrics, struct metrics_total *out)
{
    *out = (struct metrics_total){0};
    for (unsigned r = 0; r < metrics->routes; r++) {
        bool can_fail = strcmp(metrics->path(metrics->router, r), "/readyz") != 0; /* its 503 is a correct answer */
        for (unsigned m = 0; m < METHODS; m++) {
            add_latencies(atomic_load(&metrics->route[r].latencies[m]), can_fail, out);
        }
    }
}

/* ---- writing ---- */

void metrics_head(struct buf *out, const char *name, const char *type, const char *help)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

void metrics_single(struct buf *out, const char *name, const char *type, const char *help, double value)
{
    metrics_head(out, name, type, help);
    buf_printf(out, "%s %.17g\n", name, value);
}

void metrics_histogram(struct buf *out, const char *name, const char *labels, const struct histogram *histogram)
{
    const char *comma = labels[0] == 0 ? "" : ",";
    uint64_t total = histogram_count(histogram), sum = 0;
    if (total == 0 && labels[0] != 0) { /* one of many */
        return;
    }
    for (unsigned b = 0; b < HISTOGRAM_BOUNDS; b++) {
        sum += load(&histogram->buckets[b]);
        buf_printf(out, "%s_bucket{%s%sle=\"%g\"} %llu\n", name, labels, comma, (double)histogram_bounds_us[b] / 1e6,
                   (unsigned long long)sum);
    }
    buf_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %llu\n", name, labels, comma, (unsigned long long)total);
    buf_printf(out, "%s_sum{%s} %.9g\n%s_count{%s} %llu\n", name, labels, (double)load(&histogram->sum_ns) / 1e9, name,
               labels, (unsigned long long)total);
}

static void write_requests(const struct metrics *metrics, struct buf *out)
{
    metrics_head(out, "belfry_http_requests_total", "counter", "HTTP requests served.");
    for (unsigned r = 0; r < metrics->routes; r++) {
        for (unsigned m = 0; m < METHODS; m++) {
            for (unsigned s = 0; s < STATUSES; s++) {
                uint64_t count = load(&metrics->route[r].requests[m][s]);
                if (count > 0) {
                    buf_printf(out, "belfry_http_requests_total{method=\"%s\",route=\"%s\",status=\"%d\"} %llu\n",
                               http_method_name((enum method)m), metrics->path(metrics->router, r), statuses[s],
                               (unsigned long long)count);
                }
            }
        }
    }
}

static void write_latencies(const struct metrics *metrics, const char *name, unsigned route, enum method method,
                            struct buf *out)
{
    const struct latencies *latencies = atomic_load(&metrics->route[route].latencies[method]);
    if (latencies == NULL) {
        return;
    }
    const char *path = metrics->path(metrics->router, route);
    char group[GROUP_BYTES];
    struct buf labels = {0};
    group_of(path, group);
    for (unsigned c = 0; c < CLASSES; c++) {
        labels.len = 0;
        buf_printf(&labels, "group=\"%s\",status=\"%uxx\",method=\"%s\",route=\"%s\"", group, c,
                   http_method_name(method), path);
        buf_add_char(&labels, 0);
        metrics_histogram(out, name, (const char *)labels.ptr, &latencies->by_class[c]);
    }
    buf_free(&labels);
}

static void write_times(const struct metrics *metrics, struct buf *out)
{
    static const char name[] = "belfry_http_request_duration_seconds";
    metrics_head(out, name, "histogram",
                 "Request latency, from the end of the headers to the response; long polls and streams are excluded.");
    for (unsigned r = 0; r < metrics->routes; r++) {
        for (unsigned m = 0; m < METHODS; m++) {
            write_latencies(metrics, name, r, (enum method)m, out);
        }
    }
    for (unsigned t = 0; t < METRICS_TIMES; t++) {
        metrics_head(out, times[t].name, "histogram", times[t].help);
        metrics_histogram(out, times[t].name, "", &metrics->times[t]);
    }
}

static void write_commands(const struct metrics *metrics, struct buf *out)
{
    metrics_head(out, "belfry_commands_total", "counter", "Commands applied to the state, by result.");
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct op *op = kinds[k]->ops; op->tag != 0; op++) {
            for (unsigned e = 0; e < ERR_COUNT && op->type == OP_COMMAND; e++) {
                uint64_t count = load(&metrics->commands[kinds[k]->id][op->tag][e]);
                if (count > 0) {
                    buf_printf(out, "belfry_commands_total{kind=\"%s\",op=\"%s\",result=\"%s\"} %llu\n", kinds[k]->name,
                               op->name, err_code((enum err)e), (unsigned long long)count);
                }
            }
        }
    }
}

void metrics_write_counters(const struct metrics *metrics, struct buf *out)
{
    write_requests(metrics, out);
    write_times(metrics, out);
    write_commands(metrics, out);
}
