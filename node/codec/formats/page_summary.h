/* Finds what a link preview shows of a web page: its Open Graph or Twitter card properties, or else its title and
 * description. Anybody can write the page, so page_summary_read belongs in a confined process. */
#ifndef BELFRY_CODEC_PAGE_SUMMARY_H
#define BELFRY_CODEC_PAGE_SUMMARY_H

#include "node/codec/field.h"

enum { PAGE_TITLE_CHARS = 200, PAGE_DESCRIPTION_CHARS = 300, PAGE_SITE_CHARS = 100, PAGE_URL_CHARS = 2048 };
enum { PAGE_AUTHOR_CHARS = 100 };

/* Each text is one line without control characters. The URLs of the image and of the oEmbed document may be
 * relative to base_url, and that to the page's own. */
struct page_summary {
    struct fieldset set;
    struct bytes title, description, site_name, image_url, base_url, oembed_url, author;
};
extern const struct field page_summary_fields[];

/* Appends a packed summary; the decoder is that of page_encoding.h. It makes no system call but for memory, and its
 * time and memory have no bound. */
void page_summary_read(void *decoder, struct bytes page, struct buf *out);
/* Appends the packed summary of an oEmbed response in JSON, without its `html`. It needs no confined process. */
void page_summary_read_oembed(struct bytes json, struct buf *out);
/* Unpacks what another process has sent. False: page_summary_read cannot have written it. */
bool page_summary_unpack(struct bytes packed, struct page_summary *out) MUST_USE;

#endif
