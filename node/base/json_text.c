#include "node/base/json_text.h"

#include "node/base/text.h"

static void add_escape(struct buf *buf, uint8_t c)
{
    static const char hex[] = "0123456789abcdef";
    char text[6] = {'\\', 'u', '0', '0', hex[c >> 4], hex[c & 15]};
    switch (c) {
    case '"': buf_add_lit(buf, "\\\""); return;
    case '\\': buf_add_lit(buf, "\\\\"); return;
    case '\n': buf_add_lit(buf, "\\n"); return;
    case '\r': buf_add_lit(buf, "\\r"); return;
    case '\t': buf_add_lit(buf, "\\t"); return;
    default: buf_add(buf, text, sizeof text);
    }
}

/* Bytes that must be escaped: controls, quote, backslash, DEL. */
static bool is_escaped(uint8_t c)
{
    return (c < 0x20) | (c == '"') | (c == '\\') | (c == 0x7f);
}

enum { STRIDE = 16 };

/* Whether none of STRIDE bytes is escaped. The loop has no branch, so the compiler looks at all of them at once. */
static inline bool is_plain(const uint8_t *from)
{
    union {
        uint8_t each[STRIDE];
        uint64_t halves[2];
    } found;
    for (size_t i = 0; i < STRIDE; i++) {
        found.each[i] = is_escaped(from[i]);
    }
    return (found.halves[0] | found.halves[1]) == 0;
}

/* Length of the longest prefix that needs no escape. */
static size_t plain_prefix(struct bytes text)
{
    size_t at = 0;
    while (text.len - at >= STRIDE && is_plain(text.ptr + at)) {
        at += STRIDE;
    }
    if (at > 0 && text.len - at < STRIDE && is_plain(text.ptr + text.len - STRIDE)) { /* overlaps the stride before */
        return text.len;
    }
    while (at < text.len && !is_escaped(text.ptr[at])) {
        at++;
    }
    return at;
}

static void add_body(struct buf *buf, struct bytes text)
{
    for (;;) {
        size_t plain = plain_prefix(text);
        buf_add(buf, text.ptr, plain);
        if (plain == text.len) {
            return;
        }
        add_escape(buf, text.ptr[plain]);
        text = bytes_of(text.ptr + plain + 1, text.len - plain - 1);
    }
}

void json_text_add(struct buf *buf, struct bytes text)
{
    buf_add_char(buf, '"');
    add_body(buf, text);
    buf_add_char(buf, '"');
}

void json_text_add_safe(struct buf *buf, struct bytes text)
{
    buf_add_char(buf, '"');
    while (text.len > 0) {
        size_t valid = text_utf8_prefix(text);
        add_body(buf, bytes_of(text.ptr, valid));
        text.ptr += valid;
        text.len -= valid;
        if (text.len > 0) {
            buf_add_lit(buf, "\xef\xbf\xbd");
            text.ptr++;
            text.len--;
        }
    }
    buf_add_char(buf, '"');
}
