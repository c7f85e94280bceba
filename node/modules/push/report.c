/* Counts and logs the responses of push services. Users choose the endpoints, so labels come from fixed lists. */
#include "node/modules/push/report.h"

#include <stdio.h>

#include "node/core/metrics.h"

enum { WARN_EVERY_MS = 60000 };

static const char *const statuses[PUSH_STATUSES] = {"none", "2xx", "400", "401", "403", "404",
                                                    "406",  "410", "413", "429", "5xx", "other"};

static size_t status_index(unsigned status)
{
    char exact[16] = "none";
    size_t i = 0;
    if (status / 100 == 2 || status / 100 == 5) {
        (void)snprintf(exact, sizeof exact, "%uxx", status / 100);
    } else if (status != 0) {
        (void)snprintf(exact, sizeof exact, "%u", status);
    }
    while (i < PUSH_STATUSES - 1 && strcmp(statuses[i], exact) != 0) {
        i++;
    }
    return i;
}

/* NULL: the reason says it all. */
static const char *advice_for(const struct push_attempt *attempt)
{
    if (attempt->response->status != 401 && attempt->response->status != 403) {
        return NULL;
    }
    return attempt->contact.len == 0
               ? "set --push-contact: Apple's push service refuses a token without a contact"
               : "check that --push-contact has a public domain, and that this node's clock is right";
}

/* The rest of an endpoint is a secret, so only its origin is logged. */
static void warn(struct log *log, const struct push_attempt *attempt)
{
    const char *advice = advice_for(attempt);
    bool retries = attempt->judgement->verdict == PUSH_RETRY;
    struct log_line line =
        log_begin(log, LOG_WARN, retries ? "push message failed: will retry" : "push service refused a message");
    log_str(&line, "service", attempt->origin);
    log_int(&line, "status", attempt->response->status);
    log_str(&line, "reason", bytes_str(attempt->why != NULL ? attempt->why : attempt->judgement->reason));
    if (advice != NULL) {
        log_str(&line, "advice", bytes_str(advice));
    }
    log_end(&line);
}

void push_report_add(struct push_report *report, struct log *log, const struct push_attempt *attempt)
{
    enum push_vendor vendor = attempt->response->vendor;
    enum push_verdict verdict = attempt->judgement->verdict;
    size_t status = status_index(attempt->response->status);
    atomic_fetch_add(&report->responses[vendor][status], 1);
    atomic_fetch_add(&report->refused[vendor], verdict == PUSH_REFUSED);
    if (verdict == PUSH_ACCEPTED || verdict == PUSH_EXPIRED) {
        return;
    }
    atomic_int_fast64_t *silent_until_ms = &report->silent_until_ms[vendor][status];
    int_fast64_t until_ms = atomic_load(silent_until_ms);
    if (attempt->now_ms >= until_ms &&
        atomic_compare_exchange_strong(silent_until_ms, &until_ms, attempt->now_ms + WARN_EVERY_MS)) {
        warn(log, attempt);
    }
}

void push_report_write(struct push_report *report, struct buf *out)
{
    metrics_head(out, "belfry_push_responses_total", "counter",
                 "Responses of Web Push services, by service and HTTP status; none: there was no response.");
    for (size_t vendor = 0; vendor < PUSH_VENDORS; vendor++) {
        for (size_t status = 0; status < PUSH_STATUSES; status++) {
            unsigned long long count = atomic_load(&report->responses[vendor][status]);
            if (count > 0 || status == status_index(200)) { /* successes have a series from the start */
                buf_printf(out, "belfry_push_responses_total{service=\"%s\",status=\"%s\"} %llu\n",
                           push_vendor_names[vendor], statuses[status], count);
            }
        }
    }
    metrics_head(out, "belfry_push_refused_total", "counter",
                 "Notifications that were dropped because a Web Push service refused them.");
    for (size_t vendor = 0; vendor < PUSH_VENDORS; vendor++) {
        buf_printf(out, "belfry_push_refused_total{service=\"%s\"} %llu\n", push_vendor_names[vendor],
                   (unsigned long long)atomic_load(&report->refused[vendor]));
    }
}
