/* The order of stored keys, as bytes_cmp and LMDB's default have it, but inline and eight bytes at a time: a search
 * compares many short keys, for which the call of memcmp costs more than the comparison. */
#ifndef BELFRY_STORAGE_KEY_ORDER_H
#define BELFRY_STORAGE_KEY_ORDER_H

#include "node/base/endian.h"

static inline int key_order(struct bytes a, struct bytes b)
{
    size_t shared = a.len < b.len ? a.len : b.len;
    uint64_t x = 0, y = 0;
    if (shared < sizeof x) {
        for (size_t at = 0; at < shared && x == y; at++) {
            x = a.ptr[at];
            y = b.ptr[at];
        }
    } else {
        size_t last = shared - sizeof x, at = 0; /* the last word may overlap the one before */
        while (at < last && get_le(a.ptr + at, sizeof x) == get_le(b.ptr + at, sizeof x)) {
            at += sizeof x;
        }
        at = at < last ? at : last;
        x = get_be(a.ptr + at, sizeof x);
        y = get_be(b.ptr + at, sizeof x);
    }
    if (x != y) {
        return x < y ? -1 : 1;
    }
    return (a.len > b.len) - (a.len < b.len);
}

#endif
