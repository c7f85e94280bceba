#include "node/base/words.h"

#include <utf8proc.h>

enum { RULES = 2 }; /* rises with each change in this file that gives other words or hashes */

uint32_t words_version(void)
{
    return RULES << 24 | UTF8PROC_VERSION_MAJOR << 16 | UTF8PROC_VERSION_MINOR << 8 | UTF8PROC_VERSION_PATCH;
}

/* ---- characters ---- */

/* Where a character may stand. */
enum place { OUTSIDE, IN_WORD, IN_JOINED /* where there are no spaces between words */ };

struct range {
    utf8proc_int32_t first, last;
};

static bool is_in(utf8proc_int32_t code, const struct range *ranges, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (code >= ranges[i].first && code <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

/* Many people type a word without these: accents, and the vowel signs of Hebrew and Arabic. In other scripts (Japanese,
 * Hindi, Thai, …) a mark makes another letter, so it stays. */
static bool is_accent(utf8proc_int32_t code)
{
    static const struct range accents[] = {{0x300, 0x36f},   {0x591, 0x5c7},   {0x64b, 0x65f},   {0x670, 0x670},
                                           {0x1ab0, 0x1aff}, {0x1dc0, 0x1dff}, {0x20d0, 0x20ff}, {0xfe20, 0xfe2f}};
    utf8proc_category_t category = utf8proc_category(code);
    return code == 0x640 /* tatweel, which only stretches an Arabic word */ ||
           ((category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_ME) &&
            is_in(code, accents, ARRAY_LEN(accents)));
}

static bool is_joined_script(utf8proc_int32_t code)
{
    static const struct range joined[] = {{0xe00, 0xeff},   /* Thai, Lao */
                                          {0x1000, 0x109f}, /* Burmese */
                                          {0x1100, 0x11ff}, /* Hangul, which has spaces, but also endings */
                                          {0x1780, 0x17ff}, /* Khmer */
                                          {0x3005, 0x3007},  {0x3040, 0x318f}, {0x31a0, 0x31ff},   {0x3400, 0x4dbf},
                                          {0x4e00, 0xa4cf},  {0xa960, 0xa97f}, {0xa9e0, 0xa9ff},   {0xaa60, 0xaa7f},
                                          {0xac00, 0xd7ff},  {0xf900, 0xfaff}, {0x16fe0, 0x18dff}, {0x1aff0, 0x1b2ff},
                                          {0x20000, 0x3ffff}};
    return is_in(code, joined, ARRAY_LEN(joined));
}

static enum place place_of(utf8proc_int32_t code, enum place before)
{
    if (code < 0x80) {
        return (code >= '0' && code <= '9') || (code >= 'a' && code <= 'z') ? IN_WORD : OUTSIDE;
    }
    switch (utf8proc_category(code)) {
    case UTF8PROC_CATEGORY_LU:
    case UTF8PROC_CATEGORY_LL:
    case UTF8PROC_CATEGORY_LT:
    case UTF8PROC_CATEGORY_LM:
    case UTF8PROC_CATEGORY_LO:
    case UTF8PROC_CATEGORY_ND:
    case UTF8PROC_CATEGORY_NL:
    case UTF8PROC_CATEGORY_NO: return is_joined_script(code) ? IN_JOINED : IN_WORD;
    case UTF8PROC_CATEGORY_MN:
    case UTF8PROC_CATEGORY_MC:
    case UTF8PROC_CATEGORY_ME: return before;    /* it belongs to the character before it */
    case UTF8PROC_CATEGORY_SO: return IN_JOINED; /* emoji */
    default: return OUTSIDE;
    }
}

enum char_class words_class(struct bytes text, size_t *out_len)
{
    utf8proc_int32_t code = 0;
    utf8proc_ssize_t len = text.len == 0 ? 0 : utf8proc_iterate(text.ptr, (utf8proc_ssize_t)text.len, &code);
    utf8proc_category_t category = utf8proc_category(code);
    *out_len = len >= 0 ? (size_t)len : 1;
    if (code <= ' ' || code == 0x7f || (category >= UTF8PROC_CATEGORY_ZS && category <= UTF8PROC_CATEGORY_ZP)) {
        return CHAR_SPACE;
    }
    if (category >= UTF8PROC_CATEGORY_MN && category <= UTF8PROC_CATEGORY_ME) {
        return CHAR_MARK;
    }
    if (category < UTF8PROC_CATEGORY_LU || category > UTF8PROC_CATEGORY_NO) {
        return code == '_' ? CHAR_WORD : CHAR_SIGN;
    }
    return is_joined_script(code) || (code >= 0xff66 && code <= 0xffdc) /* half-width forms */ ? CHAR_JOINED
                                                                                               : CHAR_WORD;
}

bool words_is_punctuation(struct bytes text)
{
    utf8proc_int32_t code;
    return utf8proc_iterate(text.ptr, (utf8proc_ssize_t)text.len, &code) > 0 &&
           utf8proc_category_string(code)[0] == 'P';
}

size_t words_skip_ignoring_case(struct bytes text, struct bytes prefix)
{
    size_t at = 0;
    while (prefix.len > 0 && at < text.len) {
        utf8proc_int32_t one, other;
        utf8proc_ssize_t len = utf8proc_iterate(text.ptr + at, (utf8proc_ssize_t)(text.len - at), &one);
        utf8proc_ssize_t other_len = utf8proc_iterate(prefix.ptr, (utf8proc_ssize_t)prefix.len, &other);
        if (len <= 0 || other_len <= 0 || utf8proc_tolower(one) != utf8proc_tolower(other)) {
            return 0;
        }
        at += (size_t)len;
        prefix = bytes_of(prefix.ptr + other_len, prefix.len - (size_t)other_len);
    }
    return prefix.len == 0 ? at : 0;
}

/* Unicode does not take these apart, but people type them so. */
static const char *plain_letters(utf8proc_int32_t code)
{
    static const struct {
        utf8proc_int32_t code;
        const char *plain;
    } letters[] = {{0xe6, "ae"},
                   {0xf0, "d"},
                   {0xf8, "o"},
                   {0xfe, "th"},
                   {0x111, "d"},
                   {0x127, "h"},
                   {0x131, "i"},
                   {0x142, "l"},
                   {0x153, "oe"},
                   {0x167, "t"},
                   /* Arabic, Persian and Urdu keyboards write different forms of kaf, yeh and heh. */
                   {0x6a9, "\u0643"},
                   {0x649, "\u064a"},
                   {0x6cc, "\u064a"},
                   {0x629, "\u0647"},
                   {0x6c1, "\u0647"},
                   {0x6d5, "\u0647"}};
    static const char digits[10][2] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};
    if ((code >= 0x660 && code <= 0x669) || (code >= 0x6f0 && code <= 0x6f9)) { /* Arabic and Persian digits */
        return digits[code & 0xf];
    }
    for (size_t i = 0; i < ARRAY_LEN(letters); i++) {
        if (letters[i].code == code) {
            return letters[i].plain;
        }
    }
    return NULL;
}

/* ---- folding: part by part, because most parts of most texts are ASCII ---- */

static bool ends_part(uint8_t c)
{
    return c < 0x80 && !((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'));
}

static void add_ascii(struct bytes part, struct buf *out)
{
    uint8_t *to = buf_room(out, part.len + 1);
    for (size_t i = 0; i < part.len; i++) {
        to[i] = part.ptr[i] | 0x20; /* digits have this bit */
    }
    to[part.len] = ' ';
    out->len += part.len + 1;
}

/* The code points in their folded form; *out has no other content. Returns their number; 0 for text that is not UTF-8.
 */
static utf8proc_ssize_t fold(struct bytes part, struct buf *out)
{
    const utf8proc_option_t how =
        UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
    utf8proc_ssize_t len = (utf8proc_ssize_t)part.len, room = len, kept = 0;
    utf8proc_int32_t *codes = (utf8proc_int32_t *)(void *)buf_room(out, (size_t)room * sizeof *codes);
    utf8proc_ssize_t count = utf8proc_decompose(part.ptr, len, codes, room, how);
    if (count > room) { /* a few characters stand for many */
        codes = (utf8proc_int32_t *)(void *)buf_room(out, (size_t)count * sizeof *codes);
        count = utf8proc_decompose(part.ptr, len, codes, count, how);
    }
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        if (codes[i] < 0x300 || !is_accent(codes[i])) {
            codes[kept++] = codes[i];
        }
    }
    return kept == 0 ? 0 : utf8proc_normalize_utf32(codes, kept, how);
}

static void add_folded(struct bytes part, struct buf *codes, struct buf *out)
{
    utf8proc_ssize_t len = fold(part, codes);
    const utf8proc_int32_t *code = (const utf8proc_int32_t *)(const void *)codes->ptr;
    enum place before = OUTSIDE;
    for (const utf8proc_int32_t *end = code + len; code < end; code++) {
        enum place place = place_of(*code, before);
        const char *plain = plain_letters(*code);
        if (place != before && before != OUTSIDE) {
            buf_add_char(out, ' ');
        }
        if (plain != NULL) {
            buf_add_str(out, plain);
        } else if (place != OUTSIDE) {
            out->len += (size_t)utf8proc_encode_char(*code, buf_room(out, 4));
        }
        before = place;
    }
    if (before != OUTSIDE) {
        buf_add_char(out, ' ');
    }
}

void words_fold(struct bytes text, struct buf *out)
{
    struct buf codes = {0};
    buf_add_char(out, ' ');
    for (size_t at = 0; at < text.len; at++) {
        size_t from = at;
        uint8_t bits = 0;
        while (at < text.len && !ends_part(text.ptr[at])) {
            bits |= text.ptr[at++];
        }
        if (at > from && bits < 0x80) {
            add_ascii(bytes_of(text.ptr + from, at - from), out);
        } else if (at > from) {
            add_folded(bytes_of(text.ptr + from, at - from), &codes, out);
        }
    }
    buf_free(&codes);
}

/* ---- folded text ---- */

bool words_next(struct bytes *rest, struct bytes *out)
{
    while (rest->len > 0 && rest->ptr[0] == ' ') {
        *rest = bytes_of(rest->ptr + 1, rest->len - 1);
    }
    *out = bytes_cut(rest, ' ');
    return out->len > 0;
}

/* The first character, or 0. */
static utf8proc_int32_t first_of(struct bytes word, size_t *out_len)
{
    utf8proc_int32_t code = 0;
    utf8proc_ssize_t len = utf8proc_iterate(word.ptr, (utf8proc_ssize_t)word.len, &code);
    *out_len = len > 0 ? (size_t)len : word.len;
    return code;
}

static bool is_joined(struct bytes word)
{
    size_t len;
    return word.ptr[0] >= 0x80 && place_of(first_of(word, &len), OUTSIDE) == IN_JOINED;
}

/* The bytes of the first `count` characters; 0: the word is shorter. */
static size_t prefix_bytes(struct bytes word, size_t count)
{
    size_t at = 0, len;
    for (; count > 0 && at < word.len; count--, at += len) {
        (void)first_of(bytes_of(word.ptr + at, word.len - at), &len);
    }
    return count == 0 ? at : 0;
}

/* A word is hashed by its prefixes of these lengths; a shorter one than the first is found only as a whole. */
static const size_t prefix_chars[] = {3, 5, 8, 12};

bool words_contain(struct bytes text, struct bytes words)
{
    struct bytes rest = words, word;
    while (words_next(&rest, &word)) {
        if (!is_joined(word)) { /* with the space before it; a short one also with that behind it */
            word = bytes_of(word.ptr - 1, word.len + (prefix_bytes(word, prefix_chars[0]) > 0 ? 1 : 2));
        }
        if (memmem(text.ptr, text.len, word.ptr, word.len) == NULL) {
            return false;
        }
    }
    return true;
}

bool words_contain_phrase(struct bytes text, struct bytes phrase)
{
    struct bytes rest = phrase, first, last, word;
    if (!words_next(&rest, &first)) {
        return true;
    }
    for (last = first; words_next(&rest, &word);) {
        last = word;
    }
    const uint8_t *from = is_joined(first) ? first.ptr : first.ptr - 1;
    const uint8_t *end = last.ptr + last.len + (is_joined(last) ? 0 : 1);
    return memmem(text.ptr, text.len, from, (size_t)(end - from)) != NULL;
}

/* ---- hashes ---- */

/* FNV-1a, and then each bit of the result depends on all bits. */
static void add_hash(struct bytes word, struct buf *out)
{
    uint32_t hash = 2166136261U;
    for (size_t i = 0; i < word.len; i++) {
        hash = (hash ^ word.ptr[i]) * 16777619U;
    }
    hash = (hash ^ hash >> 15) * 0x2c1b3c6dU;
    uint16_t half = (uint16_t)(hash >> 16);
    buf_add(out, &half, sizeof half);
}

static void hash_joined(struct bytes word, bool wanted, struct buf *out)
{
    size_t len, next;
    for (size_t at = 0; at < word.len; at += len) {
        struct bytes rest = bytes_of(word.ptr + at, word.len - at);
        (void)first_of(rest, &len);
        if (!wanted || len == word.len) { /* wanted pairs say more than their characters */
            add_hash(bytes_of(rest.ptr, len), out);
        }
        if (len < rest.len) {
            (void)first_of(bytes_of(rest.ptr + len, rest.len - len), &next);
            add_hash(bytes_of(rest.ptr, len + next), out);
        }
    }
}

static void hash_prefixes(struct bytes word, bool wanted, struct buf *out)
{
    bool any = false;
    for (size_t i = ARRAY_LEN(prefix_chars); i > 0 && !(wanted && any); i--) { /* the longest one says most */
        size_t len = prefix_bytes(word, prefix_chars[i - 1]);
        if (len > 0) {
            add_hash(bytes_of(word.ptr, len), out);
            any = true;
        }
    }
    if (!any) {
        add_hash(word, out);
    }
}

static void hash_words(struct bytes folded, bool wanted, struct buf *out)
{
    struct bytes rest = folded, word;
    while (words_next(&rest, &word)) {
        if (is_joined(word)) {
            hash_joined(word, wanted, out);
        } else {
            hash_prefixes(word, wanted, out);
        }
    }
}

void words_hash_key(struct bytes key, struct buf *out)
{
    add_hash(key, out);
}

void words_hash(struct bytes folded, struct buf *out)
{
    hash_words(folded, false, out);
}

void words_hash_wanted(struct bytes folded, struct buf *out)
{
    hash_words(folded, true, out);
}
