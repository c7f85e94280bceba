/* Opens and closes a webhook's circuits. */
#include "actors/queue/webhooks/breaker.h"

#include <sys/param.h>

#include "actors/shared/webhook.h"
#include "node/base/backoff.h"

enum {
    FIRST_PAUSE_MS = 100,
    QUICK_PROBES_MAX = 8,
    SHOWN_PAUSE_MS = 1000, /* after the first, a shorter one is not worth a log entry */
    REFUSAL_PAUSE_MAX_MS = 2000,
    NODE_BUSY_MS = 1000,
    WINDOW_DOUBLINGS_MAX = 8, /* lead from 1 to the highest concurrency */
    SLOW_MS = 1000,
    COUNTED_REQUESTS = 2 * BREAKER_FAILURES
};

static bool is_open(const struct circuit *circuit)
{
    return circuit->failures >= BREAKER_FAILURES;
}

static int64_t pause_ms(const struct circuit *circuit)
{
    return backoff_delay_ms(FIRST_PAUSE_MS, (int64_t)circuit->failures - BREAKER_FAILURES, LIMIT_WEBHOOK_BACKOFF_MS);
}

/* Whether the status blames the message. Other 4xx, such as 401 and 404, usually meet every message alike. */
static bool refuses_message(unsigned status)
{
    return status == 400 || status == 409 || status == 413 || status == 422;
}

struct breaker_request breaker_start(const struct breaker *breaker, struct breaker_message message, bool is_retry,
                                     int64_t now_ms)
{
    return (struct breaker_request){.message = message,
                                    .started_at = now_ms,
                                    .is_retry = is_retry,
                                    .is_probe = is_open(is_retry ? &breaker->retries : &breaker->first_attempts)};
}

/* Requests that were already running when the circuit opened do not lengthen its pause. They show a backlog, which may
 * just begin with bad messages, so each allows two quick probes. */
static void count_failure(struct circuit *circuit, bool is_probe, int64_t now_ms)
{
    if (is_open(circuit) && !is_probe) {
        circuit->quick_probes = MIN(circuit->quick_probes + 2, QUICK_PROBES_MAX);
    } else if (circuit->quick_probes > 0) {
        circuit->quick_probes--;
    } else {
        circuit->failures++;
    }
    if (is_open(circuit)) {
        circuit->probe_at = now_ms + pause_ms(circuit);
    }
}

static void add_refused(struct breaker *breaker, struct breaker_message message)
{
    for (unsigned i = 0; i < breaker->refused_len; i++) {
        if (breaker->refused[i].partition == message.partition && breaker->refused[i].number == message.number) {
            return;
        }
    }
    breaker->refused[breaker->refused_len++] = message;
}

static void record_failure(struct breaker *breaker, const struct breaker_request *request, bool is_refusal,
                           int64_t now_ms)
{
    struct circuit *own = request->is_retry ? &breaker->retries : &breaker->first_attempts;
    count_failure(own, request->is_probe, now_ms);
    if (!request->is_retry) {
        count_failure(&breaker->retries, request->is_probe, now_ms);
        /* Retries probe a little later, and so only if there is no first attempt to probe with. */
        breaker->retries.probe_at += is_open(own) ? pause_ms(own) / 4 : 0;
    }
    if (is_refusal && !request->is_retry) { /* the server is up, and may accept the next message or tenant */
        own->probe_at = MIN(own->probe_at, now_ms + REFUSAL_PAUSE_MAX_MS);
    }
    if (own->probe_at - now_ms >= SHOWN_PAUSE_MS) {
        breaker->backoff_until = own->probe_at;
    } else if (breaker->backoff_until == 0) { /* even after a short pause, the probe may hang */
        breaker->backoff_until = is_open(own) ? own->probe_at : breaker->retries.probe_at;
    }
}

static void record_unsent(struct breaker *breaker, unsigned open, int64_t now_ms)
{
    breaker->window = (struct breaker_window){MAX(open, 1), now_ms};
    if (open == 0) {
        breaker->asked_until = MAX(breaker->asked_until, now_ms + NODE_BUSY_MS);
    }
}

void breaker_record(struct breaker *breaker, const struct breaker_request *request, const struct webhook_post *result,
                    unsigned open, int64_t now_ms)
{
    if (result->unsent) {
        record_unsent(breaker, open, now_ms);
        return;
    }
    const int64_t asked_ms = webhook_asked_ms(result);
    if (asked_ms > 0) {
        breaker->asked_until = MAX(breaker->asked_until, now_ms + asked_ms);
    }
    if (webhook_has_taken(result)) {
        *breaker = (struct breaker){.asked_until = breaker->asked_until,
                                    .window = breaker->window,
                                    .retries_hang = breaker->retries_hang && !request->is_retry};
        return;
    }
    breaker->retries_hang |= now_ms - request->started_at >= SLOW_MS;
    if (!request->is_probe && ++breaker->uncounted * COUNTED_REQUESTS < open) {
        return;
    }
    breaker->uncounted = 0;
    const bool is_refusal = refuses_message(result->status);
    if (is_refusal && breaker->refused_len < BREAKER_REFUSALS) {
        add_refused(breaker, request->message);
    } else {
        record_failure(breaker, request, is_refusal, now_ms);
    }
}

void breaker_load_add(struct breaker_load *load, const struct breaker_request *request)
{
    load->requests++;
    load->retries += request->is_retry;
    load->first_attempt_probes += !request->is_retry && request->is_probe;
}

static unsigned requests_max(const struct breaker_window *window, unsigned concurrency, int64_t now_ms)
{
    const int64_t doublings = MAX(now_ms - window->since, 0) / NODE_BUSY_MS;
    if (window->requests == 0 || doublings >= WINDOW_DOUBLINGS_MAX) {
        return concurrency;
    }
    return MIN(window->requests << doublings, concurrency);
}

struct breaker_permit breaker_permit(const struct breaker *breaker, const struct breaker_load *load, int64_t now_ms)
{
    const int64_t wait_ms = MAX(breaker->asked_until, breaker->first_attempts.probe_at) - now_ms;
    if (wait_ms > 0) {
        return (struct breaker_permit){.wait_ms = wait_ms};
    }
    const unsigned max = requests_max(&breaker->window, load->concurrency, now_ms);
    struct breaker_permit permit = {.requests = max - MIN(load->requests, max)};
    if (is_open(&breaker->first_attempts)) {
        permit.requests = load->first_attempt_probes > 0 ? 0 : MIN(permit.requests, 1);
    }
    if (!is_open(&breaker->retries) && !breaker->retries_hang) {
        return permit;
    }
    /* Retries that hang leave half of the slots to first attempts. */
    const unsigned retries_max = is_open(&breaker->retries) ? 1 : MAX(max / 2, 1);
    if (breaker->retries.probe_at > now_ms) {
        permit.retry_wait_ms = breaker->retries.probe_at - now_ms;
    } else if (load->retries >= retries_max) {
        permit.retry_wait_ms = breaker->retries_hang ? SLOW_MS : FIRST_PAUSE_MS;
    } else { /* all that it receives may be retries */
        permit.requests = MIN(permit.requests, retries_max - load->retries);
    }
    return permit;
}

int64_t breaker_backoff_until(const struct breaker *breaker, int64_t now_ms)
{
    return MAX(breaker->backoff_until, breaker->asked_until > now_ms ? breaker->asked_until : 0);
}
