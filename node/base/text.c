#include "node/base/text.h"

#include <sodium.h>
#include <stdlib.h>
#include <utf8proc.h>

#include "node/base/read_budget.h"

/* The number of bytes of the code point at text.ptr; 0: it is not valid. */
static size_t utf8_length(struct bytes text)
{
    const uint8_t *p = text.ptr;
    if (p[0] < 0x80) {
        return 1;
    }
    size_t len = p[0] >= 0xc2 && p[0] < 0xe0   ? 2
                 : p[0] >= 0xe0 && p[0] < 0xf0 ? 3
                 : p[0] >= 0xf0 && p[0] < 0xf5 ? 4
                                               : 0;
    if (len == 0 || text.len < len) {
        return 0;
    }
    for (size_t i = 1; i < len; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool bad = (p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xed && p[1] > 0x9f) || (p[0] == 0xf0 && p[1] < 0x90) ||
               (p[0] == 0xf4 && p[1] > 0x8f);
    return bad ? 0 : len;
}

/* Whether the 64 bytes at `from` are ASCII. */
static bool is_ascii_block(const uint8_t *from)
{
    uint64_t all = 0;
#pragma GCC unroll 8
    for (size_t i = 0; i < 8; i++) {
        uint64_t word;
        memcpy(&word, from + 8 * i, 8);
        all |= word;
    }
    return (all & 0x8080808080808080ULL) == 0;
}

size_t text_utf8_prefix(struct bytes text)
{
    size_t at = 0;
    while (text.len - at >= 64 && is_ascii_block(text.ptr + at)) {
        at += 64;
    }
    while (at < text.len) {
        uint64_t word;
        if (text.len - at >= 8 && (memcpy(&word, text.ptr + at, 8), (word & 0x8080808080808080ULL) == 0)) {
            at += 8;
            continue;
        }
        size_t len = utf8_length(bytes_of(text.ptr + at, text.len - at));
        if (len == 0) {
            break;
        }
        at += len;
    }
    return at;
}

size_t text_chars(struct bytes text)
{
    size_t chars = 0;
    for (size_t i = 0; i < text.len; i++) {
        chars += (text.ptr[i] & 0xc0) != 0x80;
    }
    return chars;
}

/* Whether all eight bytes are printable ASCII: no byte is above 7E, none below 20 (Hacker's Delight, 6-1). */
static bool is_plain(uint64_t word)
{
    const uint64_t ones = 0x0101010101010101ULL, highs = 0x8080808080808080ULL;
    return ((word | (word + ones) | (word - ones * 0x20)) & highs) == 0;
}

bool text_has_controls(struct bytes text)
{
    for (size_t at = 0; at < text.len;) {
        uint64_t word;
        if (text.len - at >= 8 && (memcpy(&word, text.ptr + at, 8), is_plain(word))) {
            at += 8;
            continue;
        }
        if (text.ptr[at] >= 0x20 && text.ptr[at] < 0x7f) {
            at++;
            continue;
        }
        utf8proc_int32_t code;
        utf8proc_ssize_t len = utf8proc_iterate(text.ptr + at, (utf8proc_ssize_t)(text.len - at), &code);
        if (len <= 0 || code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x202a && code <= 0x202e) ||
            (code >= 0x2066 && code <= 0x2069)) {
            return true;
        }
        at += (size_t)len;
    }
    return false;
}

/* Folding would drop the Hangul fillers, because they are ignorable by default. But they are shown as blanks. */
static utf8proc_int32_t fillers_are_spaces(utf8proc_int32_t code, void *none)
{
    (void)none;
    return code == 0x115f || code == 0x1160 || code == 0x3164 || code == 0xffa0 ? ' ' : code;
}

static bool fold_unicode(struct bytes text, struct buf *out)
{
    read_budget_spend(text.len * READ_COST_FOLDED_BYTE);
    utf8proc_uint8_t *folded = NULL;
    utf8proc_ssize_t len =
        utf8proc_map_custom(text.ptr, (utf8proc_ssize_t)text.len, &folded,
                            UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE,
                            fillers_are_spaces, NULL);
    if (len < 0) {
        return false;
    }
    buf_add(out, folded, (size_t)len);
    free(folded);
    return true;
}

/* Appends the ASCII characters at the start of the text in lower case, eight at a time. Returns their number. */
static size_t fold_ascii(struct bytes text, struct buf *out)
{
    const uint64_t ones = UINT64_MAX / 0xff, high_bits = ones * 0x80;
    uint8_t *to = buf_room(out, text.len);
    size_t len = 0;
    for (uint64_t word; len + sizeof word <= text.len; len += sizeof word) {
        memcpy(&word, text.ptr + len, sizeof word);
        if ((word & high_bits) != 0) {
            break;
        }
        uint64_t capitals = (word + ones * (0x80 - 'A')) & ~(word + ones * (0x7f - 'Z')) & high_bits;
        word |= capitals >> 2;
        memcpy(to + len, &word, sizeof word);
    }
    for (; len < text.len && text.ptr[len] < 0x80; len++) {
        uint8_t c = text.ptr[len];
        to[len] = c >= 'A' && c <= 'Z' ? c | 0x20 : c;
    }
    out->len += len;
    return len;
}

