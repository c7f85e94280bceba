/* Turns the content, embeds, components and poll of a Discord message into Markdown. */
#include "node/base/when.h"
#include "node/codec/formats/webhook_markup.h"

#define MEMBER(object, name) webhook_member(writer, object, name)

static void add_line(struct webhook_writer *writer, struct bytes text)
{
    markdown_line(&writer->out);
    webhook_discord_text(writer, text);
}

/* Returns where the line begins. */
static size_t add_link_line(struct webhook_writer *writer, struct bytes label, struct bytes url)
{
    markdown_line(&writer->out);
    size_t start = writer->out.text.len;
    webhook_discord_text(writer, bytes_trim(label));
    markdown_link(&writer->out, start, url);
    return start;
}

/* Takes RFC 3339, and also a space for its T, an offset such as +0000 or +00, and no offset for UTC. */
static bool parse_timestamp(struct bytes text, int64_t *out_ms)
{
    size_t time = WHEN_DAY_BYTES + 1, end = time;
    if (text.len <= time || text.len > (size_t)2 * WHEN_TEXT_BYTES) {
        return false;
    }
    while (end < text.len && strchr("0123456789:.", text.ptr[end]) != NULL) {
        end++;
    }
    struct bytes offset = bytes_trim(bytes_of(text.ptr + end, text.len - end));
    struct buf strict = {0};
    buf_add(&strict, text.ptr, end);
    strict.ptr[WHEN_DAY_BYTES] = 'T';
    if (offset.len == strlen("+0000") || offset.len == strlen("+00")) {
        const char *hours = (const char *)offset.ptr;
        buf_printf(&strict, "%.3s:%.2s", hours, offset.len == strlen("+00") ? "00" : hours + strlen("+00"));
    } else {
        buf_add_bytes(&strict, offset.len > 0 ? offset : BYTES_LIT("Z"));
    }
    bool is_valid = when_parse(buf_bytes(&strict), out_ms);
    buf_free(&strict);
    return is_valid;
}

/* A time in any other form is shown as it was sent. */
static void add_timestamp(struct webhook_writer *writer, struct bytes text)
{
    int64_t ms;
    markdown_line(&writer->out);
    if (parse_timestamp(text, &ms)) {
        markdown_time(&writer->out, ms / 1000);
    } else {
        markdown_literal(&writer->out, text);
    }
}

static void add_embed(struct webhook_writer *writer, const json_t *embed)
{
    static const char *const media[] = {"image", "thumbnail", "video"};
    const json_t *author = json_object_get(embed, "author"), *fields = json_object_get(embed, "fields");
    (void)add_link_line(writer, MEMBER(author, "name"), MEMBER(author, "url"));
    markdown_style(&writer->out, add_link_line(writer, MEMBER(embed, "title"), MEMBER(embed, "url")), "**");
    add_line(writer, MEMBER(embed, "description"));
    for (size_t i = 0; i < json_array_size(fields); i++) {
        struct bytes name = MEMBER(json_array_get(fields, i), "name");
        name = bytes_is(name, "\u200b") ? BYTES_NONE : name; /* the usual way to have none */
        add_line(writer, name);
        buf_add_str(&writer->out.text, name.len > 0 ? ": " : "");
        webhook_discord_text(writer, MEMBER(json_array_get(fields, i), "value"));
    }
    for (size_t i = 0; i < ARRAY_LEN(media); i++) {
        webhook_media(writer, BYTES_NONE, MEMBER(json_object_get(embed, media[i]), "url"));
    }
    add_line(writer, MEMBER(embed, "footer"));
    if (writer->is_exact) {
        add_timestamp(writer, bytes_trim(MEMBER(embed, "timestamp")));
    }
}

/* Adds a component or an array of them. Their members say all that is needed, whatever their type. */
static void add_component(struct webhook_writer *writer, const json_t *component, unsigned depth)
{
    static const char *const children[] = {"components", "accessory", "items"};
    if (depth > WEBHOOK_DEPTH_MAX || component == NULL) {
        return;
    }
    for (size_t i = 0; i < json_array_size(component); i++) {
        add_component(writer, json_array_get(component, i), depth + 1);
    }
    add_line(writer, MEMBER(component, "content"));
    (void)add_link_line(writer, MEMBER(component, "label"), MEMBER(component, "url"));
    webhook_media(writer, MEMBER(component, "description"), MEMBER(json_object_get(component, "media"), "url"));
    for (size_t i = 0; i < ARRAY_LEN(children); i++) {
        add_component(writer, json_object_get(component, children[i]), depth + 1);
    }
}

static void add_poll(struct webhook_writer *writer, const json_t *poll)
{
    const json_t *answers = json_object_get(poll, "answers");
    markdown_style(&writer->out, add_link_line(writer, MEMBER(poll, "question"), BYTES_NONE), "**");
    for (size_t i = 0; i < json_array_size(answers); i++) {
        add_line(writer, BYTES_LIT("- "));
        markdown_literal(&writer->out, MEMBER(json_array_get(answers, i), "poll_media"));
    }
}

static void mute_all(struct webhook_writer *writer)
{
    writer->mutes_names = writer->mutes_mentions = true;
    writer->users = NULL;
}

static void read_allowed_mentions(struct webhook_writer *writer, const json_t *payload)
{
    enum { SUPPRESS_NOTIFICATIONS = 1 << 12 };
    const json_t *allowed = json_object_get(payload, "allowed_mentions"), *parse = json_object_get(allowed, "parse");
    double flags = json_number_value(json_object_get(payload, "flags"));
    bool parses_users = !json_is_object(allowed);
    for (size_t i = 0; i < json_array_size(parse); i++) {
        parses_users = parses_users || bytes_is(webhook_text(writer, json_array_get(parse, i)), "users");
    }
    writer->mutes_names = writer->mutes_mentions = !parses_users;
    writer->users = json_object_get(allowed, "users");
    if (flags > 0 && flags <= UINT32_MAX && ((uint32_t)flags & SUPPRESS_NOTIFICATIONS) != 0) {
        mute_all(writer);
    }
}

void webhook_discord_payload(struct webhook_writer *writer, const json_t *payload)
{
    const json_t *embeds = json_object_get(payload, "embeds");
    read_allowed_mentions(writer, payload);
    if (writer->is_exact) {
        markdown_style(&writer->out, add_link_line(writer, MEMBER(payload, "thread_name"), BYTES_NONE), "**");
    }
    add_line(writer, MEMBER(payload, "content"));
    add_component(writer, json_object_get(payload, "components"), 0);
    if (writer->is_exact) { /* at Discord, mentions in embeds notify nobody */
        mute_all(writer);
    }
    for (size_t i = 0; i < json_array_size(embeds); i++) {
        add_embed(writer, json_array_get(embeds, i));
    }
    mute_all(writer);
    add_poll(writer, json_object_get(payload, "poll"));
}
