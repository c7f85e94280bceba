#include "node/codec/json_member.h"

#include "node/base/text_file.h"

/* What is left of the text; every step takes something off its front. */

static uint8_t first(struct bytes text)
{
    CHECK(text.len > 0);
    return text.ptr[0];
}

static void drop(struct bytes *text, size_t len)
{
    CHECK(text->len >= len);
    *text = bytes_of(text->ptr + len, text->len - len);
}

static void drop_blanks(struct bytes *text)
{
    while (text->len > 0 &&
           (first(*text) == ' ' || first(*text) == '\t' || first(*text) == '\n' || first(*text) == '\r')) {
        drop(text, 1);
    }
}

static void drop_string(struct bytes *text)
{
    drop(text, 1);
    while (first(*text) != '"') {
        drop(text, first(*text) == '\\' ? 2 : 1);
    }
    drop(text, 1);
}

static bool ends_word(uint8_t c)
{
    return c == ',' || c == '}' || c == ']' || c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

static struct bytes take_value(struct bytes *text)
{
    const uint8_t *begin = text->ptr;
    size_t depth = 0;
    do {
        uint8_t c = first(*text);
        if (c == '"') {
            drop_string(text);
            continue;
        }
        depth += c == '{' || c == '[';
        depth -= c == '}' || c == ']';
        drop(text, 1);
        while (depth == 0 && c != '}' && c != ']' && !ends_word(first(*text))) {
            drop(text, 1); /* a number, true, false or null */
        }
    } while (depth > 0);
    return bytes_of(begin, (size_t)(text->ptr - begin));
}

struct bytes json_member(struct bytes object, const char *name)
{
    struct bytes left = text_file_skip_bom(object);
    drop_blanks(&left);
    drop(&left, 1);
    for (drop_blanks(&left); first(left) != '}'; drop_blanks(&left)) {
        struct bytes key = take_value(&left);
        drop_blanks(&left);
        drop(&left, 1); /* the colon */
        drop_blanks(&left);
        struct bytes value = take_value(&left);
        if (bytes_is(bytes_of(key.ptr + 1, key.len - 2), name)) {
            return value;
        }
        drop_blanks(&left);
        drop(&left, first(left) == ',');
    }
    return BYTES_NONE;
}

bool json_next_object(struct bytes *array, struct bytes *out)
{
    drop_blanks(array);
    if (array->len == 0 || (first(*array) != '[' && first(*array) != ',')) {
        return false;
    }
    drop(array, 1);
    drop_blanks(array);
    if (first(*array) != '{') {
        return false;
    }
    *out = take_value(array);
    return true;
}
