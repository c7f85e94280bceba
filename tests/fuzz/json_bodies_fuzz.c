/* The input is message bodies, with NUL bytes between them. Their verdict, their stored bytes and their equality must
 * be those of release 0.5.0. Each valid body also comes in another spelling, so that equal pairs are common. */
#include "tests/fuzz/fuzz.h"
#include "tests/support/json_bodies.h"

static void add_message(struct buf *request, struct bytes body)
{
    buf_add_lit(request, "{\"body\":");
    buf_add_bytes(request, body);
    buf_add_lit(request, "},");
}

static void add_respelled(struct buf *request, struct bytes body)
{
    json_t *value = json_loadb((const char *)body.ptr, body.len, JSON_ALLOW_NUL, NULL);
    char *text = value != NULL ? json_dumps(value, JSON_SORT_KEYS | JSON_ENSURE_ASCII | JSON_ESCAPE_SLASH) : NULL;
    if (text != NULL) {
        add_message(request, bytes_str(text));
    }
    free(text);
    json_decref(value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf request = {0};
    buf_add_lit(&request, "{\"messages\":[");
    for (size_t at = 0, count = 0; at < len && count < JSON_BODIES_MAX; count += 2) {
        const struct bytes body = bytes_of(data + at, strnlen((const char *)data + at, len - at));
        add_message(&request, body);
        add_respelled(&request, body);
        at += body.len + 1;
    }
    request.len--;
    buf_add_lit(&request, "]}");
    (void)json_bodies_check(buf_bytes(&request));
    request.len = 0;
    buf_add_lit(&request, "{\"body\":"); /* the text may end anywhere in a value */
    buf_add(&request, data, len);
    (void)json_bodies_check(buf_bytes(&request));
    buf_free(&request);
    return 0;
}
