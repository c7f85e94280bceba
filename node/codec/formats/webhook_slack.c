/* Turns the blocks and attachments of a Slack message into Markdown. */
#include <utf8proc.h>

#include "node/base/text.h"
#include "node/codec/formats/webhook_markup.h"

#define MEMBER(object, name) webhook_member(writer, object, name)

static bool is_type(const json_t *object, const char *type)
{
    return bytes_is(bytes_str(json_string_value(json_object_get(object, "type"))), type);
}

/* Forms and older clients send a flag as a number or a string. */
static bool is_flag(struct webhook_writer *writer, const json_t *object, const char *name, bool value)
{
    struct bytes text = MEMBER(object, name);
    return bytes_is_nocase(text, value ? "true" : "false") || bytes_is(text, value ? "1" : "0");
}

static void add_line(struct webhook_writer *writer, struct bytes text, enum slack_format format)
{
    if (text.len > 0) {
        markdown_line(&writer->out);
        webhook_slack_text(writer, text, format);
    }
}

/* Returns where the line begins. */
static size_t add_link_line(struct webhook_writer *writer, struct bytes label, enum slack_format format,
                            struct bytes url)
{
    markdown_line(&writer->out);
    size_t start = writer->out.text.len;
    writer->out.is_label = url.len > 0;
    webhook_slack_text(writer, bytes_trim(label), format);
    writer->out.is_label = false;
    markdown_link(&writer->out, start, url);
    return start;
}

/* ---- rich text ---- */

/* "1f44b-1f3fb" */
static void add_emoji(struct webhook_writer *writer, const json_t *emoji)
{
    size_t start = writer->out.text.len;
    for (struct bytes rest = MEMBER(emoji, "unicode"); rest.len > 0;) {
        struct bytes digits = bytes_cut(&rest, '-');
        int32_t code = 0;
        uint8_t bytes[4];
        for (size_t i = 0; i < digits.len && i < strlen("10ffff"); i++) {
            code = code * 16 + text_hex_digit(digits.ptr[i]);
        }
        if (code > 0 && utf8proc_codepoint_valid(code)) {
            markdown_literal(&writer->out, bytes_of(bytes, (size_t)utf8proc_encode_char(code, bytes)));
        }
    }
    if (writer->out.text.len == start) {
        buf_add_char(&writer->out.text, ':');
        markdown_literal(&writer->out, MEMBER(emoji, "name"));
        buf_add_char(&writer->out.text, ':');
    }
}

static void add_rich_content(struct webhook_writer *writer, const json_t *element, struct bytes next)
{
    static const char *const names[][2] = {{"range", "@"},  {"usergroup_id", "@"}, {"channel_id", "#"},
                                           {"team_id", ""}, {"value", ""},         {"fallback", ""}};
    if (is_type(element, "user")) {
        webhook_mention(writer, MEMBER(element, "user_id"), next);
    } else if (is_type(element, "emoji")) {
        add_emoji(writer, element);
    } else if (is_type(element, "date") && MEMBER(element, "fallback").len == 0) {
        double seconds = json_number_value(json_object_get(element, "timestamp"));
        markdown_time(&writer->out, seconds > 0 && seconds < 1e12 ? (int64_t)seconds : 0);
    } else if (is_flag(writer, json_object_get(element, "style"), "code", true)) {
        markdown_code(&writer->out, MEMBER(element, "text"));
    } else {
        markdown_literal(&writer->out, MEMBER(element, "text"));
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (MEMBER(element, names[i][0]).len > 0) {
            markdown_add(&writer->out, bytes_str(names[i][1]));
            markdown_literal(&writer->out, MEMBER(element, names[i][0]));
            break;
        }
    }
}

static void add_rich_spans(struct webhook_writer *writer, const json_t *section)
{
    static const char *const styles[][2] = {{"strike", "~~"}, {"italic", "_"}, {"bold", "**"}};
    const json_t *elements = json_object_get(section, "elements");
    writer->out.is_muted = true;
    size_t style_start = writer->out.text.len;
    for (size_t i = 0; i < json_array_size(elements); i++) {
        const json_t *element = json_array_get(elements, i), *next = json_array_get(elements, i + 1);
        const json_t *style = json_object_get(element, "style");
        size_t start = writer->out.text.len;
        writer->out.is_label = MEMBER(element, "url").len > 0;
        add_rich_content(writer, element, MEMBER(next, "text"));
        writer->out.is_label = false;
        markdown_link(&writer->out, start, MEMBER(element, "url"));
        if (json_equal(style, json_object_get(next, "style"))) {
            continue; /* they become one span, since "****" is no mark */
        }
        for (size_t s = 0; s < ARRAY_LEN(styles); s++) {
            if (is_flag(writer, style, styles[s][0], true)) {
                markdown_style(&writer->out, style_start, styles[s][1]);
            }
        }
        style_start = writer->out.text.len;
    }
}

