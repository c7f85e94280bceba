/* The one place that turns bytes of another encoding into UTF-8, with iconv.
 * The caller names the encoding, which the user or the input has declared. Nothing is guessed: the same bytes are valid
 * in many encodings, and a wrong guess stores garbled names without an error. */
#ifndef BELFRY_BASE_TEXT_DECODER_H
#define BELFRY_BASE_TEXT_DECODER_H

#include "node/base/bytes.h"

struct text_decoder;

/* Returns NULL if iconv does not know the encoding. It may open files of the C library. */
struct text_decoder *text_decoder_open(const char *encoding);
/* Takes NULL too. */
void text_decoder_close(struct text_decoder *decoder);
/* Appends UTF-8 up to the first invalid or incomplete character, and returns how many bytes of `raw` it has read. It
 * makes no system call but for memory. glibc lets code points above U+10FFFF through, so check the result. */
size_t text_decode(struct text_decoder *decoder, struct bytes raw, struct buf *out) MUST_USE;

#endif
