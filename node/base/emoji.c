/* Parses emoji sequences; utf8proc says which characters are pictographs. */
#include "node/base/emoji.h"

#include <utf8proc.h>

enum { JOINER = 0x200d, KEYCAP = 0x20e3, BLACK_FLAG = 0x1f3f4, REGION_TAGS = 7 };

/* Takes the next character that is no variation selector; 0 at the end, -1 for a byte that is not UTF-8. */
static utf8proc_int32_t take(struct bytes *text)
{
    while (text->len > 0) {
        utf8proc_int32_t code;
        utf8proc_ssize_t len = utf8proc_iterate(text->ptr, (utf8proc_ssize_t)text->len, &code);
        size_t taken = len > 0 ? (size_t)len : 1;
        *text = bytes_of(text->ptr + taken, text->len - taken);
        if (code != 0xfe0e && code != 0xfe0f) {
            return code == 0 ? -1 : code;
        }
    }
    return 0;
}

static bool is_of_class(utf8proc_int32_t code, utf8proc_boundclass_t class)
{
    return code > 0 && utf8proc_get_property(code)->boundclass == class;
}

/* Unicode reserves the range for future emoji, which an older utf8proc does not know. */
static bool is_pictograph(utf8proc_int32_t code)
{
    return is_of_class(code, UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC) || (code >= 0x1f947 && code <= 0x1faff) ||
           (code >= 0x1f680 && code <= 0x1f6ff) || (code >= 0x1f7e0 && code <= 0x1f7ff);
}

bool emoji_is_single(struct bytes text)
{
    utf8proc_int32_t code = take(&text);
    if (is_of_class(code, UTF8PROC_BOUNDCLASS_REGIONAL_INDICATOR)) {
        return is_of_class(take(&text), UTF8PROC_BOUNDCLASS_REGIONAL_INDICATOR) && take(&text) == 0;
    }
    if (code == '#' || code == '*' || (code >= '0' && code <= '9')) {
        code = take(&text);
        return code == KEYCAP && take(&text) == 0;
    }
    for (; is_pictograph(code); code = take(&text)) {
        int tags = code == BLACK_FLAG ? REGION_TAGS : 0;
        code = take(&text);
        if (code >= 0x1f3fb && code <= 0x1f3ff) { /* a skin tone */
            code = take(&text);
        }
        for (; tags > 0 && code >= 0xe0020 && code <= 0xe007f; tags--) {
            code = take(&text);
        }
        if (code != JOINER) {
            return code == 0;
        }
    }
    return false;
}

static void skip_selectors(struct bytes *text)
{
    while (bytes_start_with(*text, BYTES_LIT("\ufe0e")) || bytes_start_with(*text, BYTES_LIT("\ufe0f"))) {
        *text = bytes_of(text->ptr + 3, text->len - 3);
    }
}

bool emoji_eq(struct bytes a, struct bytes b)
{
    for (;;) {
        skip_selectors(&a);
        skip_selectors(&b);
        if (a.len == 0 || b.len == 0 || a.ptr[0] != b.ptr[0]) {
            return a.len == 0 && b.len == 0;
        }
        a = bytes_of(a.ptr + 1, a.len - 1);
        b = bytes_of(b.ptr + 1, b.len - 1);
    }
}
