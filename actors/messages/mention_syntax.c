/* Finds links, code and the borders of names in a message's text. */
#include "actors/messages/mention_syntax.h"

#include "actors/auth/limits.h"
#include "node/base/words.h"

enum {
    FENCE_MOST =
        8, /* a longer run of backticks or tildes begins no code: each length may cost a look at the whole text */
    HOST_BYTES = 253,     /* of a link's scheme or host */
    EMPHASIS_BYTES = 1024 /* from the underscore that opens an emphasis to a name that ends with it */
};

static uint8_t byte_at(struct bytes text, size_t at)
{
    return at < text.len ? text.ptr[at] : 0;
}

static struct bytes rest_from(struct bytes text, size_t at)
{
    return at < text.len ? bytes_of(text.ptr + at, text.len - at) : BYTES_NONE;
}

static enum char_class class_at(struct bytes text, size_t at)
{
    size_t len;
    return words_class(rest_from(text, at), &len);
}

/* Of the character before `at`, or of the one that its marks belong to. */
static enum char_class class_before(struct bytes text, size_t at)
{
    while (at > 0) {
        at--;
        if ((text.ptr[at] & 0xc0) != 0x80 && class_at(text, at) != CHAR_MARK) {
            return class_at(text, at);
        }
    }
    return CHAR_SPACE;
}

static bool is_alphanumeric(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/* ---- code and quotations ---- */

static size_t run_of(struct bytes text, size_t at, uint8_t c)
{
    size_t end = at;
    while (byte_at(text, end) == c) {
        end++;
    }
    return end - at;
}

/* Code lies between two runs of equal length; a run without a second one is text. */
static size_t code_end(struct bytes text, size_t from)
{
    uint8_t c = text.ptr[from];
    size_t len = run_of(text, from, c), at = from + len;
    while (len <= FENCE_MOST && at < text.len) {
        size_t run = run_of(text, at, c);
        if (run == len) {
            return at + run;
        }
        at += run > 0 ? run : 1;
    }
    return from + len;
}

static size_t line_end(struct bytes text, size_t at)
{
    const uint8_t *end = memchr(text.ptr + at, '\n', text.len - at);
    return end == NULL ? text.len : (size_t)(end - text.ptr);
}

/* The run of three or more backticks or tildes with which the line at `at` begins, after at most three spaces. */
static struct bytes fence_at(struct bytes text, size_t at)
{
    size_t indent = run_of(text, at, ' ');
    uint8_t c = byte_at(text, at + indent);
    size_t len = indent <= 3 && (c == '`' || c == '~') ? run_of(text, at + indent, c) : 0;
    return len >= 3 ? bytes_of(text.ptr + at + indent, len) : BYTES_NONE;
}

static struct bytes line_after(struct bytes text, struct bytes fence)
{
    size_t from = (size_t)(fence.ptr - text.ptr) + fence.len;
    size_t end = line_end(text, from);
    return bytes_of(text.ptr + from, end - from - (text.ptr[end - 1] == '\r'));
}

/* The end of the code block that the line at `at` opens, or `at`. Without a closing fence it ends with the text. */
static size_t block_end(struct bytes text, size_t at)
{
    struct bytes open = fence_at(text, at);
    if (open.len == 0 || line_end(text, at) == text.len) {
        return at;
    }
    struct bytes info = line_after(text, open);
    if (open.ptr[0] == '`' && memchr(info.ptr, '`', info.len) != NULL) {
        return at;
    }
    for (size_t line = line_end(text, at) + 1; line < text.len; line = line_end(text, line) + 1) {
        struct bytes close = fence_at(text, line);
        if (bytes_start_with(close, open) && bytes_trim(line_after(text, close)).len == 0) {
            return line_end(text, line);
        }
    }
    return text.len;
}

static bool is_indented(struct bytes text, size_t at)
{
    return byte_at(text, at) == '\t' || bytes_start_with(rest_from(text, at), BYTES_LIT("    "));
}

/* In Markdown, indented lines after an empty one are code. */
static size_t indented_end(struct bytes text, size_t at)
{
    size_t end = line_end(text, at);
    while (is_indented(text, end + 1)) {
        end = line_end(text, end + 1);
    }
    return end;
}

/* ---- links ---- */

/* The end of a scheme or host; *out_dotted: it has a dot with a letter or digit on both sides. */
static size_t host_end(struct bytes text, size_t from, bool *out_dotted)
{
    size_t at = from;
    *out_dotted = false;
    for (; at - from < HOST_BYTES; at++) {
        uint8_t c = byte_at(text, at);
        bool joins = (c == '.' || c == '-' || c == '+') && at > from && is_alphanumeric(byte_at(text, at + 1));
        if (!is_alphanumeric(c) && !joins) {
            break;
        }
        *out_dotted = *out_dotted || c == '.';
    }
    return at;
}

/* scheme://, www.host, or host.tld/ */
static bool begins_link(struct bytes text, size_t at)
{
    bool dotted;
    struct bytes after = rest_from(text, host_end(text, at, &dotted));
    return bytes_start_with(after, BYTES_LIT("://")) ||
           (dotted &&
            (byte_at(after, 0) == '/' || words_skip_ignoring_case(rest_from(text, at), BYTES_LIT("www.")) > 0));
}

/* Texts in Chinese or Japanese go on after a link without a space, with punctuation of their own. */
static bool ends_link(struct bytes rest)
{
    static const char *const signs[] = {"<", ">", "\"", "`", "，", "。", "、", "；", "！", "？"};
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        if (bytes_start_with(rest, bytes_str(signs[i]))) {
            return true;
        }
    }
    return false;
}

