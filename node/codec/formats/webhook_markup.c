/* Turns the text formats of Slack (mrkdwn) and Discord into Markdown. The sender is not authenticated yet, so every
 * search here is linear: one that has failed is not repeated. */
#include "node/codec/formats/webhook_markup.h"

#include "node/base/text.h"
#include "node/codec/formats/webhook_emphasis.h"

#define FENCE "```"

static uint8_t byte_at(struct bytes text, size_t at)
{
    return at < text.len ? text.ptr[at] : 0;
}

static struct bytes slice(struct bytes text, size_t from, size_t to)
{
    return from < to ? bytes_of(text.ptr + from, to - from) : BYTES_NONE;
}

static bool has_at(struct bytes text, size_t at, const char *prefix)
{
    return bytes_start_with(slice(text, at, text.len), bytes_str(prefix));
}

static bool strip(struct bytes *text, const char *prefix)
{
    bool has_prefix = has_at(*text, 0, prefix);
    if (has_prefix) {
        *text = slice(*text, strlen(prefix), text->len);
    }
    return has_prefix;
}

/* The place of the next `mark`, or the end of the text. */
static size_t find(struct bytes text, size_t from, const char *mark)
{
    while (from < text.len && (text.ptr[from] != (uint8_t)*mark || !has_at(text, from, mark))) {
        from++;
    }
    return from < text.len ? from : text.len;
}

/* The end of the <…> or `…` that begins at `at`, or `at`. */
static size_t span_end(struct bytes text, size_t at)
{
    uint8_t open = text.ptr[at], close = open == '<' ? '>' : '`';
    if (open != '<' && open != '`') {
        return at;
    }
    for (size_t end = at + 1; end < text.len && text.ptr[end] != '\n'; end++) {
        if (text.ptr[end] == close || text.ptr[end] == open) {
            return text.ptr[end] == close && end > at + 1 ? end + 1 : at;
        }
    }
    return at;
}

struct bytes webhook_text(struct webhook_writer *writer, const json_t *value)
{
    value = json_is_object(value) ? json_object_get(value, "text") : value;
    if (json_is_number(value) || json_is_boolean(value)) {
        struct buf digits = {0};
        if (json_is_number(value)) {
            buf_printf(&digits, "%.15g", json_number_value(value));
        } else {
            buf_add_str(&digits, json_is_true(value) ? "true" : "false");
        }
        struct bytes copy = arena_copy(writer->arena, buf_bytes(&digits));
        buf_free(&digits);
        return copy;
    }
    return json_is_string(value) ? bytes_of(json_string_value(value), json_string_length(value)) : BYTES_NONE;
}

void webhook_mention(struct webhook_writer *writer, struct bytes user, struct bytes next)
{
    enum { USERS_MAX = 100 }; /* as at Discord */
    bool was_muted = writer->out.is_muted;
    writer->out.is_muted = writer->mutes_mentions;
    for (size_t i = 0; i < json_array_size(writer->users) && i < USERS_MAX; i++) {
        const json_t *allowed = json_array_get(writer->users, i);
        if (json_is_string(allowed) && bytes_eq(webhook_text(writer, allowed), user)) {
            writer->out.is_muted = false;
        }
    }
    markdown_mention(&writer->out, user, next);
    writer->out.is_muted = was_muted;
}

/* For what looks like a mention, but names no user. */
static void add_muted(struct webhook_writer *writer, const char *sign, struct bytes text)
{
    bool was_muted = writer->out.is_muted;
    writer->out.is_muted = true;
    markdown_add(&writer->out, bytes_str(sign));
    markdown_literal(&writer->out, text);
    writer->out.is_muted = was_muted;
}

void webhook_media(struct webhook_writer *writer, struct bytes label, struct bytes url)
{
    if (!writer->is_exact) {
        return;
    }
    markdown_line(&writer->out);
    size_t start = writer->out.text.len;
    writer->out.is_label = true;
    add_muted(writer, "", label);
    writer->out.is_label = false;
    markdown_link(&writer->out, start, markdown_url_end(url, 0) > 0 ? url : BYTES_NONE); /* not attachment:// */
}

static void add_time(struct webhook_writer *writer, struct bytes seconds)
{
    uint64_t number;
    if (text_parse_u64(seconds, &number) && number <= INT64_MAX) {
        markdown_time(&writer->out, (int64_t)number);
    }
}

/* ---- code blocks and quotes, which both services write alike ---- */

typedef void line_fn(struct webhook_writer *writer, struct bytes line);
typedef void code_fn(struct webhook_writer *writer, struct bytes code);

