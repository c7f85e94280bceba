/* What a collector's response means, and when to retry (https://opentelemetry.io/docs/specs/otlp/#otlphttp-response).
 * node/core/tracer.c writes and sends the spans. */
#ifndef BELFRY_CODEC_OTLP_RESPONSE_H
#define BELFRY_CODEC_OTLP_RESPONSE_H

#include "node/base/bytes.h"

enum {
    OTLP_RETRY_FOR_MS = 5 * 60 * 1000, /* a batch is dropped if its next attempt would be later after its first */
    OTLP_BACKOFF_MS_MAX = 30 * 1000,
    OTLP_WHY_BYTES = 320
};

enum otlp_verdict {
    OTLP_ACCEPTED,
    OTLP_PARTIAL, /* some spans were rejected, or the collector has a warning */
    OTLP_RETRY,
    OTLP_REFUSED /* for good */
};
struct otlp_outcome {
    enum otlp_verdict verdict;
    unsigned rejected;        /* spans that are lost for good */
    char why[OTLP_WHY_BYTES]; /* for the log; empty if there was no response */
};
/* What the response to a batch of so many spans means. status 0: there was none. */
struct otlp_outcome otlp_judge(unsigned status, struct bytes body, unsigned spans);
/* The pause after so many failures in a row, the first being 1: exponential with jitter, and at least Retry-After. */
int64_t otlp_pause_ms(unsigned failures, int64_t retry_after_s, uint64_t random);

/* Where collectors usually take traces. */
#define OTLP_TRACES_PATH "/v1/traces"

#endif
