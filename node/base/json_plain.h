/* Finds the end of a run of bytes that stand for themselves in a JSON string, for reading and for writing. */
#ifndef BELFRY_BASE_JSON_PLAIN_H
#define BELFRY_BASE_JSON_PLAIN_H

#include <endian.h>

#include "node/base/bytes.h"

/* Returns the length of the longest prefix without a control character, quote, backslash or DEL. It reads 16 bytes at
 * a time with the compiler's vector extension (SSE2, NEON), and never reads outside the text. */
static inline size_t json_plain_prefix(struct bytes text)
{
    typedef uint8_t block __attribute__((vector_size(16)));
    typedef uint64_t halves __attribute__((vector_size(16)));
    size_t at = 0;
    if (text.len < sizeof(block)) {
        while (at < text.len && text.ptr[at] >= 0x20 && text.ptr[at] != '"' && text.ptr[at] != '\\' &&
               text.ptr[at] != 0x7f) {
            at++;
        }
        return at;
    }
    const size_t last = text.len - sizeof(block);
    for (;;) {
        block bytes;
        memcpy(&bytes, text.ptr + at, sizeof bytes);
        halves found = (halves)(((bytes & 0xe0) == 0) | (bytes == '"') | (bytes == '\\') | (bytes == 0x7f));
        if ((found[0] | found[1]) != 0) {
            size_t half = found[0] == 0;
            return at + 8 * half + (size_t)__builtin_ctzll(le64toh(half ? found[1] : found[0])) / 8;
        }
        at += sizeof(block);
        if (UNLIKELY(at > last)) {
            if (at == text.len) {
                return at;
            }
            at = last; /* overlaps the block before */
        }
    }
}

#endif