/* Normalisation never joins an ASCII character to what precedes it, so the text can be split before each one. */
bool text_fold(struct bytes text, struct buf *out)
{
    enum { SHORT_RUN = 4 }; /* of ASCII: not worth another call of utf8proc */
    size_t before = out->len;
    for (size_t at = 0; at < text.len;) {
        size_t ascii = fold_ascii(bytes_of(text.ptr + at, text.len - at), out);
        at += ascii;
        if (at == text.len) {
            break;
        }
        size_t end = at + 1;
        for (size_t i = end; i < text.len && i <= end + SHORT_RUN; i++) {
            if (text.ptr[i] >= 0x80) {
                end = i + 1;
            }
        }
        if (ascii > 0) { /* the last one may take a combining mark */
            at--;
            out->len--;
        }
        if (!fold_unicode(bytes_of(text.ptr + at, end - at), out)) {
            out->len = before;
            return false;
        }
        at = end;
    }
    return true;
}

/* Characters that are blank or change their neighbours, though their category is that of letters, marks or symbols.
 * Variation selectors and similar characters are gone already, because folding drops all that are ignorable by
 * default. */
static bool looks_blank(utf8proc_int32_t code)
{
    static const utf8proc_int32_t blanks[] = {
        0x2800,                    /* braille pattern blank */
        0xfffc,                    /* object replacement character */
        0x1107f,                   /* Brahmi number joiner */
        0x13440, 0x13441, 0x13442, /* Egyptian hieroglyphs: mirror, full and half blank */
        0x16fe4,                   /* Khitan small script filler */
        0x1bc9d,                   /* Duployan thick letter selector */
        0x1d159                    /* musical symbol null notehead */
    };
    for (size_t i = 0; i < ARRAY_LEN(blanks); i++) {
        if (code == blanks[i]) {
            return true;
        }
    }
    return false;
}

bool text_is_visible(struct bytes folded)
{
    for (size_t at = 0; at < folded.len;) {
        utf8proc_int32_t code;
        utf8proc_ssize_t len = utf8proc_iterate(folded.ptr + at, (utf8proc_ssize_t)(folded.len - at), &code);
        if (len <= 0 || looks_blank(code)) {
            return false;
        }
        switch (utf8proc_category(code)) {
        case UTF8PROC_CATEGORY_CN:
        case UTF8PROC_CATEGORY_CC:
        case UTF8PROC_CATEGORY_CF:
        case UTF8PROC_CATEGORY_CS:
        case UTF8PROC_CATEGORY_CO:
        case UTF8PROC_CATEGORY_ZL:
        case UTF8PROC_CATEGORY_ZP: return false;
        case UTF8PROC_CATEGORY_ZS:
            if (code != ' ') {
                return false;
            }
            break;
        default: break;
        }
        at += (size_t)len;
    }
    return true;
}

void text_normalise(struct bytes text, struct buf *out)
{
    const utf8proc_option_t how = UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT;
    utf8proc_ssize_t length = (utf8proc_ssize_t)text.len, codes = utf8proc_decompose(text.ptr, length, NULL, 0, how);
    CHECK(out->len == 0);
    if (codes < 0) {
        buf_add_bytes(out, text);
        return;
    }
    /* One more place, for the NUL that the library adds. */
    utf8proc_int32_t *room = (utf8proc_int32_t *)(void *)buf_room(out, ((size_t)codes + 1) * sizeof *room);
    CHECK(utf8proc_decompose(text.ptr, length, room, codes, how) == codes);
    utf8proc_ssize_t len = utf8proc_reencode(room, codes, how);
    CHECK(len >= 0);
    out->len = (size_t)len;
}

static void base64_add(struct buf *out, struct bytes raw, int variant)
{
    size_t room = sodium_base64_encoded_len(raw.len, variant);
    char *to = (char *)buf_room(out, room);
    sodium_bin2base64(to, room, raw.ptr, raw.len, variant);
    out->len += room - 1; /* without the NUL */
}

static bool base64_decode(struct bytes text, uint8_t *out, size_t cap, size_t *out_len, int variant)
{
    const char *from = text.len == 0 ? "" : (const char *)text.ptr, *end = NULL;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] >= 0x80) { /* libsodium takes some of them for letters */
            return false;
        }
    }
    return sodium_base642bin(out, cap, from, text.len, NULL, out_len, &end, variant) == 0 && end == from + text.len;
}

void text_base64url_add(struct buf *out, struct bytes raw)
{
    base64_add(out, raw, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

bool text_base64url_decode(struct bytes text, uint8_t *out, size_t cap, size_t *out_len)
{
    return base64_decode(text, out, cap, out_len, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

void text_base64_add(struct buf *out, struct bytes raw)
{
    base64_add(out, raw, sodium_base64_VARIANT_ORIGINAL);
}

bool text_base64_decode(struct bytes text, uint8_t *out, size_t cap, size_t *out_len)
{
    return base64_decode(text, out, cap, out_len, sodium_base64_VARIANT_ORIGINAL);
}

void text_percent_encode(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        bool plain = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' || c == '_';
        if (plain) {
            buf_add_char(out, (char)c);
        } else {
            buf_printf(out, "%%%02X", (unsigned)c);
        }
    }
}

bool text_parse_u64(struct bytes text, uint64_t *out)
{
    uint64_t value = 0;
    if (text.len == 0) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        unsigned digit = (unsigned)text.ptr[i] - '0';
        if (digit > 9 || value > (UINT64_MAX - digit) / 10) {
            return false;
        }
        value = value * 10 + digit;
    }
    *out = value;
    return true;
}
