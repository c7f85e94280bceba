/* Finds a message's first link, and responds with its preview to whoever may read the message. */
#include "actors/messages/link_preview.h"

#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/messages/mention_syntax.h"
#include "actors/services/rate_limit.h"
#include "node/base/text.h"
#include "node/base/words.h"
#include "node/codec/formats/markdown_out.h"

#define LIMIT_PREVIEW_REQUESTS 600 /* of an account, on a node in a minute: 429 */

enum preview_status { PREVIEW_OK, PREVIEW_NONE, PREVIEW_OFF };
static const char *const statuses[] = {"ok", "none", "off", NULL};

struct link_preview {
    struct fieldset set;
    int status;
    struct bytes url, title, description, site_name, author;
    bool has_image;
};
const struct field link_preview_fields[] = {
    FIELD_ENUM(1, link_preview, status, statuses, FIELD_REQUIRED),
    FIELD_STRING(2, link_preview, url, 0, PAGE_URL_CHARS, 0),
    FIELD_STRING(3, link_preview, title, 0, PAGE_TITLE_CHARS, 0),
    FIELD_STRING(4, link_preview, description, 0, PAGE_DESCRIPTION_CHARS, 0),
    FIELD_STRING(5, link_preview, site_name, 0, PAGE_SITE_CHARS, 0),
    FIELD_BOOL(6, link_preview, has_image, 0),
    {FIELD_AT(TYPE_STRING, 7, link_preview, author, 0), .max = PAGE_AUTHOR_CHARS, .since = OEMBED_SINCE},
    FIELDS_NAMED("LinkPreview")};
#define PREVIEW_SET(member, value) FIELD_SET(link_preview_fields, &preview, struct link_preview, member, value)

/* ---- the link ---- */

/* Returns the link up to a closing bracket that it has not opened. */
static struct bytes cut_at_bracket(struct bytes link, uint8_t opening, uint8_t closing)
{
    size_t len = 0;
    for (int open = 0; len < link.len && (link.ptr[len] != closing || open > 0); len++) {
        open += (link.ptr[len] == opening) - (link.ptr[len] == closing);
    }
    return bytes_of(link.ptr, len);
}

static bool ends_bare_link(struct bytes rest)
{
    return rest.ptr[0] >= 0xc0 && (words_is_punctuation(rest) || bytes_start_with(rest, BYTES_LIT("｜")));
}

/* As in the console, a link in running text ends at punctuation outside ASCII, and before the punctuation or emphasis
 * that follows it. The target in [label](target) ends only at its parenthesis. */
static struct bytes trim_link(struct bytes text, struct bytes link)
{
    size_t len = 0;
    link = cut_at_bracket(link, '(', ')');
    if (link.ptr - text.ptr >= 2 && memcmp(link.ptr - 2, "](", 2) == 0) {
        return link;
    }
    link = cut_at_bracket(cut_at_bracket(link, '[', ']'), '{', '}');
    while (len < link.len && !ends_bare_link(bytes_of(link.ptr + len, link.len - len))) {
        len++;
    }
    while (len > 0 && strchr(".,:;!?*_~'", link.ptr[len - 1]) != NULL) {
        len--;
    }
    return bytes_of(link.ptr, len);
}

/* Of a URL that ends the label of a link, the link's target. */
static struct bytes skip_label(struct bytes span)
{
    const uint8_t *mark = memmem(span.ptr, span.len, "](", strlen("]("));
    size_t from = mark == NULL ? 0 : (size_t)(mark - span.ptr) + strlen("](");
    return bytes_of(span.ptr + from, span.len - from);
}

/* No span is read twice, since any user chooses the text. */
struct bytes link_preview_url(struct bytes text)
{
    for (size_t at = 0; at < text.len;) {
        size_t end = mention_skip_verbatim(text, at);
        struct bytes span = bytes_of(text.ptr + at, end - at);
        bool is_link = markdown_url_end(span, 0) > 0 && (at == 0 || text.ptr[at - 1] != '<');
        if (is_link && markdown_url_end(skip_label(span), 0) > 0) {
            struct bytes link = trim_link(text, skip_label(span));
            return link.len <= PAGE_URL_CHARS && !text_has_controls(link) ? link : BYTES_NONE;
        }
        at = end > at ? end : at + 1;
    }
    return BYTES_NONE;
}

/* ---- the procedures ---- */

