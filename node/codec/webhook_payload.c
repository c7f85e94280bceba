/* Turns Slack's blocks and attachments, and Discord's embeds, into Markdown. */
#include "node/codec/webhook_payload.h"

#include <jansson.h>

#include "node/base/json_out.h"
#include "node/codec/form.h"

struct writer {
    struct buf text;
    enum webhook_dialect dialect;
};

/* A string member, or the `text` of an object as in Slack's blocks. */
static struct bytes text_of(const json_t *value)
{
    value = json_is_object(value) ? json_object_get(value, "text") : value;
    return json_is_string(value) ? bytes_of(json_string_value(value), json_string_length(value)) : BYTES_NONE;
}

static struct bytes member(const json_t *object, const char *name)
{
    return text_of(json_object_get(object, name));
}

/* ---- Slack's markup ---- */

static void add_unescaped(struct buf *out, struct bytes text)
{
    static const struct {
        const char *entity;
        char character;
    } entities[] = {{"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}};
    for (size_t at = 0; at < text.len; at++) {
        char character = (char)text.ptr[at];
        for (size_t i = 0; i < ARRAY_LEN(entities) && character == '&'; i++) {
            if (bytes_start_with(bytes_of(text.ptr + at, text.len - at), bytes_str(entities[i].entity))) {
                character = entities[i].character;
                at += strlen(entities[i].entity) - 1;
                break;
            }
        }
        buf_add_char(out, character);
    }
}

/* What stands between < and >: an address, and perhaps | and a label. */
static void add_slack_link(struct buf *out, struct bytes link)
{
    const uint8_t *bar = memchr(link.ptr, '|', link.len);
    if (bar == NULL) {
        add_unescaped(out, link);
        return;
    }
    size_t address_len = (size_t)(bar - link.ptr);
    buf_add_char(out, '[');
    add_unescaped(out, bytes_of(bar + 1, link.len - address_len - 1));
    buf_add_lit(out, "](");
    add_unescaped(out, bytes_of(link.ptr, address_len));
    buf_add_char(out, ')');
}

static void add_slack_text(struct buf *out, struct bytes text)
{
    while (text.len > 0) {
        const uint8_t *open = memmem(text.ptr, text.len, "<http", strlen("<http"));
        const uint8_t *close = open == NULL ? NULL : memchr(open, '>', (size_t)(text.ptr + text.len - open));
        if (close == NULL) {
            add_unescaped(out, text);
            return;
        }
        add_unescaped(out, bytes_of(text.ptr, (size_t)(open - text.ptr)));
        add_slack_link(out, bytes_of(open + 1, (size_t)(close - open) - 1));
        text = bytes_of(close + 1, (size_t)(text.ptr + text.len - close) - 1);
    }
}

/* ---- lines ---- */

static void add_text(struct writer *writer, struct bytes text)
{
    if (writer->dialect == WEBHOOK_SLACK) {
        add_slack_text(&writer->text, text);
    } else if (text.len > 0) {
        buf_add_bytes(&writer->text, text);
    }
}

static void begin_line(struct writer *writer)
{
    if (writer->text.len > 0) {
        buf_add_char(&writer->text, '\n');
    }
}

static void add_line(struct writer *writer, struct bytes text)
{
    if (text.len > 0) {
        begin_line(writer);
        add_text(writer, text);
    }
}

static void add_title(struct writer *writer, struct bytes title, struct bytes address)
{
    if (title.len == 0) {
        return;
    }
    begin_line(writer);
    buf_add_str(&writer->text, address.len > 0 ? "**[" : "**");
    add_text(writer, title);
    if (address.len > 0) {
        buf_add_lit(&writer->text, "](");
        buf_add_bytes(&writer->text, address);
        buf_add_char(&writer->text, ')');
    }
    buf_add_lit(&writer->text, "**");
}

static void add_fields(struct writer *writer, const json_t *fields, const char *label)
{
    for (size_t i = 0; i < json_array_size(fields); i++) {
        const json_t *field = json_array_get(fields, i), *value = json_object_get(field, "value");
        begin_line(writer);
        add_text(writer, member(field, label));
        buf_add_str(&writer->text, member(field, label).len > 0 ? ": " : "");
        if (json_is_number(value)) {
            buf_printf(&writer->text, "%.15g", json_number_value(value));
        }
        add_text(writer, text_of(value));
    }
}

/* ---- payloads ---- */

static void add_lines(struct writer *writer, const json_t *texts)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        add_line(writer, text_of(json_array_get(texts, i)));
    }
}

