/* Sends the requests of a topic's export and import. */
#include "node/cli/topic_file.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>

#include "node/base/text.h"
#include "node/cli/export_file.h"
#include "node/cli/operator.h"
#include "node/cli/operator_json.h"
#include "node/codec/field_any.h"
#include "node/codec/json_member.h"
#include "node/codec/json_token.h"

enum { TRIES = 20 };

/* Whether json_member can read the text. Bodies may have what libjansson refuses, so strings and numbers are masked. */
static bool is_object(struct bytes text)
{
    struct buf shape = {0};
    for (struct bytes token; (token = json_take_token(&text)).len > 0;) {
        buf_add_bytes(&shape, strchr("{}[]:,", token.ptr[0]) != NULL ? token : BYTES_LIT("\"\""));
    }
    json_t *value = json_loadb((const char *)shape.ptr, shape.len, 0, NULL);
    const bool is_valid = json_is_object(value);
    json_decref(value);
    buf_free(&shape);
    return is_valid;
}

bool topic_request(struct topic_requests *requests, const char *method, const char *path, struct bytes name,
                   struct bytes body)
{
    struct buf target = {0};
    for (; *path != 0; path++) {
        if (*path == '{' || *path == '[') {
            text_percent_encode(&target, *path++ == '{' ? requests->topic : name);
        } else {
            buf_add_char(&target, *path);
        }
    }
    buf_add_char(&target, 0);
    requests->status =
        operator_insist(requests->line, TRIES, method, (const char *)target.ptr, body, &requests->response);
    buf_free(&target);
    return operator_end(requests->status) == END_GOOD && is_object(buf_bytes(&requests->response));
}

struct buf topic_tenants_path(struct bytes group, const char *query)
{
    struct buf path = {0};
    buf_add_lit(&path, "/v1/topics/{}/groups/");
    text_percent_encode(&path, group);
    buf_printf(&path, "/tenant-settings?%s", query);
    buf_add_char(&path, 0);
    return path;
}

int topic_request_failure(struct topic_requests *requests)
{
    if (operator_end(requests->status) == END_GOOD) {
        return export_fail("the node's response is not JSON");
    }
    return operator_answer(requests->line, requests->status, &requests->response, requests->line->command->missing);
}

int topic_request_find(struct topic_requests *requests, const char *path, struct bytes name, struct arena *arena,
                       struct bytes *out)
{
    *out = BYTES_LIT("{}");
    if (topic_request(requests, "GET", path, name, BYTES_NONE)) {
        *out = arena_copy(arena, buf_bytes(&requests->response));
        return END_GOOD;
    }
    return requests->status == 404 ? END_GOOD : topic_request_failure(requests);
}

void topic_note(const char *format, ...)
{
    char *text;
    va_list args;
    va_start(args, format);
    CHECK(vasprintf(&text, format, args) >= 0);
    va_end(args);
    operator_write_json_text(stderr, bytes_str(text));
    (void)fputc('\n', stderr);
    free(text);
}

int64_t topic_json_number(struct bytes object, const char *name)
{
    uint64_t number;
    return text_parse_u64(topic_json_word(object, name), &number) ? (int64_t)number : 0;
}

struct bytes topic_json_word(struct bytes object, const char *name)
{
    struct bytes value = bytes_start_with(object, BYTES_LIT("{")) ? json_member(object, name) : BYTES_NONE;
    if (value.len >= 2 && value.ptr[0] == '"') {
        return bytes_of(value.ptr + 1, value.len - 2);
    }
    return bytes_is(value, "null") ? BYTES_NONE : value;
}