static enum err read_channel(struct procedure *p)
{
    const struct message_in *in = p->in;
    TRY(id_is_placed(in->id, p->partitions) ? OK : ERR_NOT_FOUND);
    procedure_read(p, id_partition(in->id));
    return OK;
}

/* Webhooks' messages have no previews: their links lead to internal tools, and Slack and Discord let senders forbid it.
 */
static enum err fetch_page(struct procedure *p)
{
    static const struct bucket_rate rate = {LIMIT_PREVIEW_REQUESTS, 60 * 1000000000LL};
    const struct message_in *in = p->in;
    struct link_preview_state *st = p->state;
    struct message message;
    struct id bucket = p->caller.account;
    TRY(message_find_readable(procedure_rows(p, id_partition(in->id)), p->arena, &p->caller, in->id, in->message,
                              &message));
    if (id_is_none(message.webhook) && procedure_fetches_links(p)) {
        st->page.url = link_preview_url(message.text);
    }
    if (st->page.url.len > 0) {
        bucket.b[0] ^= 0xff; /* not that of the account's other limits */
        TRY(procedure_limit(p, bucket, &rate));
        procedure_fetch_link(p, &st->page);
    }
    return OK;
}

static enum err fetch_oembed(struct procedure *p)
{
    struct link_preview_state *st = p->state;
    st->oembed = (struct link_fetch){.url = st->page.summary.oembed_url, .wanted = LINK_OEMBED};
    if (st->oembed.url.len > 0) {
        procedure_fetch_link(p, &st->oembed);
    }
    return OK;
}

static struct bytes or_else(struct bytes text, struct bytes fallback)
{
    return text.len > 0 ? text : fallback;
}

/* The oEmbed document describes the linked item, whereas a page that scripts fill in may describe only its site. */
static struct page_summary merged_summary(const struct link_preview_state *st)
{
    const struct page_summary *page = &st->page.summary, *oembed = &st->oembed.summary;
    return (struct page_summary){.title = or_else(oembed->title, page->title),
                                 .description = page->description,
                                 .site_name = or_else(page->site_name, oembed->site_name),
                                 .image_url = or_else(oembed->image_url, page->image_url),
                                 .author = oembed->author};
}

static enum err show_preview(struct procedure *p)
{
    const struct link_preview_state *st = p->state;
    const struct page_summary summary = merged_summary(st);
    struct link_preview preview = {0};
    PREVIEW_SET(status, procedure_fetches_links(p) ? PREVIEW_NONE : PREVIEW_OFF);
    if (summary.title.len + summary.author.len + summary.image_url.len > 0) {
        PREVIEW_SET(status, PREVIEW_OK);
        PREVIEW_SET(url, st->page.url);
        PREVIEW_SET(has_image, summary.image_url.len > 0);
    }
    if (summary.title.len > 0) {
        PREVIEW_SET(title, summary.title);
    }
    if (summary.author.len > 0) {
        PREVIEW_SET(author, summary.author);
    }
    if (preview.status == PREVIEW_OK && summary.description.len > 0) {
        PREVIEW_SET(description, summary.description);
    }
    if (preview.status == PREVIEW_OK && summary.site_name.len > 0) {
        PREVIEW_SET(site_name, summary.site_name);
    }
    reply_struct(p->reply, link_preview_fields, &preview);
    return OK;
}

static enum err fetch_image(struct procedure *p)
{
    struct link_preview_state *st = p->state;
    st->image = (struct link_fetch){.url = merged_summary(st).image_url, .wanted = LINK_IMAGE};
    TRY(st->image.url.len > 0 ? OK : ERR_NOT_FOUND);
    procedure_fetch_link(p, &st->image);
    return OK;
}

static enum err show_image(struct procedure *p)
{
    const struct link_preview_state *st = p->state;
    TRY(st->image.image_type != NULL ? OK : ERR_NOT_FOUND);
    p->reply->type = st->image.image_type;
    buf_add_bytes(&p->reply->body, st->image.image);
    return OK;
}

const struct step link_preview_steps[] = {{"read", read_channel, false},
                                          {"page", fetch_page, false},
                                          {"oembed", fetch_oembed, false},
                                          {"show", show_preview, false},
                                          {0}};
const struct step link_preview_image_steps[] = {{"read", read_channel, false},   {"page", fetch_page, false},
                                                {"oembed", fetch_oembed, false}, {"image", fetch_image, false},
                                                {"show", show_image, false},     {0}};
