/* Decodes character references such as &#8217; and &amp;. */
#include "node/codec/formats/html_references.h"

#include <ctype.h>
#include <stdlib.h>
#include <utf8proc.h>

/* `name` is what stands between & and a semicolon. Returns 0 if it is unknown. */
static int32_t code_point_of(struct bytes name)
{
    static const struct {
        const char *name;
        int32_t code;
    } named[] = {{"amp", '&'},      {"lt", '<'},       {"gt", '>'},       {"quot", '"'},     {"apos", '\''},
                 {"nbsp", 0xa0},    {"ndash", 0x2013}, {"mdash", 0x2014}, {"lsquo", 0x2018}, {"rsquo", 0x2019},
                 {"ldquo", 0x201c}, {"rdquo", 0x201d}, {"hellip", 0x2026}};
    if (name.ptr[0] == '#') {
        bool is_hex = tolower(name.ptr[1]) == 'x';
        char *end;
        unsigned long code = strtoul((const char *)name.ptr + 1 + is_hex, &end, is_hex ? 16 : 10);
        return *end == ';' && code <= INT32_MAX && utf8proc_codepoint_valid((int32_t)code) ? (int32_t)code : 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(named); i++) {
        if (bytes_is(name, named[i].name)) {
            return named[i].code;
        }
    }
    return 0;
}

/* The name of the reference with which the text begins, or nothing. */
static struct bytes reference_at(const char *text)
{
    size_t end = 1;
    while (text[0] == '&' && (text[end] == '#' || isalnum((uint8_t)text[end]))) {
        end++;
    }
    return end > 2 && text[end] == ';' ? bytes_of(text + 1, end - 1) : BYTES_NONE;
}

bool html_references_decode(const char *text, struct buf *out)
{
    bool is_complete = true;
    while (*text != 0) {
        struct bytes name = reference_at(text);
        int32_t code = name.len > 0 ? code_point_of(name) : 0;
        if (code == 0) {
            is_complete = is_complete && name.len == 0;
            buf_add_char(out, *text++);
        } else {
            uint8_t utf8[4];
            buf_add(out, utf8, (size_t)utf8proc_encode_char(code, utf8));
            text += name.len + 2;
        }
    }
    return is_complete;
}