static void add_blocks(struct writer *writer, const json_t *blocks)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *block = json_array_get(blocks, i);
        if (bytes_is(member(block, "type"), "header")) {
            add_title(writer, member(block, "text"), BYTES_NONE);
        } else {
            add_line(writer, member(block, "text"));
        }
        add_lines(writer, json_object_get(block, "fields"));
        if (bytes_is(member(block, "type"), "context")) {
            add_lines(writer, json_object_get(block, "elements"));
        }
    }
}

static void add_attachment(struct writer *writer, const json_t *attachment)
{
    size_t before = writer->text.len;
    add_line(writer, member(attachment, "pretext"));
    add_title(writer, member(attachment, "title"), member(attachment, "title_link"));
    add_line(writer, member(attachment, "text"));
    add_fields(writer, json_object_get(attachment, "fields"), "title");
    add_blocks(writer, json_object_get(attachment, "blocks"));
    if (writer->text.len == before) {
        add_line(writer, member(attachment, "fallback"));
    }
    add_line(writer, member(attachment, "footer"));
}

static void add_slack(struct writer *writer, const json_t *payload)
{
    const json_t *attachments = json_object_get(payload, "attachments");
    add_blocks(writer, json_object_get(payload, "blocks"));
    if (writer->text.len == 0) { /* beside blocks, it is only their summary */
        add_line(writer, member(payload, "text"));
    }
    for (size_t i = 0; i < json_array_size(attachments); i++) {
        add_attachment(writer, json_array_get(attachments, i));
    }
}

static void add_discord(struct writer *writer, const json_t *payload)
{
    const json_t *embeds = json_object_get(payload, "embeds");
    add_line(writer, member(payload, "content"));
    for (size_t i = 0; i < json_array_size(embeds); i++) {
        const json_t *embed = json_array_get(embeds, i);
        add_line(writer, member(json_object_get(embed, "author"), "name"));
        add_title(writer, member(embed, "title"), member(embed, "url"));
        add_line(writer, member(embed, "description"));
        add_fields(writer, json_object_get(embed, "fields"), "name");
        add_line(writer, member(embed, "footer"));
    }
}

static enum webhook_dialect dialect_of(const json_t *payload, bool is_form)
{
    size_t native = (json_object_get(payload, "text") != NULL) + (size_t)(json_object_get(payload, "nonce") != NULL);
    if (!json_is_object(payload) || (!is_form && json_object_size(payload) == native)) {
        return WEBHOOK_NATIVE;
    }
    bool is_discord = json_object_get(payload, "content") != NULL || json_object_get(payload, "embeds") != NULL;
    return is_discord && json_object_get(payload, "text") == NULL ? WEBHOOK_DISCORD : WEBHOOK_SLACK;
}

/* `curl -d` calls JSON a form, and both services take a form with the JSON in one member. */
static json_t *load(struct bytes content_type, struct bytes body, struct arena *arena, struct bytes *out_json)
{
    struct form form = {0};
    bool is_json =
        form_is_media_type(content_type, "application/json") || bytes_start_with(bytes_trim(body), BYTES_LIT("{"));
    if (!is_json && form_is_media_type(content_type, "application/x-www-form-urlencoded")) {
        form_decode_urlencoded(body, arena, &form);
    } else if (!is_json && form_decode_multipart(content_type, body, arena, &form) != OK) {
        form.len = 0;
    }
    struct bytes content = form_text(&form, "content");
    *out_json = is_json ? body : form_text(&form, form_find(&form, "payload") != NULL ? "payload" : "payload_json");
    if (out_json->len == 0) {
        return content.len == 0 ? NULL : json_pack("{s:s%}", "content", (const char *)content.ptr, content.len);
    }
    return json_loadb((const char *)out_json->ptr, out_json->len, 0, NULL);
}

enum webhook_dialect webhook_payload_read(struct bytes content_type, struct bytes body, struct arena *arena,
                                          struct bytes *out_json)
{
    json_t *payload = load(content_type, body, arena, out_json);
    struct writer writer = {.dialect = dialect_of(payload, !form_is_media_type(content_type, "application/json"))};
    if (writer.dialect != WEBHOOK_NATIVE) {
        struct buf json = {0};
        (writer.dialect == WEBHOOK_SLACK ? add_slack : add_discord)(&writer, payload);
        buf_add_char(&json, '{');
        if (writer.text.len > 0) {
            json_out_text(&json, "text", buf_bytes(&writer.text));
        }
        if (member(payload, "nonce").len > 0) {
            json_out_text(&json, "nonce", member(payload, "nonce"));
        }
        buf_add_char(&json, '}');
        *out_json = arena_copy(arena, buf_bytes(&json));
        buf_free(&json);
        buf_free(&writer.text);
    }
    json_decref(payload);
    return writer.dialect;
}