/* A fence may stand anywhere in a line. ">>>" quotes all that follows it. */
static void add_blocks(struct webhook_writer *writer, struct bytes text, line_fn *add_line, code_fn *add_code)
{
    size_t quote_start = SIZE_MAX;
    while (text.len > 0) {
        size_t open = find(text, 0, FENCE), close = find(text, open + strlen(FENCE), FENCE);
        struct bytes prose = slice(text, 0, close < text.len ? open : text.len);
        while (prose.len > 0) {
            struct bytes line = bytes_cut(&prose, '\n');
            bool is_conflict_marker = has_at(line, 0, ">>>>") || has_at(line, 0, "&gt;&gt;&gt;&gt;");
            if (quote_start == SIZE_MAX && !is_conflict_marker &&
                (strip(&line, ">>>") || strip(&line, "&gt;&gt;&gt;"))) {
                quote_start = writer->out.text.len;
                line = bytes_trim(line);
            }
            add_line(writer, line);
            buf_add_str(&writer->out.text, prose.ptr != NULL ? "\n" : "");
        }
        if (close == text.len) {
            break;
        }
        while (byte_at(text, close + strlen(FENCE)) == '`') { /* a longer fence, or code that ends with a backtick */
            close++;
        }
        size_t from = open + strlen(FENCE), to = close;
        while (from + 1 < to && text.ptr[from] == '`' && text.ptr[to - 1] == '`') {
            from++;
            to--;
        }
        add_code(writer, slice(text, from, to));
        text = slice(text, close + strlen(FENCE), text.len);
        (void)(strip(&text, "\n") || strip(&text, "\r\n") || strip(&text, " "));
    }
    if (quote_start != SIZE_MAX) {
        markdown_quote(&writer->out, quote_start);
    }
}

/* Takes a first line that is one word, such as "json", off the code. */
static struct bytes take_language(struct bytes *code)
{
    size_t end = 0;
    while (markdown_is_word(*code, end) || (end > 0 && byte_at(*code, end) != 0 && strchr("+-#._", code->ptr[end]))) {
        end++;
    }
    if (byte_at(*code, end) != '\n' || end + 1 == code->len) {
        return BYTES_NONE;
    }
    struct bytes language = slice(*code, 0, end);
    *code = slice(*code, end + 1, code->len);
    return language;
}

/* ---- Slack ---- */

struct bytes webhook_slack_unescape(struct webhook_writer *writer, struct bytes text)
{
    if (find(text, 0, "&") == text.len) {
        return text;
    }
    uint8_t *plain = arena_alloc(writer->arena, text.len);
    size_t len = 0;
    while (text.len > 0) {
        if (strip(&text, "&amp;")) {
            plain[len++] = '&';
        } else if (strip(&text, "&lt;")) {
            plain[len++] = '<';
        } else if (strip(&text, "&gt;")) {
            plain[len++] = '>';
        } else {
            plain[len++] = text.ptr[0];
            text = slice(text, 1, text.len);
        }
    }
    return bytes_of(plain, len);
}

/* Text between markup. What was sent as &lt;@ada&gt; is no mention. */
static void add_slack_words(struct webhook_writer *writer, struct bytes text)
{
    struct bytes plain = webhook_slack_unescape(writer, text);
    bool was_muted = writer->out.is_muted;
    for (size_t at = 0; at < plain.len;) {
        writer->out.is_muted = was_muted || byte_at(plain, at - 1) == '<';
        if (writer->is_exact) {
            at = markdown_literal_at(&writer->out, plain, at);
        } else {
            markdown_add(&writer->out, slice(plain, at, at + 1));
            at++;
        }
    }
    writer->out.is_muted = was_muted;
}

/* Whether the content of <…> begins with a URL's scheme. Anything else, such as <nil>, is shown as it is. */
static bool has_scheme(struct bytes inner)
{
    size_t end = 0;
    while (markdown_is_word(inner, end) || (end > 0 && byte_at(inner, end) == '-')) {
        end++;
    }
    return end > 0 && (has_at(inner, end, "://") || has_at(inner, 0, "mailto:") || has_at(inner, 0, "tel:"));
}

static void add_slack_spans(struct webhook_writer *writer, struct bytes text, const char *marks);

static void add_slack_link(struct webhook_writer *writer, struct bytes url, struct bytes label, struct bytes next)
{
    struct markdown *out = &writer->out;
    size_t start = out->text.len;
    bool was_label = out->is_label, was_muted = out->is_muted;
    bool stands_alone = byte_at(buf_bytes(&out->text), start - 1) <= ' ' && byte_at(next, 0) <= ' ';
    url = webhook_slack_unescape(writer, url);
    out->is_muted = true;
    if (label.len == 0 && stands_alone && url.len > 0 && markdown_url_end(url, 0) == url.len &&
        (markdown_is_word(url, url.len - 1) || url.ptr[url.len - 1] == '/')) {
        markdown_add(out, url);
    } else {
        out->is_label = true;
        add_slack_spans(writer, label, "*_~`");
        out->is_label = was_label;
        markdown_link(out, start, url);
    }
    out->is_muted = was_muted;
}

