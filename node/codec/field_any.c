/* Copies values out of a JSON text that a parser has accepted, and finds them in packed items. */
#include "node/codec/field_any.h"

#include <stdlib.h>

#include "node/base/text.h"
#include "node/codec/json_token.h"

const struct field field_any[] = {FIELDS_END};

static bool is_one_of(uint8_t c, const char *all)
{
    return c != 0 && strchr(all, c) != NULL;
}

static struct bytes take_node(struct json_source *source)
{
    struct bytes token;
    do {
        token = json_take_token(&source->rest);
    } while (token.len > 0 && (json_is_closing(token.ptr[0]) || json_is_separator(token.ptr[0])));
    source->node++;
    return token;
}

/* Takes what follows an opening bracket, up to the closing one. Each run between white space is one copy. */
static void add_container(struct buf *out, struct bytes *rest)
{
    const uint8_t *at = rest->ptr, *run = at, *end = at + rest->len;
    for (int depth = 1; depth > 0 && at < end;) {
        uint8_t c = *at++;
        if (c == '"') {
            at = json_skip_string(at, end);
        } else if (c <= ' ') {
            buf_add(out, run, (size_t)(at - 1 - run));
            run = at;
        } else if (c >= '[') {
            depth += json_is_opening(c) - json_is_closing(c);
        }
    }
    buf_add(out, run, (size_t)(at - run));
    *rest = bytes_of(at, (size_t)(end - at));
}

void field_any_add(struct buf *out, struct json_source *source, size_t node, size_t next)
{
    CHECK(source->node <= node);
    while (source->node < node) {
        (void)take_node(source);
    }
    struct bytes token = take_node(source);
    buf_add_char(out, (char)ANY_MARK);
    buf_add_bytes(out, token);
    if (token.len > 0 && json_is_opening(token.ptr[0])) {
        add_container(out, &source->rest);
    }
    source->node = next;
}

bool field_any_is_in(const struct field *fields)
{
    for (; fields->name != NULL; fields++) {
        if (fields->sub == field_any || (fields->sub != NULL && field_any_is_in(fields->sub))) {
            return true;
        }
    }
    return false;
}

static bool take_one_of(struct bytes *rest, const char *all)
{
    bool has = rest->len > 0 && is_one_of(rest->ptr[0], all);
    *rest = bytes_of(rest->ptr + has, rest->len - has);
    return has;
}

static struct bytes take_digits(struct bytes *rest)
{
    struct bytes digits = bytes_of(rest->ptr, 0);
    while (take_one_of(rest, "0123456789")) {
        digits.len++;
    }
    return digits;
}

/* Whether the token is a valid number (RFC 8259 section 6) other than an integer within int64_t. */
static bool is_wide_number(struct bytes token)
{
    uint64_t value;
    bool is_negative = take_one_of(&token, "-");
    struct bytes whole = take_digits(&token);
    if (whole.len == 0 || (whole.len > 1 && whole.ptr[0] == '0')) {
        return false;
    }
    if (token.len == 0) {
        return !text_parse_u64(whole, &value) || value > (uint64_t)INT64_MAX + is_negative;
    }
    if (take_one_of(&token, ".") && take_digits(&token).len == 0) {
        return false;
    }
    if (take_one_of(&token, "eE")) {
        (void)take_one_of(&token, "+-");
        return take_digits(&token).len > 0 && token.len == 0;
    }
    return token.len == 0;
}

struct bytes field_any_mask_numbers(struct bytes text, struct arena *arena)
{
    static const uint8_t mask[] = {'0', '.', '0'}; /* no wide number is shorter */
    uint8_t *copy = memcpy(arena_alloc(arena, text.len), text.ptr, text.len);
    struct bytes rest = text;
    for (struct bytes token = json_take_token(&rest); token.len > 0; token = json_take_token(&rest)) {
        if (is_wide_number(token)) {
            memcpy(memset(copy + (token.ptr - text.ptr), ' ', token.len), mask, sizeof mask);
        }
    }
    return bytes_of(copy, text.len);
}
