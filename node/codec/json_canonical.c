/* Writes the canonical form of a JSON value: strings unescaped after their length, and members sorted. */
#include "node/codec/json_canonical.h"

#include <jansson.h>
#include <stdlib.h>

#include "node/base/endian.h"
#include "node/codec/field_any.h"

static void add_string(struct buf *out, struct bytes token)
{
    struct bytes text = bytes_of(token.ptr + 1, token.len - 2);
    json_t *decoded = NULL;
    if (memchr(text.ptr, '\\', text.len) != NULL) {
        decoded = json_loadb((const char *)token.ptr, token.len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    if (decoded != NULL) {
        text = bytes_of(json_string_value(decoded), json_string_length(decoded));
    }
    buf_add_char(out, '"');
    buf_add_be(out, sizeof(uint32_t), text.len);
    buf_add_bytes(out, text);
    json_decref(decoded);
}

static int compare_members(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* `list` has a struct bytes with the length of each member that was written since `start`. */
static void sort_members(struct buf *out, size_t start, struct buf *list)
{
    struct bytes *members = (struct bytes *)(void *)list->ptr;
    size_t count = list->len / sizeof *members;
    struct buf copy = {0};
    if (count < 2) {
        return;
    }
    buf_add(&copy, out->ptr + start, out->len - start);
    for (size_t i = 0, at = 0; i < count; at += members[i++].len) {
        members[i].ptr = copy.ptr + at;
    }
    qsort(members, count, sizeof *members, compare_members);
    out->len = start;
    for (size_t i = 0; i < count; i++) {
        buf_add_bytes(out, members[i]);
    }
    buf_free(&copy);
}

/* Takes the next name or value. Returns false at the end of the enclosing array or object. */
static bool add_next(struct buf *out, struct bytes *rest)
{
    struct bytes token = field_any_take_token(rest);
    if (bytes_is(token, ",") || bytes_is(token, ":")) {
        token = field_any_take_token(rest);
    }
    if (token.len == 0 || token.ptr[0] == ']' || token.ptr[0] == '}') {
        return false;
    }
    if (token.ptr[0] == '"') {
        add_string(out, token);
        return true;
    }
    buf_add_bytes(out, token);
    if (token.ptr[0] == '[' || token.ptr[0] == '{') {
        struct buf members = {0};
        size_t start = out->len;
        for (size_t at = start; add_next(out, rest); at = out->len) {
            if (token.ptr[0] == '{' && add_next(out, rest)) {
                buf_add(&members, &(struct bytes){.len = out->len - at}, sizeof(struct bytes));
            }
        }
        sort_members(out, start, &members);
        buf_free(&members);
    }
    buf_add_char(out, ';');
    return true;
}

void json_canonical_add(struct buf *out, struct bytes json)
{
    (void)add_next(out, &json);
}