/* <!here>, <!subteam^ID|@team> or <!date^SECONDS^FORMAT^URL|fallback>. A webhook cannot notify groups. */
static void add_slack_command(struct webhook_writer *writer, struct bytes command, struct bytes label)
{
    struct bytes name = bytes_cut(&command, '^'), argument = bytes_cut(&command, '^');
    label = webhook_slack_unescape(writer, label);
    if (!bytes_is(name, "date")) {
        (void)strip(&label, "@");
        struct bytes group = argument.len > 0 ? argument : name;
        add_muted(writer, "@", label.len > 0 ? label : group);
        return;
    }
    size_t start = writer->out.text.len;
    add_muted(writer, "", label);
    add_time(writer, label.len > 0 ? BYTES_NONE : argument);
    (void)bytes_cut(&command, '^');
    markdown_link(&writer->out, start, webhook_slack_unescape(writer, command));
}

/* Whether a name follows the sign. In SQL, <@ and <#> are operators. */
static bool strip_sign(struct bytes *target, const char *sign)
{
    return byte_at(*target, strlen(sign)) > ' ' && byte_at(*target, strlen(sign)) != '\'' && strip(target, sign);
}

/* Unlike <!DOCTYPE html>. */
static bool is_slack_command(struct bytes target)
{
    static const char *const names[] = {"!here", "!channel", "!everyone", "!group", "!subteam", "!date"};
    struct bytes name = bytes_cut(&target, '^');
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (bytes_is_nocase(name, names[i])) {
            return true;
        }
    }
    return false;
}

/* Adds what is written in <…>, which ends before `next`. A template without its URL leaves <|label>. */
static void add_slack_control(struct webhook_writer *writer, struct bytes span, struct bytes next)
{
    struct bytes label = slice(span, 1, span.len - 1), target = bytes_cut(&label, '|');
    if (strip_sign(&target, "@")) {
        (void)strip(&label, "@");
        webhook_mention(writer, label.len > 0 ? label : target, next);
    } else if (is_slack_command(target)) {
        add_slack_command(writer, slice(target, 1, target.len), label);
    } else if (strip_sign(&target, "#")) {
        add_muted(writer, "#", label.len > 0 ? label : target);
    } else if (has_scheme(bytes_trim(target)) || (target.len == 0 && byte_at(label, 0) > ' ')) {
        add_slack_link(writer, target, label, next);
    } else {
        add_slack_words(writer, span);
    }
}

/* In code, Slack shows a link's label or URL. */
static struct bytes slack_code(struct webhook_writer *writer, struct bytes code)
{
    struct buf plain = {0};
    for (size_t at = 0; at < code.len;) {
        size_t end = code.ptr[at] == '<' ? span_end(code, at) : at;
        if (end > at && has_scheme(slice(code, at + 1, end))) {
            struct bytes label = slice(code, at + 1, end - 1), url = bytes_cut(&label, '|');
            buf_add_bytes(&plain, label.len > 0 ? label : url);
            if (label.len > 0 && memmem(url.ptr, url.len, label.ptr, label.len) == NULL) {
                buf_printf(&plain, " (%.*s)", (int)url.len, (const char *)url.ptr);
            }
            at = end;
        } else {
            buf_add_char(&plain, (char)code.ptr[at++]);
        }
    }
    struct bytes copy = arena_copy(writer->arena, buf_bytes(&plain));
    buf_free(&plain);
    return webhook_slack_unescape(writer, copy);
}

/* The end of the emphasis that opens at `at`, or `at`. The next such mark outside a word must close it, so no part of
 * the line is searched twice for one mark. */
static size_t emphasis_end(struct bytes line, size_t at)
{
    for (size_t end = at + 1; end < line.len;) {
        if (line.ptr[end] == line.ptr[at]) {
            if (webhook_emphasis_closes(line, end)) {
                return webhook_emphasis_is_pattern(line, at, end) ? at : end + 1;
            }
            if (!markdown_is_word(line, end - 1) || !markdown_is_word(line, end + 1)) {
                return at;
            }
        }
        size_t span = span_end(line, end);
        end = span > end ? span : end + 1;
    }
    return at;
}

static void remove_mark(char *marks, uint8_t mark)
{
    char *at = strchr(marks, mark);
    memmove(at, at + 1, strlen(at));
}

