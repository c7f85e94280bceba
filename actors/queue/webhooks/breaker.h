/* A webhook's circuit breaker: decides from the responses how many requests may start, and whether retries may.
 *
 * A server that is down must be spared, but a few messages that always fail must not look like such a server. So there
 * are two circuits. One holds back first attempts, and only their failures open it. The other holds back retries, and
 * any failure opens it. An open circuit lets one request through at a time, after a growing pause. A success closes
 * both.
 *
 * A status that blames the message is no failure, unless many different messages get one and none succeeds, as with a
 * wrong secret.
 *
 * The thresholds suit ten open requests. Failures often end sooner than successes, so among a hundred, five would come
 * before the first success whenever 5 % of the messages are bad. So a hundred count as ten: every tenth failure does.
 *
 * A node that has too many requests leaves further ones unsent. That is no fault of the server, so the webhook goes on
 * with as many requests as it got, and doubles that window each second. It pauses only if it got none.
 *
 * Invariant: unless the server sends Retry-After, the failure of a retry never delays a first attempt. */
#ifndef BELFRY_ACTORS_QUEUE_BREAKER_H
#define BELFRY_ACTORS_QUEUE_BREAKER_H

#include "actors/services/post_pool.h"

enum { BREAKER_FAILURES = 5 };  /* in a row open a circuit */
enum { BREAKER_REFUSALS = 32 }; /* of different messages in a row make further refusals count as failures */

struct breaker_message {
    unsigned partition;
    uint64_t number;
};
struct circuit {
    unsigned failures;
    unsigned quick_probes; /* that may still fail before the pause grows */
    int64_t probe_at;      /* if it is open */
};
/* All 0 at first. Times are by now_ms. */
struct breaker {
    struct circuit first_attempts, retries;
    int64_t asked_until;   /* by Retry-After, or because this node has room for no request */
    int64_t backoff_until; /* the end of the pause that is shown; 0 while both circuits are closed */
    bool retries_hang;     /* a request has failed slowly, and no retry has succeeded since */
    unsigned uncounted;    /* failures since the last one that counted */
    struct breaker_window {
        unsigned requests; /* that were open when one was last left unsent; 0: none ever was */
        int64_t since;
    } window;
    unsigned refused_len;
    struct breaker_message refused[BREAKER_REFUSALS]; /* since the last success */
};

struct breaker_request {
    struct breaker_message message;
    int64_t started_at;
    bool is_retry;
    bool is_probe; /* its circuit was open when it started */
};
struct breaker_request breaker_start(const struct breaker *breaker, struct breaker_message message, bool is_retry,
                                     int64_t now_ms);
/* `open` is the number of open requests, with this one if it was sent. */
void breaker_record(struct breaker *breaker, const struct breaker_request *request, const struct webhook_post *result,
                    unsigned open, int64_t now_ms);

/* The requests that may be open, and those that are. */
struct breaker_load {
    unsigned concurrency;
    unsigned requests, retries, first_attempt_probes;
};
void breaker_load_add(struct breaker_load *load, const struct breaker_request *request);

struct breaker_permit {
    unsigned requests;     /* that may start now */
    int64_t wait_ms;       /* if none may: when that changes by itself; 0: when a request ends */
    int64_t retry_wait_ms; /* if not 0, only first attempts may start, and retries should wait so long */
};
struct breaker_permit breaker_permit(const struct breaker *breaker, const struct breaker_load *load, int64_t now_ms);
/* The end of the back-off that the group shows; 0: none. It is in the past while a probe is due or running. */
int64_t breaker_backoff_until(const struct breaker *breaker, int64_t now_ms);

#endif