static size_t link_end(struct bytes text, size_t at)
{
    size_t len;
    while (words_class(rest_from(text, at), &len) != CHAR_SPACE && !ends_link(rest_from(text, at))) {
        at += len;
    }
    return at;
}

size_t mention_skip_verbatim(struct bytes text, size_t at)
{
    uint8_t c = text.ptr[at], before = at > 0 ? text.ptr[at - 1] : '\n';
    bool after_empty_line = before == '\n' && (at < 2 || text.ptr[at - 2] == '\n');
    uint8_t next = byte_at(text, at + 1);
    size_t block = before == '\n' ? block_end(text, at) : at;
    if (block > at) {
        return block;
    }
    if (c == '\\' && (next == '@' || next == '`' || next == '\\')) {
        return at + 2;
    }
    if (c == '`') {
        return code_end(text, at);
    }
    if (before == '\n' && c == '>') {
        return line_end(text, at);
    }
    if (after_empty_line && is_indented(text, at)) {
        return indented_end(text, at);
    }
    return is_alphanumeric(c) && !is_alphanumeric(before) && begins_link(text, at) ? link_end(text, at) : at;
}

/* ---- names ---- */

size_t mention_sign(struct bytes text, size_t at)
{
    const struct bytes wide = BYTES_LIT("＠");
    if (byte_at(text, at) == '@') {
        return 1;
    }
    return bytes_start_with(rest_from(text, at), wide) ? wide.len : 0;
}

bool mention_is_embedded(struct bytes text, size_t at)
{
    while (at > 0 && text.ptr[at - 1] == '_') { /* _@bob_, but not amy_@bob */
        at--;
    }
    return at > 0 && (text.ptr[at - 1] == '/' || class_before(text, at) == CHAR_WORD);
}

/* Whether the underscores at `at` end a word, and an earlier word of the line begins with one that is still open. */
static bool closes_emphasis(struct bytes text, size_t at)
{
    if (text.ptr[at - 1] == '_' || class_at(text, at + run_of(text, at, '_')) == CHAR_WORD) {
        return false;
    }
    for (size_t i = at - 1; i > 0 && at - i < EMPHASIS_BYTES && text.ptr[i] != '\n'; i--) {
        if (text.ptr[i - 1] != '_' || text.ptr[i] == '_') {
            continue;
        }
        bool ends_word = class_at(text, i) != CHAR_WORD;
        if (!mention_is_embedded(text, i) && class_at(text, i) != CHAR_SPACE) {
            return true;
        }
        if (ends_word) {
            return false;
        }
    }
    return false;
}

/* Not inside bob.smith, bob-smith, types/node or bob@example.org. */
bool mention_may_end(struct bytes text, size_t end)
{
    uint8_t c = byte_at(text, end);
    bool dotted;
    if (c == '.' || c == '-' || c == '/') {
        return class_at(text, end + 1) != CHAR_WORD;
    }
    if (c == '_' && closes_emphasis(text, end)) {
        return true;
    }
    if (c == '@') {
        (void)host_end(text, end + 1, &dotted);
        return !dotted;
    }
    enum char_class next = class_at(text, end);
    return next != CHAR_MARK && (next != CHAR_WORD || class_before(text, end) == CHAR_JOINED);
}

static bool stops_name(struct bytes text, size_t at)
{
    uint8_t c = byte_at(text, at);
    return c < ' ' || c == 0x7f || c == '/' || c == '<' || c == '>' || c == '`' || mention_sign(text, at) > 0;
}

size_t mention_ends(struct bytes text, size_t from, size_t *out, size_t most)
{
    size_t count = 0, at = from, len;
    bool spaced = false, after_space = true;
    for (int chars = 0; chars < LIMIT_USERNAME_CHARS && !stops_name(text, at) && !(spaced && count == most); chars++) {
        bool space = words_class(rest_from(text, at), &len) == CHAR_SPACE;
        if (space && after_space) {
            break;
        }
        at += len;
        spaced = spaced || space;
        after_space = space;
        if (!space && mention_may_end(text, at)) {
            count += count < most; /* when all are taken, the last one moves on towards the first space */
            out[count - 1] = at;
        }
    }
    return count;
}
