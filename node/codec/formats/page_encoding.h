/* Determines a web page's character encoding, and converts the page to UTF-8. */
#ifndef BELFRY_CODEC_PAGE_ENCODING_H
#define BELFRY_CODEC_PAGE_ENCODING_H

#include "node/base/text_decoder.h"

/* Stands for each byte that does not fit the page's encoding. The HTML parser writes the same for invalid UTF-8. */
#define PAGE_UNREADABLE "\ufffd"

/* Returns a decoder for the encoding in Content-Type, or else in the page. NULL: the page is UTF-8, or declares
 * nothing. It may open files of the C library. */
struct text_decoder *page_decoder_open(struct bytes content_type, struct bytes page);
/* Appends the page as UTF-8. It makes no system call but for memory. */
void page_decode(struct text_decoder *decoder, struct bytes page, struct buf *out);

#endif
