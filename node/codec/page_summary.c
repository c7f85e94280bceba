/* Reads a page's summary with Gumbo, an HTML5 parser. Debian 12 has Gumbo 0.10.1, whose upstream says that it is
 * unmaintained. Keep it sandboxed: only node/modules/scripts/sandbox.c may call page_summary_read. */
#include "node/codec/page_summary.h"

#include <errno.h>
#include <gumbo.h>
#include <iconv.h>

#include "node/base/text.h"

const struct field page_summary_fields[] = {FIELD_STRING(1, page_summary, title, 0, PAGE_TITLE_CHARS, 0),
                                            FIELD_STRING(2, page_summary, description, 0, PAGE_DESCRIPTION_CHARS, 0),
                                            FIELD_STRING(3, page_summary, site_name, 0, PAGE_SITE_CHARS, 0),
                                            FIELD_STRING(4, page_summary, image_url, 0, PAGE_URL_CHARS, 0), FIELDS_END};

/* The place of `word`, ignoring case, or the end of the text. */
static size_t find_nocase(struct bytes text, const char *word)
{
    size_t len = strlen(word);
    for (size_t at = 0; at + len <= text.len; at++) {
        if ((text.ptr[at] | 0x20) == (word[0] | 0x20) && bytes_is_nocase(bytes_of(text.ptr + at, len), word)) {
            return at;
        }
    }
    return text.len;
}

/* ---- encodings ---- */

static struct bytes find_charset(struct bytes text)
{
    size_t from = find_nocase(text, "charset=") + strlen("charset=");
    if (from >= text.len) {
        return BYTES_NONE;
    }
    from += text.ptr[from] == '"' || text.ptr[from] == '\'';
    size_t end = from;
    while (end < text.len && strchr("\"'; />", text.ptr[end]) == NULL) {
        end++;
    }
    return bytes_of(text.ptr + from, end - from);
}

/* Only these, so that a page cannot choose among all of iconv's modules. Browsers read some labels as a superset. */
static const char *const encodings[][2] = {{"iso-8859-1", "CP1252"},       {"latin1", "CP1252"},
                                           {"windows-1252", "CP1252"},     {"iso-8859-2", "ISO-8859-2"},
                                           {"iso-8859-15", "ISO-8859-15"}, {"iso-8859-7", "ISO-8859-7"},
                                           {"iso-8859-9", "CP1254"},       {"windows-1250", "CP1250"},
                                           {"windows-1251", "CP1251"},     {"windows-1253", "CP1253"},
                                           {"windows-1254", "CP1254"},     {"windows-1255", "CP1255"},
                                           {"windows-1256", "CP1256"},     {"windows-1257", "CP1257"},
                                           {"windows-874", "CP874"},       {"koi8-r", "KOI8-R"},
                                           {"koi8-u", "KOI8-U"},           {"shift_jis", "CP932"},
                                           {"euc-jp", "EUC-JP"},           {"euc-kr", "CP949"},
                                           {"gb2312", "GB18030"},          {"gbk", "GB18030"},
                                           {"gb18030", "GB18030"},         {"big5", "BIG5"}};

void *page_decoder_open(struct bytes content_type, struct bytes page)
{
    enum { PRESCAN_BYTES = 4096 };
    struct bytes label = find_charset(content_type);
    if (label.len == 0) {
        label = find_charset(bytes_of(page.ptr, page.len < PRESCAN_BYTES ? page.len : PRESCAN_BYTES));
    }
    for (size_t i = 0; i < ARRAY_LEN(encodings) && !bytes_start_with(page, BYTES_LIT("\xef\xbb\xbf")); i++) {
        if (bytes_is_nocase(label, encodings[i][0])) {
            iconv_t decoder = iconv_open("UTF-8", encodings[i][1]);
            return (intptr_t)decoder == -1 ? NULL : decoder;
        }
    }
    return NULL;
}

void page_decoder_close(void *decoder)
{
    if (decoder != NULL) {
        (void)iconv_close(decoder);
    }
}

/* Bytes that are invalid in the encoding are skipped. */
static void decode(iconv_t decoder, struct bytes page, struct buf *out)
{
    size_t room = 3 * page.len + 4, left = page.len;
    char *from = (char *)(uintptr_t)page.ptr; /* NOLINT(performance-no-int-to-ptr): iconv lacks a const */
    char *to = (char *)buf_room(out, room);
    while (left > 0 && iconv(decoder, &from, &left, &to, &room) == (size_t)-1 && errno == EILSEQ && left > 0) {
        from++;
        left--;
    }
    out->len = (size_t)(to - (char *)out->ptr);
}

/* ---- the document ---- */

enum part { TITLE, DESCRIPTION, SITE_NAME, IMAGE_URL, PARTS };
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

/* Keeps the first text, as one line. One that is too long ends with an ellipsis. */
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
        room -= 1 + has_gap;
        if (room < 1) {
            buf_add_lit(out, "…");
            out->len = part == IMAGE_URL ? 0 : out->len;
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

static void read_element(const GumboElement *element, struct findings *found)
{
    if (element->tag == GUMBO_TAG_TITLE && element->tag_namespace == GUMBO_NAMESPACE_HTML &&
        element->children.length > 0) {
        const GumboNode *text = element->children.data[0];
        keep_line(&found->texts[TITLE][RANKS - 1], text->type == GUMBO_NODE_TEXT ? text->v.text.text : "", TITLE);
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

static struct bytes best(const struct findings *found, enum part part)
{
    size_t rank = 0;
    while (rank + 1 < RANKS && found->texts[part][rank].len == 0) {
        rank++;
    }
    return buf_bytes(&found->texts[part][rank]);
}

#define SUMMARY_SET(member, part) \
    FIELD_SET(page_summary_fields, &summary, struct page_summary, member, best(&found, part))

/* Most pages have all in their head, which is a small part of them. */
void page_summary_read(void *decoder, struct bytes page, struct buf *out)
{
    struct findings found = {0};
    struct page_summary summary = {0};
    struct buf decoded = {0};
    if (decoder != NULL) {
        decode(decoder, page, &decoded);
        page = buf_bytes(&decoded);
    }
    size_t head_len = find_nocase(page, "</head>");
    read_document(bytes_of(page.ptr, head_len), &found);
    if (best(&found, TITLE).len == 0 && head_len < page.len) {
        read_document(page, &found);
    }
    SUMMARY_SET(title, TITLE);
    SUMMARY_SET(description, DESCRIPTION);
    SUMMARY_SET(site_name, SITE_NAME);
    SUMMARY_SET(image_url, IMAGE_URL);
    field_pack(out, page_summary_fields, &summary);
    for (size_t i = 0; i < (size_t)PARTS * RANKS; i++) {
        buf_free(&found.texts[i / RANKS][i % RANKS]);
    }
    buf_free(&decoded);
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
           is_line(out->image_url, PAGE_URL_CHARS);
}
