/* Finds the JSON in the body of an incoming webhook, and hands it to the reader of its service. */
#include "node/codec/formats/webhook_payload.h"

#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/codec/formats/form.h"
#include "node/codec/formats/webhook_markup.h"

#define REPLACEMENT "\uFFFD"

static bool has(const json_t *payload, const char *name)
{
    return json_object_get(payload, name) != NULL;
}

static enum webhook_dialect guess_dialect(const json_t *payload, bool is_form)
{
    size_t native = (size_t)has(payload, "text") + (size_t)has(payload, "nonce");
    if (!is_form && json_object_size(payload) == native) {
        return WEBHOOK_NATIVE;
    }
    bool has_slack_parts = has(payload, "blocks") || has(payload, "attachments");
    bool is_discord = has(payload, "content") || has(payload, "embeds") ||
                      (!has_slack_parts && (has(payload, "components") || has(payload, "poll")));
    return is_discord && !has(payload, "text") ? WEBHOOK_DISCORD : WEBHOOK_SLACK;
}

/* Whether the text has an escaped surrogate at `at`: a high one, \uD800 to \uDBFF, or a low one. */
static bool is_surrogate(struct bytes json, size_t at, bool is_high)
{
    if (at + strlen("\\uD800") > json.len || json.ptr[at] != '\\' || json.ptr[at + 1] != 'u' ||
        text_hex_digit(json.ptr[at + 2]) != 0xd) {
        return false;
    }
    int digit = text_hex_digit(json.ptr[at + 3]);
    return is_high ? digit >= 0x8 && digit <= 0xb : digit >= 0xc;
}

/* Shell scripts put line breaks into strings, and tools cut texts in the middle of a character. */
static void repair_strings(struct bytes json, struct buf *out)
{
    const size_t escape_len = strlen("\\uD800");
    size_t valid_end = 0;
    bool is_string = false;
    for (size_t at = 0, len; at < json.len; at += len) {
        uint8_t c = json.ptr[at];
        if (at >= valid_end) {
            valid_end = at + text_utf8_prefix(bytes_of(json.ptr + at, json.len - at));
        }
        len = c == '\\' && at + 1 < json.len ? 2 : 1;
        if (is_surrogate(json, at, true) && is_surrogate(json, at + escape_len, false)) {
            len = 2 * escape_len;
            buf_add(out, json.ptr + at, len);
        } else if (at == valid_end || is_surrogate(json, at, true) || is_surrogate(json, at, false)) {
            len = at == valid_end ? 1 : escape_len;
            buf_add_lit(out, REPLACEMENT);
        } else if (is_string && c < ' ') {
            buf_printf(out, "\\u%04x", c);
        } else {
            buf_add(out, json.ptr + at, len);
            is_string = is_string != (c == '"');
        }
    }
}

static json_t *parse(struct bytes json, bool repairs)
{
    const size_t flags = JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;
    json_t *payload = json_loadb((const char *)json.ptr, json.len, flags, NULL);
    if (payload == NULL && repairs) {
        struct buf repaired = {0};
        repair_strings(json, &repaired);
        payload = json_loadb((const char *)repaired.ptr, repaired.len, flags, NULL);
        buf_free(&repaired);
    }
    return payload;
}

/* `curl -d` calls JSON a form, and both services take a form with the JSON in one member. */
static struct bytes find_json(struct bytes content_type, struct bytes body, struct arena *arena, struct form *form)
{
    size_t start = 0;
    while (start < body.len && body.ptr[start] <= ' ') {
        start++;
    }
    if (form_is_media_type(content_type, "application/json") || (start < body.len && body.ptr[start] == '{')) {
        return body;
    }
    if (form_is_media_type(content_type, "application/x-www-form-urlencoded")) {
        form_decode_urlencoded(body, arena, form);
    } else if (form_decode_multipart(content_type, body, arena, form) != OK) {
        form->len = 0;
    }
    const struct form_member *member = form_find(form, form_find(form, "payload") != NULL ? "payload" : "payload_json");
    return member != NULL ? member->text : BYTES_NONE;
}

/* Files are not stored. Their names tell the reader that there were some. */
static void add_file_names(struct webhook_writer *writer, const struct form *form)
{
    writer->out.is_muted = true;
    for (size_t i = 0; i < form->len; i++) {
        const struct form_member *file = &form->members[i];
        if (file->type == FORM_FILE && !bytes_start_with(file->name, BYTES_LIT("payload"))) {
            markdown_line(&writer->out);
            buf_add_lit(&writer->out.text, "(file not stored: ");
            markdown_literal(&writer->out, bytes_of(file->file_name.ptr, text_utf8_prefix(file->file_name)));
            buf_add_char(&writer->out.text, ')');
        }
    }
}

static void convert(const json_t *json, const struct form *form, struct webhook_writer *writer,
                    struct webhook_payload *payload)
{
    struct buf *text = &writer->out.text;
    (payload->dialect == WEBHOOK_SLACK ? webhook_slack_payload : webhook_discord_payload)(writer, json);
    if (writer->is_exact || text->len == 0) {
        add_file_names(writer, form);
    }
    while (text->len > 1 && text->ptr[text->len - 1] == '\n') {
        text->len--;
    }
    payload->text = arena_copy(writer->arena, buf_bytes(text));
    payload->nonce = arena_copy(writer->arena, webhook_member(writer, json, "nonce"));
    buf_free(text);
}

struct webhook_payload webhook_payload_read(enum webhook_dialect dialect, struct bytes content_type, struct bytes body,
                                            struct arena *arena)
{
    struct form form = {0};
    struct webhook_payload payload = {.json = find_json(content_type, body, arena, &form)};
    struct webhook_writer writer = {.arena = arena, .is_exact = dialect != WEBHOOK_NATIVE};
    struct bytes content = form_text(&form, "content");
    json_t *json = NULL;
    payload.is_too_large = payload.json.len + content.len > (size_t)LIMIT_BODY_BYTES;
    if (payload.is_too_large) {
        return payload;
    }
    if (payload.json.len > 0) {
        json = parse(payload.json, writer.is_exact);
    } else if (content.len > 0 || (dialect == WEBHOOK_DISCORD && form.len > 0)) {
        json = json_pack("{s:s%}", "content", content.len > 0 ? (const char *)content.ptr : "", content.len);
    }
    if (json_is_object(json)) {
        bool is_form = !form_is_media_type(content_type, "application/json");
        payload.dialect = writer.is_exact ? dialect : guess_dialect(json, is_form);
    }
    if (payload.dialect != WEBHOOK_NATIVE) {
        convert(json, &form, &writer, &payload);
    }
    json_decref(json);
    return payload;
}
