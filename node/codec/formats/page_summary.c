/* Reads a page's summary with Gumbo, an HTML5 parser. Debian 12 has Gumbo 0.10.1, whose upstream says that it is
 * unmaintained. Keep it sandboxed: only node/modules/scripts/sandbox.c may call page_summary_read. */
#include "node/codec/formats/page_summary.h"

#include <gumbo.h>

#include "node/base/text.h"
#include "node/codec/formats/html_prescan.h"
#include "node/codec/formats/html_references.h"
#include "node/codec/formats/page_encoding.h"
#include "node/codec/json_parse.h"

const struct field page_summary_fields[] = {FIELD_STRING(1, page_summary, title, 0, PAGE_TITLE_CHARS, 0),
                                            FIELD_STRING(2, page_summary, description, 0, PAGE_DESCRIPTION_CHARS, 0),
                                            FIELD_STRING(3, page_summary, site_name, 0, PAGE_SITE_CHARS, 0),
                                            FIELD_STRING(4, page_summary, image_url, 0, PAGE_URL_CHARS, 0),
                                            FIELD_STRING(5, page_summary, base_url, 0, PAGE_URL_CHARS, 0),
                                            FIELD_STRING(6, page_summary, oembed_url, 0, PAGE_URL_CHARS, 0),
                                            FIELD_STRING(7, page_summary, author, 0, PAGE_AUTHOR_CHARS, 0),
                                            FIELDS_END};

enum part { TITLE, DESCRIPTION, SITE_NAME, IMAGE_URL, BASE_URL, OEMBED_URL, AUTHOR, PARTS };
enum { RANKS = 3 };
/* The first that a page has counts. */
static const char *const properties[PARTS][RANKS] = {
    [TITLE] = {"og:title", "twitter:title", NULL},
    [DESCRIPTION] = {"og:description", "twitter:description", "description"},
    [SITE_NAME] = {"og:site_name", "application-name", NULL},
    [IMAGE_URL] = {"og:image", "og:image:url", "twitter:image"}};

struct findings {
    struct buf texts[PARTS][RANKS];
};

static size_t char_len(struct bytes text, size_t at)
{
    size_t len = 1;
    while (at + len < text.len && (text.ptr[at + len] & 0xc0) == 0x80) {
        len++;
    }
    return len;
}

/* Keeps the first text, as one line. One that is too long ends with an ellipsis. One with bytes that did
 * not convert is left out, since it would be shown garbled. */
static void keep_line(struct buf *out, const char *value, enum part part)
{
    struct bytes text = bytes_str(value);
    int64_t room = page_summary_fields[part].max;
    bool has_gap = false;
    if (out->len > 0) {
        return;
    }
    text.len = text_utf8_prefix(text);
    for (size_t at = 0, len; at < text.len; at += len) {
        len = char_len(text, at);
        if (text.ptr[at] <= ' ' || text_has_controls(bytes_of(text.ptr + at, len))) {
            has_gap = out->len > 0;
            continue;
        }
        if (bytes_is(bytes_of(text.ptr + at, len), PAGE_UNREADABLE)) {
            out->len = 0;
            return;
        }
        room -= 1 + has_gap;
        if (room < 1) {
            buf_add_lit(out, "…");
            out->len = part == IMAGE_URL || part == BASE_URL || part == OEMBED_URL ? 0 : out->len;
            return;
        }
        buf_add_str(out, has_gap ? " " : "");
        buf_add(out, text.ptr + at, len);
        has_gap = false;
    }
}

static const char *attribute(const GumboElement *element, const char *name)
{
    const GumboAttribute *found = gumbo_get_attribute(&element->attributes, name);
    return found != NULL ? found->value : "";
}

static bool is_oembed_type(struct bytes type)
{
    return bytes_is_nocase(type, "application/json+oembed") || bytes_is_nocase(type, "text/json+oembed");
}

static void read_element(const GumboElement *element, struct findings *found)
{
    if (element->tag == GUMBO_TAG_TITLE && element->tag_namespace == GUMBO_NAMESPACE_HTML &&
        element->children.length > 0) {
        const GumboNode *text = element->children.data[0];
        keep_line(&found->texts[TITLE][RANKS - 1], text->type == GUMBO_NODE_TEXT ? text->v.text.text : "", TITLE);
    }
    if (element->tag == GUMBO_TAG_BASE) {
        keep_line(&found->texts[BASE_URL][0], attribute(element, "href"), BASE_URL);
    }
    if (element->tag == GUMBO_TAG_LINK && is_oembed_type(bytes_str(attribute(element, "type")))) {
        keep_line(&found->texts[OEMBED_URL][0], attribute(element, "href"), OEMBED_URL);
    }
    for (size_t i = 0; i < (size_t)PARTS * RANKS && element->tag == GUMBO_TAG_META; i++) {
        const char *property = properties[i / RANKS][i % RANKS];
        if (property != NULL && (strcasecmp(attribute(element, "property"), property) == 0 ||
                                 strcasecmp(attribute(element, "name"), property) == 0)) {
            keep_line(&found->texts[i / RANKS][i % RANKS], attribute(element, "content"), (enum part)(i / RANKS));
        }
    }
}

static void read_node(const GumboNode *node, unsigned depth, struct findings *found)
{
    enum { DEPTH_MAX = 16 };
    if (node->type != GUMBO_NODE_ELEMENT || depth > DEPTH_MAX) {
        return;
    }
    read_element(&node->v.element, found);
    for (unsigned i = 0; i < node->v.element.children.length; i++) {
        read_node(node->v.element.children.data[i], depth + 1, found);
    }
}

