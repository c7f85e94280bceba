/* Converts text to UTF-8. A text_decoder is iconv's own handle. */
#include "node/base/text_decoder.h"

#include <errno.h>
#include <iconv.h>

enum { SPARE_BYTES = 64 }; /* room for any one character, so each round makes progress */

struct text_decoder *text_decoder_open(const char *encoding)
{
    if (encoding[0] == 0) { /* iconv would take the locale's */
        return NULL;
    }
    iconv_t converter = iconv_open("UTF-8", encoding);
    return (intptr_t)converter == -1 ? NULL : converter;
}

void text_decoder_close(struct text_decoder *decoder)
{
    if (decoder != NULL) {
        (void)iconv_close(decoder);
    }
}

size_t text_decode(struct text_decoder *decoder, struct bytes raw, struct buf *out)
{
    char *from = (char *)(uintptr_t)raw.ptr; /* NOLINT(performance-no-int-to-ptr): iconv lacks a const */
    size_t left = raw.len;
    for (bool goes_on = true; goes_on;) {
        /* A last round without input flushes a letter that waits for its accent, as in Windows-1258. */
        bool is_last = left == 0;
        size_t capacity = left + SPARE_BYTES;
        char *start = (char *)buf_room(out, capacity), *to = start;
        bool has_failed = iconv(decoder, is_last ? NULL : &from, &left, &to, &capacity) == (size_t)-1;
        goes_on = has_failed ? errno == E2BIG : !is_last;
        out->len += (size_t)(to - start);
    }
    return raw.len - left;
}
