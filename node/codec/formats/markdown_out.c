/* Writes Markdown: escapes, spans, code blocks, and the split of a long text. */
#include "node/codec/formats/markdown_out.h"

#include "node/base/id.h"
#include "node/base/when.h"

enum { MUTED_AT = 1, MUTED_WIDE_AT = 2, FENCE_MIN = 3, FENCE_MAX = 8 };
#define WIDE_AT "＠"
#define CUT_MARK "\n[…]"
#define LAST_SECOND 253402300799LL /* of the year 9999 */

static uint8_t byte_at(struct bytes text, size_t at)
{
    return at < text.len ? text.ptr[at] : 0;
}

static struct bytes rest_from(struct bytes text, size_t at)
{
    return at < text.len ? bytes_of(text.ptr + at, text.len - at) : BYTES_NONE;
}

static bool is_one_of(uint8_t c, const char *characters)
{
    return c != 0 && strchr(characters, c) != NULL;
}

bool markdown_is_word(struct bytes text, size_t at)
{
    uint8_t c = byte_at(text, at);
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

static bool begins_with_scheme(struct bytes text, const char *scheme)
{
    return text.len > strlen(scheme) && bytes_is_nocase(bytes_of(text.ptr, strlen(scheme)), scheme);
}

static bool is_web_url(struct bytes text)
{
    return begins_with_scheme(text, "https://") || begins_with_scheme(text, "http://");
}

size_t markdown_url_end(struct bytes text, size_t at)
{
    if ((byte_at(text, at) | 0x20) != 'h' || !is_web_url(rest_from(text, at))) {
        return at;
    }
    while (byte_at(text, at) > ' ' && !is_one_of(text.ptr[at], "<>`")) {
        at++;
    }
    return at;
}

/* ---- text ---- */

/* Adds the bytes from `at` to `end` of a text. */
static void add_range(struct markdown *out, struct bytes text, size_t at, size_t end)
{
    for (; at < end; at++) {
        uint8_t c = text.ptr[at];
        if (out->is_muted && c == '@') {
            buf_add_char(&out->text, MUTED_AT);
        } else if (c >= ' ' || c == '\n' || c == '\t') {
            buf_add_char(&out->text, (char)c);
        }
        size_t wide = strlen(WIDE_AT), len = out->text.len;
        if (out->is_muted && len >= wide && memcmp(out->text.ptr + len - wide, WIDE_AT, wide) == 0) {
            memset(out->text.ptr + len - wide, MUTED_WIDE_AT, wide);
        }
    }
}

void markdown_add(struct markdown *out, struct bytes text)
{
    add_range(out, text, 0, text.len);
}

struct bytes markdown_unmute(struct bytes text, struct arena *arena)
{
    uint8_t *copy = arena_alloc(arena, text.len + 1);
    size_t wide = 0;
    for (size_t at = 0; at < text.len; at++) {
        copy[at] = text.ptr[at] == MUTED_AT ? '@' : text.ptr[at];
        if (text.ptr[at] == MUTED_WIDE_AT) {
            copy[at] = (uint8_t)WIDE_AT[wide++ % strlen(WIDE_AT)];
        }
    }
    return bytes_of(copy, text.len);
}

static bool begins_line(const struct markdown *out)
{
    return out->text.len == 0 || out->text.ptr[out->text.len - 1] == '\n';
}

static bool needs_escape(const struct markdown *out, struct bytes text, size_t at)
{
    uint8_t before = byte_at(text, at - 1), after = byte_at(text, at + 1);
    switch (text.ptr[at]) {
    case '`': return true;
    case '*': return before != ' ' || after != ' ';
    case '_': return !markdown_is_word(text, at - 1) || !markdown_is_word(text, at + 1);
    case '~': return before == '~' || after == '~';
    case '(': return before == ']';
    case '>': return begins_line(out);
    case '\\': return after == 0 || is_one_of(after, "`*_~[]()>");
    default: return false;
    }
}

size_t markdown_literal_at(struct markdown *out, struct bytes text, size_t at)
{
    size_t end = out->is_label ? at : markdown_url_end(text, at);
    if (end == at) {
        buf_add_str(&out->text, needs_escape(out, text, at) ? "\\" : "");
        end++;
    }
    add_range(out, text, at, end);
    return end;
}

void markdown_literal(struct markdown *out, struct bytes text)
{
    for (size_t at = 0; at < text.len;) {
        at = markdown_literal_at(out, text, at);
    }
}

void markdown_line(struct markdown *out)
{
    if (!begins_line(out)) {
        buf_add_char(&out->text, '\n');
    }
}

void markdown_time(struct markdown *out, int64_t seconds)
{
    char time[WHEN_TEXT_BYTES];
    if (seconds >= 0 && seconds <= LAST_SECOND) {
        when_format(seconds * 1000, time);
        buf_printf(&out->text, "%.*s %.8s UTC", WHEN_DAY_BYTES, time, time + WHEN_DAY_BYTES + 1);
    }
}

void markdown_mention(struct markdown *out, struct bytes user, struct bytes next)
{
    struct id id;
    bool is_id = id_parse(user, &id);
    buf_add_str(&out->text, !is_id && markdown_is_word(buf_bytes(&out->text), out->text.len - 1) ? " " : "");
    markdown_add(out, bytes_str(is_id ? "<@" : "@"));
    markdown_add(out, user);
    buf_add_str(&out->text, is_id ? ">" : "");
    buf_add_str(&out->text, !is_id && markdown_is_word(next, 0) ? " " : "");
}

/* ---- code ---- */

static size_t backticks_at(struct bytes text, size_t at)
{
    size_t end = at;
    while (byte_at(text, end) == '`') {
        end++;
    }
    return end - at;
}

/* A run of backticks that is longer than any in the code. */
static struct bytes fence_for(struct bytes code, size_t len)
{
    for (size_t at = 0; at < code.len; at++) {
        size_t run = backticks_at(code, at);
        if (run >= len && run < FENCE_MAX) {
            len = run + 1;
        }
        at += run;
    }
    return bytes_of("````````", len);
}

static void add_muted(struct markdown *out, struct bytes text)
{
    bool was_muted = out->is_muted;
    out->is_muted = true;
    markdown_add(out, text);
    out->is_muted = was_muted;
}

void markdown_code(struct markdown *out, struct bytes code)
{
    struct bytes fence = fence_for(code, 1);
    if (code.len > 0) {
        buf_add_bytes(&out->text, fence);
        buf_add_str(&out->text, fence.len > 1 ? " " : "");
        add_muted(out, code);
        buf_add_str(&out->text, fence.len > 1 ? " " : "");
        buf_add_bytes(&out->text, fence);
    }
}

void markdown_code_block(struct markdown *out, struct bytes language, struct bytes code)
{
    struct bytes fence = fence_for(code, FENCE_MIN);
    while (is_one_of(byte_at(code, 0), "\r\n")) {
        code = rest_from(code, 1);
    }
    if (code.len == 0) {
        return;
    }
    markdown_line(out);
    buf_add_bytes(&out->text, fence);
    add_muted(out, language);
    buf_add_char(&out->text, '\n');
    add_muted(out, code);
    markdown_line(out);
    buf_add_bytes(&out->text, fence);
    buf_add_char(&out->text, '\n');
}

/* ---- spans ---- */

/* Removes the text since `start`. The caller frees it. */
static struct buf take_span(struct markdown *out, size_t start)
{
    struct buf span = {0};
    buf_add_bytes(&span, rest_from(buf_bytes(&out->text), start));
    out->text.len = start;
    return span;
}

/* A mark counts only if it touches its text. */
static void add_styled(struct buf *out, struct bytes line, struct bytes mark)
{
    struct bytes core = bytes_trim(line);
    if (core.len == 0) {
        buf_add_bytes(out, line);
        return;
    }
    size_t indent = (size_t)(core.ptr - line.ptr);
    buf_add(out, line.ptr, indent);
    buf_add_bytes(out, mark);
    buf_add_bytes(out, core);
    buf_add_bytes(out, mark);
    buf_add_bytes(out, rest_from(line, indent + core.len));
}

void markdown_style(struct markdown *out, size_t start, const char *mark)
{
    struct buf span = take_span(out, start);
    for (struct bytes rest = buf_bytes(&span); rest.len > 0;) {
        add_styled(&out->text, bytes_cut(&rest, '\n'), bytes_str(mark));
        buf_add_str(&out->text, rest.ptr != NULL ? "\n" : "");
    }
    buf_free(&span);
}

void markdown_quote(struct markdown *out, size_t start)
{
    struct buf span = take_span(out, start);
    markdown_line(out);
    for (struct bytes rest = buf_bytes(&span); rest.len > 0;) {
        buf_add_lit(&out->text, "> ");
        buf_add_bytes(&out->text, bytes_cut(&rest, '\n'));
        buf_add_char(&out->text, '\n');
    }
    buf_free(&span);
}

static void add_url(struct markdown *out, struct bytes url)
{
    for (size_t at = 0; at < url.len; at++) {
        if (url.ptr[at] <= ' ' || is_one_of(url.ptr[at], "()<>\\`\"")) {
            buf_printf(&out->text, "%%%02X", url.ptr[at]);
        } else {
            add_muted(out, bytes_of(url.ptr + at, 1));
        }
    }
}

static void add_label(struct buf *out, struct bytes label)
{
    bool is_escaped = false;
    for (size_t at = 0; at < label.len; at++) {
        uint8_t c = label.ptr[at];
        buf_add_str(out, !is_escaped && (c == '[' || c == ']') ? "\\" : "");
        buf_add_char(out, (char)(c == '\n' ? ' ' : c));
        is_escaped = c == '\\' && !is_escaped;
    }
    buf_add_str(out, is_escaped ? "\\" : "");
}

void markdown_link(struct markdown *out, size_t start, struct bytes url)
{
    url = bytes_trim(url);
    if (url.len == 0 || (out->is_label && out->text.len > start)) {
        return;
    }
    struct buf span = take_span(out, start);
    struct bytes label = bytes_trim(buf_bytes(&span));
    if (!out->is_label && (is_web_url(url) || begins_with_scheme(url, "mailto:"))) {
        buf_add_char(&out->text, label.len > 0 ? '[' : '<');
        add_label(&out->text, label);
        buf_add_str(&out->text, label.len > 0 ? "](" : "");
        add_url(out, url);
        buf_add_char(&out->text, label.len > 0 ? ')' : '>');
    } else { /* the console links to no other scheme */
        buf_add_bytes(&out->text, label);
        buf_add_str(&out->text, label.len > 0 ? " (" : "");
        add_url(out, url);
        buf_add_str(&out->text, label.len > 0 ? ")" : "");
    }
    buf_free(&span);
}

/* ---- long texts ---- */

/* The length of the first part: up to the last line feed or space in its second half, or else the last character. */
static size_t part_len(struct bytes text, size_t room)
{
    for (const char *border = "\n "; *border != 0; border++) {
        for (size_t len = room; len > room / 2; len--) {
            if (text.ptr[len - 1] == (uint8_t)*border) {
                return len;
            }
        }
    }
    while ((text.ptr[room] & 0xc0) == 0x80 || text.ptr[room] == MUTED_WIDE_AT) {
        if (--room == 0) { /* nothing but wide at signs, of three bytes each */
            return strlen(WIDE_AT) * 100;
        }
    }
    return room;
}

/* The fence of the code block that is open at the end of the part; empty: none is. */
static struct bytes open_fence(struct bytes part)
{
    struct bytes open = BYTES_NONE;
    while (part.len > 0) {
        struct bytes line = bytes_cut(&part, '\n');
        size_t run = backticks_at(line, 0);
        if (open.len == 0 && run >= FENCE_MIN && run <= FENCE_MAX &&
            memchr(line.ptr + run, '`', line.len - run) == NULL) {
            open = bytes_of("````````", run);
        } else if (run >= open.len && run == line.len) {
            open = BYTES_NONE;
        }
    }
    return open;
}

size_t markdown_split(struct bytes text, size_t bytes_max, struct arena *arena, struct bytes *out, size_t count_max)
{
    const size_t room = bytes_max - (size_t)2 * (FENCE_MAX + 1) - strlen(CUT_MARK);
    struct bytes fence = BYTES_NONE;
    size_t count = 0;
    for (; text.len > 0 && count < count_max; count++) {
        struct markdown part = {0};
        size_t len = text.len <= (fence.len > 0 ? room : bytes_max) ? text.len : part_len(text, room);
        buf_add_bytes(&part.text, fence);
        buf_add_str(&part.text, fence.len > 0 ? "\n" : "");
        buf_add(&part.text, text.ptr, len > 1 && text.ptr[len - 1] == '\n' ? len - 1 : len);
        text = rest_from(text, len);
        fence = text.len > 0 ? open_fence(buf_bytes(&part.text)) : BYTES_NONE;
        buf_add_str(&part.text, fence.len > 0 ? "\n" : "");
        buf_add_bytes(&part.text, fence);
        buf_add_str(&part.text, text.len > 0 && count + 1 == count_max ? CUT_MARK : "");
        out[count] = arena_copy(arena, buf_bytes(&part.text));
        buf_free(&part.text);
    }
    return count;
}