/* `marks` are those that have a meaning here. An emphasis takes its own away, which bounds the recursion. */
static void add_slack_spans(struct webhook_writer *writer, struct bytes text, const char *marks)
{
    char inner[sizeof "*_~`"];
    size_t done = 0;
    for (size_t at = 0; at < text.len;) {
        uint8_t c = text.ptr[at];
        bool is_mark = c != 0 && strchr(marks, c) != NULL;
        size_t end = c == '<' || is_mark ? span_end(text, at) : at;
        if (is_mark && c != '`' && webhook_emphasis_opens(text, at, writer->is_exact)) {
            end = emphasis_end(text, at);
        }
        if (end == at) {
            end = markdown_url_end(text, at);
            at = end > at ? end : at + 1;
            continue;
        }
        add_slack_words(writer, slice(text, done, at));
        size_t start = writer->out.text.len;
        if (c == '<') {
            add_slack_control(writer, slice(text, at, end), slice(text, end, text.len));
        } else if (c == '`') {
            markdown_code(&writer->out, slack_code(writer, slice(text, at + 1, end - 1)));
        } else {
            memcpy(inner, marks, strlen(marks) + 1);
            remove_mark(inner, c);
            add_slack_spans(writer, slice(text, at + 1, end - 1), inner);
            markdown_style(&writer->out, start, c == '*' ? "**" : (c == '~' ? "~~" : "_"));
        }
        done = at = end;
    }
    add_slack_words(writer, slice(text, done, text.len));
}

static void add_slack_line(struct webhook_writer *writer, struct bytes line)
{
    if (strip(&line, ">") || strip(&line, "&gt;")) {
        buf_add_char(&writer->out.text, '>');
    }
    add_slack_spans(writer, line, "*_~`");
}

static void add_slack_code(struct webhook_writer *writer, struct bytes code)
{
    /* Slack knows no languages. Markdown has one only if the closing fence begins a line. */
    bool is_markdown = !writer->is_exact && byte_at(code, code.len - 1) == '\n';
    struct bytes language = is_markdown ? take_language(&code) : BYTES_NONE;
    markdown_code_block(&writer->out, language, slack_code(writer, code));
}

void webhook_slack_text(struct webhook_writer *writer, struct bytes text, enum slack_format format)
{
    writer->out.is_muted = writer->mutes_names || format == SLACK_PLAIN;
    if (format == SLACK_PLAIN && writer->is_exact) {
        markdown_literal(&writer->out, webhook_slack_unescape(writer, text));
    } else if (format != SLACK_MRKDWN) {
        add_slack_spans(writer, text, "");
    } else {
        add_blocks(writer, text, add_slack_line, add_slack_code);
    }
}

/* ---- Discord, whose text is Markdown apart from fences and what is written in <…> ---- */

/* Whether the part after this many colons is a number, unlike in <a:Body> of XML. */
static bool has_number(struct bytes inner, size_t colons)
{
    uint64_t number;
    for (size_t i = 0; i < colons; i++) {
        (void)bytes_cut(&inner, ':');
    }
    return text_parse_u64(bytes_cut(&inner, ':'), &number);
}

static void add_discord_control(struct webhook_writer *writer, struct bytes span, struct bytes next)
{
    struct bytes inner = slice(span, 1, span.len - 1);
    if (strip(&inner, "@&")) {
        add_muted(writer, "@", inner);
    } else if (strip(&inner, "@!") || strip_sign(&inner, "@")) {
        webhook_mention(writer, inner, next);
    } else if (has_at(inner, 0, "t:") && has_number(inner, 1)) {
        (void)bytes_cut(&inner, ':');
        add_time(writer, bytes_cut(&inner, ':'));
    } else if (has_number(inner, 2) && (strip(&inner, "a:") || strip(&inner, ":"))) { /* a custom emoji */
        add_muted(writer, ":", bytes_cut(&inner, ':'));
        buf_add_char(&writer->out.text, ':');
    } else if (has_at(inner, 0, "/") && has_number(inner, 1)) { /* a command */
        add_muted(writer, "", bytes_cut(&inner, ':'));
    } else {
        markdown_add(&writer->out, span);
    }
}

static void add_discord_line(struct webhook_writer *writer, struct bytes line)
{
    for (size_t at = 0; at < line.len;) {
        size_t end = span_end(line, at);
        if (end > at && line.ptr[at] == '<') {
            add_discord_control(writer, slice(line, at, end), slice(line, end, line.len));
        } else if (has_at(line, at, "\\<@") || has_at(line, at, "@everyone") || has_at(line, at, "@here")) {
            end = find(line, at, "@") + 1;
            buf_add_str(&writer->out.text, end > at + 1 ? "<" : "");
            add_muted(writer, "@", BYTES_NONE);
        } else {
            end = end > at ? end : at + 1;
            markdown_add(&writer->out, slice(line, at, end));
        }
        at = end;
    }
}

static void add_discord_code(struct webhook_writer *writer, struct bytes code)
{
    struct bytes language = take_language(&code);
    markdown_code_block(&writer->out, language, code);
}

void webhook_discord_text(struct webhook_writer *writer, struct bytes text)
{
    writer->out.is_muted = writer->mutes_names;
    add_blocks(writer, text, add_discord_line, add_discord_code);
}