static void add_rich_code(struct webhook_writer *writer, const json_t *section)
{
    const json_t *elements = json_object_get(section, "elements");
    struct buf code = {0};
    for (size_t i = 0; i < json_array_size(elements); i++) {
        struct bytes text = MEMBER(json_array_get(elements, i), "text");
        struct bytes url = MEMBER(json_array_get(elements, i), "url");
        buf_add_bytes(&code, text);
        if (url.len > 0 && !bytes_eq(text, url)) {
            buf_add_str(&code, text.len > 0 ? " " : "");
            buf_add_bytes(&code, url);
        }
    }
    markdown_code_block(&writer->out, BYTES_NONE, buf_bytes(&code));
    buf_free(&code);
}

static int small_number(const json_t *object, const char *name, int max)
{
    double number = json_number_value(json_object_get(object, name));
    return number > 0 && number <= max ? (int)number : 0;
}

static void add_rich_list(struct webhook_writer *writer, const json_t *list)
{
    enum { INDENT_MAX = 8, OFFSET_MAX = 1000000 };
    const json_t *items = json_object_get(list, "elements");
    for (size_t i = 0; i < json_array_size(items); i++) {
        markdown_line(&writer->out);
        buf_printf(&writer->out.text, "%*s", 3 * small_number(list, "indent", INDENT_MAX), "");
        if (bytes_is(MEMBER(list, "style"), "ordered")) {
            buf_printf(&writer->out.text, "%zu. ", (size_t)small_number(list, "offset", OFFSET_MAX) + i + 1);
        } else {
            buf_add_lit(&writer->out.text, "- ");
        }
        add_rich_spans(writer, json_array_get(items, i));
    }
}

static void add_rich_text(struct webhook_writer *writer, const json_t *block)
{
    const json_t *sections = json_object_get(block, "elements");
    for (size_t i = 0; i < json_array_size(sections); i++) {
        const json_t *section = json_array_get(sections, i);
        if (i > 0) {
            markdown_line(&writer->out);
        }
        if (i > 0 && is_type(json_array_get(sections, i - 1), "rich_text_list") &&
            !is_type(section, "rich_text_list")) {
            buf_add_char(&writer->out.text, '\n'); /* or the text would continue the last item */
        }
        size_t start = writer->out.text.len;
        if (is_type(section, "rich_text_list")) {
            add_rich_list(writer, section);
        } else if (is_type(section, "rich_text_preformatted")) {
            add_rich_code(writer, section);
        } else {
            add_rich_spans(writer, section);
        }
        if (is_type(section, "rich_text_quote") && start < writer->out.text.len) {
            markdown_quote(&writer->out, start);
        }
    }
}

/* ---- blocks ---- */

static void add_table(struct webhook_writer *writer, const json_t *rows)
{
    for (size_t r = 0; r < json_array_size(rows); r++) {
        const json_t *cells = json_array_get(rows, r);
        markdown_line(&writer->out);
        for (size_t c = 0; c < json_array_size(cells); c++) {
            buf_add_str(&writer->out.text, c > 0 ? " | " : "");
            writer->out.is_muted = true;
            markdown_literal(&writer->out, MEMBER(json_array_get(cells, c), "text"));
            add_rich_text(writer, json_array_get(cells, c));
        }
    }
}

/* In a text object, @name notifies unless `verbatim` is set. */
static void add_text_object(struct webhook_writer *writer, const json_t *object)
{
    bool muted_names = writer->mutes_names;
    writer->mutes_names = is_flag(writer, object, "verbatim", true);
    add_line(writer, webhook_text(writer, object), is_type(object, "plain_text") ? SLACK_PLAIN : SLACK_MRKDWN);
    writer->mutes_names = muted_names;
}

/* Adds a block, an element, a text object, or an array of those. Blocks that Slack adds later have the same members. */
static void add_block(struct webhook_writer *writer, const json_t *block, unsigned depth)
{
    static const char *const children[] = {"title",     "subtitle", "label",   "text",    "body",   "description",
                                           "details",   "output",   "fields",  "element", "hint",   "elements",
                                           "accessory", "options",  "actions", "sources", "blocks", "tasks"};
    if (depth > WEBHOOK_DEPTH_MAX) {
        return;
    }
    if (json_is_array(block)) {
        for (size_t i = 0; i < json_array_size(block); i++) {
            add_block(writer, json_array_get(block, i), depth + 1);
        }
    } else if (!json_is_object(block) || is_type(block, "mrkdwn") || is_type(block, "plain_text")) {
        add_text_object(writer, block);
    } else if (is_type(block, "header")) {
        markdown_style(&writer->out, add_link_line(writer, MEMBER(block, "text"), SLACK_PLAIN, BYTES_NONE), "**");
    } else if (is_type(block, "markdown")) {
        markdown_line(&writer->out);
        webhook_discord_text(writer, MEMBER(block, "text"));
    } else if (is_type(block, "rich_text")) {
        markdown_line(&writer->out);
        add_rich_text(writer, block);
    } else if (is_type(block, "table")) {
        add_table(writer, json_object_get(block, "rows"));
    } else if (is_type(block, "image")) {
        struct bytes url = MEMBER(block, "image_url");
        add_line(writer, MEMBER(block, "title"), SLACK_PLAIN);
        webhook_media(writer, MEMBER(block, "alt_text"),
                      url.len > 0 ? url : MEMBER(json_object_get(block, "slack_file"), "url"));
    } else if (is_type(block, "video")) {
        struct bytes url = MEMBER(block, "title_url");
        (void)add_link_line(writer, MEMBER(block, "title"), SLACK_PLAIN,
                            url.len > 0 ? url : MEMBER(block, "video_url"));
        add_line(writer, MEMBER(block, "description"), SLACK_PLAIN);
    } else if (MEMBER(block, "url").len > 0) { /* a button, or an option of a menu */
        (void)add_link_line(writer, MEMBER(block, "text"), SLACK_PLAIN, MEMBER(block, "url"));
    } else {
        for (size_t i = 0; i < ARRAY_LEN(children); i++) {
            const json_t *child = json_object_get(block, children[i]);
            if (child != NULL) {
                add_block(writer, child, depth + 1);
            }
        }
    }
}

