/* Classifies and decomposes single characters with libutf8proc. */
#include "node/base/unicode.h"

#include <utf8proc.h>

enum {
    ASCII_END = 0x80,
    ACCENTS_FIRST = 0x300,
    ACCENTS_LAST = 0x36f,
    LARGE_SCRIPTS_FIRST = 0x3400, /* ideographs and emoji: each is as hard to guess as two letters */
    LETTERS = 26,
    DECOMPOSITION_MAX = 18 /* of U+FDFA */
};

/* Takes the first code point off a text that is not empty. A byte that is not UTF-8 counts as Latin-1. */
static int32_t take_code_point(struct bytes *rest)
{
    int32_t code = 0;
    utf8proc_ssize_t len = utf8proc_iterate(rest->ptr, (utf8proc_ssize_t)rest->len, &code);
    if (len <= 0) {
        code = rest->ptr[0];
        len = 1;
    }
    *rest = bytes_of(rest->ptr + len, rest->len - (size_t)len);
    return code;
}

bool unicode_starts_with_separator(struct bytes text)
{
    int32_t code = 0;
    if (utf8proc_iterate(text.ptr, (utf8proc_ssize_t)text.len, &code) <= 0) {
        return false;
    }
    const char *category = utf8proc_category_string(code);
    return category[0] == 'P' || category[0] == 'Z';
}

/* Unicode encodes the digits of each script in a row, from zero. */
static char project(int32_t code)
{
    if (code < ASCII_END) {
        return (char)code;
    }
    int32_t digits = 0;
    while (utf8proc_category(code - digits) == UTF8PROC_CATEGORY_ND) {
        digits++;
    }
    return (char)(digits > 0 ? '0' + (digits - 1) % 10 : 'a' + code % LETTERS);
}

void unicode_project_to_ascii(struct bytes text, char *out, size_t capacity)
{
    const utf8proc_option_t folding = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    size_t len = 0;
    while (text.len > 0 && len < capacity) {
        int32_t parts[DECOMPOSITION_MAX] = {take_code_point(&text)};
        utf8proc_ssize_t count = 1;
        if (parts[0] >= ASCII_END) {
            count = utf8proc_decompose_char(parts[0], parts, DECOMPOSITION_MAX, folding, NULL);
        }
        for (int i = 0; i < count && i < DECOMPOSITION_MAX && len < capacity; i++) {
            if (parts[i] < ACCENTS_FIRST || parts[i] > ACCENTS_LAST) {
                out[len++] = project(parts[i]);
            }
            if (parts[i] >= LARGE_SCRIPTS_FIRST && len < capacity) {
                out[len++] = (char)('a' + parts[i] / LETTERS % LETTERS);
            }
        }
    }
}
