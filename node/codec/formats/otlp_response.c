/* Interprets the responses of an OpenTelemetry collector. */
#include "node/codec/formats/otlp_response.h"

#include <jansson.h>
#include <stdio.h>

#include "node/base/backoff.h"
#include "node/base/text.h"

enum { FIRST_PAUSE_MS = 1000 };

/* OTLP wants lowerCamelCase, but protobuf's JSON writers can be set to keep the original names. */
static const json_t *member(const json_t *object, const char *name, const char *original)
{
    const json_t *value = json_object_get(object, name);
    return value != NULL ? value : json_object_get(object, original);
}

/* A 64-bit number comes as a string or as a number. */
static uint64_t count_of(const json_t *value)
{
    uint64_t count = 0;
    if (json_is_string(value)) {
        return text_parse_u64(bytes_str(json_string_value(value)), &count) ? count : 0;
    }
    return json_integer_value(value) > 0 ? (uint64_t)json_integer_value(value) : 0;
}

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

static struct otlp_outcome judge_success(const json_t *response, unsigned spans)
{
    const json_t *partial = member(response, "partialSuccess", "partial_success");
    const char *message = text_of(member(partial, "errorMessage", "error_message"));
    uint64_t rejected = count_of(member(partial, "rejectedSpans", "rejected_spans"));
    struct otlp_outcome outcome = {.verdict = rejected > 0 || message[0] != 0 ? OTLP_PARTIAL : OTLP_ACCEPTED,
                                   .rejected = rejected < spans ? (unsigned)rejected : spans};
    (void)snprintf(outcome.why, sizeof outcome.why, "%u of %u spans rejected%s%.200s", outcome.rejected, spans,
                   message[0] != 0 ? ": " : "", message);
    return outcome;
}

/* NULL: the collector's own message says more. That of a 401 or 403 is left out, because it may quote the key. */
static const char *advice_for(unsigned status)
{
    if (status == 401 || status == 403) {
        return "check the credentials in --otlp-headers-file or --otlp-url";
    }
    if (status == 404 || status == 405) {
        return "--otlp-url must be the full URL, which usually ends with /v1/traces";
    }
    if (status == 415) {
        return "the collector must accept OTLP/HTTP with JSON";
    }
    if (status < 300) {
        return "the response is a web page: --otlp-url must be the collector's, usually on port 4318";
    }
    return status < 400 ? "redirects are not followed: set --otlp-url to the final URL" : NULL;
}

static struct otlp_outcome judge_failure(unsigned status, const json_t *response, unsigned spans)
{
    bool retry = status == 429 || status == 502 || status == 503 || status == 504;
    const char *advice = advice_for(status);
    const char *message = advice != NULL ? advice : text_of(json_object_get(response, "message"));
    struct otlp_outcome outcome = {.verdict = retry ? OTLP_RETRY : OTLP_REFUSED, .rejected = retry ? 0 : spans};
    (void)snprintf(outcome.why, sizeof outcome.why, "HTTP status %u%s%.200s", status, message[0] != 0 ? ": " : "",
                   message);
    return outcome;
}

/* What a wrong URL gets from a dashboard or a login page, with status 200. */
static bool is_web_page(struct bytes body)
{
    while (body.len > 0 && body.ptr[0] <= ' ') {
        body = bytes_of(body.ptr + 1, body.len - 1);
    }
    return body.len >= strlen("<html") && (bytes_is_nocase(bytes_of(body.ptr, strlen("<html")), "<html") ||
                                           bytes_is_nocase(bytes_of(body.ptr, strlen("<!doc")), "<!doc"));
}

struct otlp_outcome otlp_judge(unsigned status, struct bytes body, unsigned spans)
{
    if (status < 200) {
        return (struct otlp_outcome){.verdict = OTLP_RETRY};
    }
    json_t *response = body.len == 0 ? NULL : json_loadb((const char *)body.ptr, body.len, 0, NULL);
    struct otlp_outcome outcome =
        status < 300 && !is_web_page(body) ? judge_success(response, spans) : judge_failure(status, response, spans);
    json_decref(response);
    return outcome;
}

int64_t otlp_pause_ms(unsigned failures, int64_t retry_after_s, uint64_t random)
{
    int64_t ms = backoff_delay_ms(FIRST_PAUSE_MS, (int64_t)failures - 1, OTLP_BACKOFF_MS_MAX);
    ms -= (int64_t)(random % (uint64_t)(ms / 4));
    if (retry_after_s >= OTLP_RETRY_FOR_MS / 1000) {
        return OTLP_RETRY_FOR_MS;
    }
    return retry_after_s > ms / 1000 ? retry_after_s * 1000 : ms;
}