static void read_document(struct bytes html, struct findings *found)
{
    GumboOptions options = kGumboDefaultOptions;
    options.max_errors = 0;
    GumboOutput *output = gumbo_parse_with_options(&options, html.len > 0 ? (const char *)html.ptr : "", html.len);
    read_node(output->root, 0, found);
    gumbo_destroy_output(&options, output);
}

/* Parses only the <meta> tags and the oEmbed link, because a large body could exhaust the parser's time. */
static void read_meta_tags(struct bytes html, struct findings *found)
{
    enum { TAGS_BYTES_MAX = 64 * 1024 };
    struct buf tags = {0};
    struct bytes tag;
    for (struct bytes rest = html; tags.len == 0 && html_next_tag(&rest, "link", &tag);) {
        if (is_oembed_type(html_attribute(tag, "type")) && tag.len <= TAGS_BYTES_MAX) {
            buf_add_bytes(&tags, tag);
        }
    }
    while (html_next_tag(&html, "meta", &tag)) {
        bool is_named = html_attribute(tag, "property").len > 0 || html_attribute(tag, "name").len > 0;
        if (is_named && tags.len + tag.len <= TAGS_BYTES_MAX) {
            buf_add_bytes(&tags, tag);
        }
    }
    read_document(buf_bytes(&tags), found);
    buf_free(&tags);
}

static struct bytes best(const struct findings *found, enum part part)
{
    size_t rank = 0;
    while (rank + 1 < RANKS && found->texts[part][rank].len == 0) {
        rank++;
    }
    return buf_bytes(&found->texts[part][rank]);
}

#define SUMMARY_SET(member, part) \
    FIELD_SET(page_summary_fields, &summary, struct page_summary, member, best(found, part))

static void pack_and_free(struct findings *found, struct buf *out)
{
    struct page_summary summary = {0};
    SUMMARY_SET(title, TITLE);
    SUMMARY_SET(description, DESCRIPTION);
    SUMMARY_SET(site_name, SITE_NAME);
    SUMMARY_SET(image_url, IMAGE_URL);
    SUMMARY_SET(base_url, BASE_URL);
    SUMMARY_SET(oembed_url, OEMBED_URL);
    SUMMARY_SET(author, AUTHOR);
    field_pack(out, page_summary_fields, &summary);
    for (size_t i = 0; i < (size_t)PARTS * RANKS; i++) {
        buf_free(&found->texts[i / RANKS][i % RANKS]);
    }
}

/* Most pages have all in their head, which is a small part of them. */
void page_summary_read(void *decoder, struct bytes page, struct buf *out)
{
    struct findings found = {0};
    struct buf decoded = {0};
    if (decoder != NULL) {
        page_decode(decoder, page, &decoded);
        page = buf_bytes(&decoded);
    }
    size_t head_len = html_find(page, "</head>");
    read_document(bytes_of(page.ptr, head_len), &found);
    read_meta_tags(page, &found);
    if (best(&found, TITLE).len == 0 && head_len < page.len) {
        read_document(page, &found);
    }
    pack_and_free(&found, out);
    buf_free(&decoded);
}

static const char *string_member(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

/* WordPress writes character references into its JSON. If one of a title is unknown here, the page's own title stays.
 */
static void keep_decoded(struct buf *out, const char *value, enum part part)
{
    struct buf text = {0};
    if (html_references_decode(value, &text) || part != TITLE) {
        buf_add_char(&text, 0);
        keep_line(out, (const char *)text.ptr, part);
    }
    buf_free(&text);
}

void page_summary_read_oembed(struct bytes json, struct buf *out)
{
    struct findings found = {0};
    json_t *object = json_parse(json, JSON_DECODE_INT_AS_REAL, NULL);
    keep_decoded(found.texts[TITLE], string_member(object, "title"), TITLE);
    keep_decoded(found.texts[AUTHOR], string_member(object, "author_name"), AUTHOR);
    keep_decoded(found.texts[SITE_NAME], string_member(object, "provider_name"), SITE_NAME);
    keep_line(found.texts[IMAGE_URL], string_member(object, "thumbnail_url"), IMAGE_URL);
    if (strcmp(string_member(object, "type"), "photo") == 0) {
        keep_line(found.texts[IMAGE_URL], string_member(object, "url"), IMAGE_URL);
    }
    json_decref(object);
    pack_and_free(&found, out);
}

static bool is_line(struct bytes text, size_t chars_max)
{
    return text_utf8_prefix(text) == text.len && text_chars(text) <= chars_max && !text_has_controls(text);
}

bool page_summary_unpack(struct bytes packed, struct page_summary *out)
{
    *out = (struct page_summary){0};
    return field_unpack(page_summary_fields, packed, out) == OK && is_line(out->title, PAGE_TITLE_CHARS) &&
           is_line(out->description, PAGE_DESCRIPTION_CHARS) && is_line(out->site_name, PAGE_SITE_CHARS) &&
           is_line(out->image_url, PAGE_URL_CHARS) && is_line(out->base_url, PAGE_URL_CHARS) &&
           is_line(out->oembed_url, PAGE_URL_CHARS) && is_line(out->author, PAGE_AUTHOR_CHARS);
}
