/* Buffers for libraries that want a 0 behind a text. */
#ifndef BELFRY_BASE_C_STRING_H
#define BELFRY_BASE_C_STRING_H

#include "node/base/bytes.h"

/* Appends the text and a 0. */
static inline void buf_add_c_string(struct buf *buf, struct bytes text)
{
    buf_add_bytes(buf, text);
    buf_add_char(buf, 0);
}

#endif
