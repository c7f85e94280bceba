/* Interprets the responses of push services. */
#include "node/modules/push/response.h"

#include "node/codec/json_parse.h"

enum {
    NOT_FOUND = 404,
    WNS_THROTTLED = 406,
    REQUEST_TIMEOUT = 408,
    GONE = 410,
    TOO_LARGE = 413,
    TOO_MANY_REQUESTS = 429
};

const char *const push_vendor_names[PUSH_VENDORS] = {"fcm", "apple", "mozilla", "wns", "other"};

static bool is_in_domain(struct bytes host, const char *name)
{
    struct bytes domain = bytes_str(name);
    return bytes_eq(host, domain) || (host.len > domain.len && host.ptr[host.len - domain.len - 1] == '.' &&
                                      bytes_eq(bytes_of(host.ptr + host.len - domain.len, domain.len), domain));
}

enum push_vendor push_vendor_of(struct bytes origin)
{
    static const struct {
        const char *domain;
        enum push_vendor vendor;
    } domains[] = {{"fcm.googleapis.com", VENDOR_FCM},
                   {"jmt17.google.com", VENDOR_FCM},
                   {"push.apple.com", VENDOR_APPLE},
                   {"push.services.mozilla.com", VENDOR_MOZILLA},
                   {"notify.windows.com", VENDOR_WNS}};
    const struct bytes scheme = BYTES_LIT("https://");
    for (size_t i = 0; i < ARRAY_LEN(domains) && bytes_start_with(origin, scheme); i++) {
        if (is_in_domain(bytes_of(origin.ptr + scheme.len, origin.len - scheme.len), domains[i].domain)) {
            return domains[i].vendor;
        }
    }
    return VENDOR_OTHER;
}

/* Each run of spaces and of bytes that are not printable ASCII becomes one space. */
static void set_reason(struct push_judgement *out, struct bytes text)
{
    size_t len = 0;
    for (size_t i = 0; i < text.len && len < sizeof out->reason - 1; i++) {
        if (text.ptr[i] > ' ' && text.ptr[i] <= '~') {
            out->reason[len++] = (char)text.ptr[i];
        } else if (len > 0 && out->reason[len - 1] != ' ') {
            out->reason[len++] = ' ';
        }
    }
    len -= len > 0 && out->reason[len - 1] == ' ';
    out->reason[len] = 0;
}

/* WNS uses a header, Apple {"reason"}, Mozilla {"errno", "message"}, and FCM plain text. */
static void find_reason(const struct push_response *response, struct push_judgement *out)
{
    json_t *json = response->body.len > 0 ? json_parse(response->body, 0, NULL) : NULL;
    const char *member = json_object_get(json, "errno") != NULL ? "message" : "reason";
    const char *text = json_string_value(json_object_get(json, member));
    out->is_reason_public = response->header.len > 0 || text != NULL || response->vendor != VENDOR_OTHER;
    if (response->header.len > 0) {
        set_reason(out, response->header);
    } else {
        set_reason(out, text != NULL ? bytes_str(text) : response->body);
    }
    json_decref(json);
}

/* The subscription was made with another VAPID key, in the words of Apple, FCM and Mozilla. */
static bool is_of_another_key(const char *reason)
{
    return strcmp(reason, "VapidPkHashMismatch") == 0 ||
           strstr(reason, "do not correspond to the credentials used to create the subscription") != NULL ||
           strstr(reason, "VAPID public key mismatch") != NULL;
}

struct push_judgement push_judge(const struct push_response *response)
{
    struct push_judgement out = {.verdict = PUSH_ACCEPTED};
    unsigned status = response->status;
    if (status >= 200 && status < 300) {
        return out;
    }
    find_reason(response, &out);
    if (status == 0 || status == WNS_THROTTLED || status == REQUEST_TIMEOUT || status == TOO_MANY_REQUESTS ||
        status >= 500) {
        out.verdict = PUSH_RETRY;
    } else if (status == NOT_FOUND || status == GONE || is_of_another_key(out.reason)) {
        out.verdict = PUSH_EXPIRED;
    } else {
        out.verdict = status == TOO_LARGE ? PUSH_TOO_LARGE : PUSH_REFUSED;
    }
    return out;
}