/* ---- attachments and the message ---- */

static void add_fields(struct webhook_writer *writer, const json_t *fields)
{
    for (size_t i = 0; i < json_array_size(fields); i++) {
        struct bytes title = MEMBER(json_array_get(fields, i), "title");
        markdown_line(&writer->out);
        webhook_slack_text(writer, title, SLACK_CONTROL);
        buf_add_str(&writer->out.text, title.len > 0 ? ": " : "");
        webhook_slack_text(writer, MEMBER(json_array_get(fields, i), "value"), SLACK_MRKDWN);
    }
}

/* Whether the blocks have more than buttons and images, which replace no summary at the plain address. */
static bool has_prose(const json_t *blocks)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        if (json_object_get(block, "text") != NULL || json_object_get(block, "fields") != NULL ||
            is_type(block, "context") || is_type(block, "rich_text")) {
            return true;
        }
    }
    return false;
}

static bool attachment_has_prose(struct webhook_writer *writer, const json_t *attachment)
{
    return MEMBER(attachment, "pretext").len + MEMBER(attachment, "title").len + MEMBER(attachment, "text").len > 0 ||
           json_array_size(json_object_get(attachment, "fields")) > 0 ||
           has_prose(json_object_get(attachment, "blocks"));
}

static void add_attachment(struct webhook_writer *writer, const json_t *attachment)
{
    markdown_line(&writer->out);
    size_t start = writer->out.text.len;
    add_line(writer, MEMBER(attachment, "pretext"), SLACK_MRKDWN);
    (void)add_link_line(writer, MEMBER(attachment, "author_name"), SLACK_CONTROL, MEMBER(attachment, "author_link"));
    size_t title = add_link_line(writer, MEMBER(attachment, "title"), SLACK_CONTROL, MEMBER(attachment, "title_link"));
    markdown_style(&writer->out, title, "**");
    add_line(writer, MEMBER(attachment, "text"), SLACK_MRKDWN);
    add_fields(writer, json_object_get(attachment, "fields"));
    add_block(writer, json_object_get(attachment, "blocks"), 0);
    if (writer->out.text.len == start || (!writer->is_exact && !attachment_has_prose(writer, attachment))) {
        add_line(writer, MEMBER(attachment, "fallback"), SLACK_CONTROL);
    }
    add_block(writer, json_object_get(attachment, "actions"), 0);
    webhook_media(writer, BYTES_NONE, MEMBER(attachment, "image_url"));
    webhook_media(writer, BYTES_NONE, MEMBER(attachment, "thumb_url"));
    add_line(writer, MEMBER(attachment, "footer"), SLACK_CONTROL);
}

void webhook_slack_payload(struct webhook_writer *writer, const json_t *payload)
{
    const json_t *attachments = json_object_get(payload, "attachments"), *blocks = json_object_get(payload, "blocks");
    bool text_leads = !writer->is_exact && !has_prose(blocks);
    struct bytes parse = MEMBER(payload, "parse");
    bool links_names = is_flag(writer, payload, "link_names", true) || bytes_is(parse, "full");
    writer->mutes_names =
        !links_names && (writer->is_exact || is_flag(writer, payload, "link_names", false) || bytes_is(parse, "none"));
    if (!text_leads) {
        add_block(writer, blocks, 0);
    }
    if (writer->out.text.len == 0) { /* beside blocks, it is only their summary */
        add_line(writer, MEMBER(payload, "text"),
                 is_flag(writer, payload, "mrkdwn", false) ? SLACK_CONTROL : SLACK_MRKDWN);
    }
    if (text_leads) {
        add_block(writer, blocks, 0);
    }
    /* Slack also takes an attachment's members in the message itself. */
    add_line(writer, MEMBER(payload, "pretext"), SLACK_MRKDWN);
    add_fields(writer, json_object_get(payload, "fields"));
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        add_attachment(writer, json_array_get(attachments, i));
    }
}
