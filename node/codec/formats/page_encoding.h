/* Determines a web page's character encoding, and converts the page to UTF-8. */
#ifndef BELFRY_CODEC_PAGE_ENCODING_H
#define BELFRY_CODEC_PAGE_ENCODING_H

#include "node/base/bytes.h"

/* Returns a converter from the page's encoding, or NULL for UTF-8. It may open files of the C library. */
void *page_decoder_open(struct bytes content_type, struct bytes page);
void page_decoder_close(void *decoder);
/* Appends the page as UTF-8, with U+FFFD for each invalid byte. It makes no system call but for memory. */
void page_decode(void *decoder, struct bytes page, struct buf *out);

#endif
