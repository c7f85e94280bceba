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

/* The bytes with which both keys begin. */
static inline struct bytes key_shared_prefix(struct bytes a, struct bytes b)
{
    const size_t shorter = a.len < b.len ? a.len : b.len, word = sizeof(uint64_t);
    size_t len = 0;
    while (len + word <= shorter && get_le(a.ptr + len, word) == get_le(b.ptr + len, word)) {
        len += word;
    }
    while (len < shorter && a.ptr[len] == b.ptr[len]) {
        len++;
    }
    return bytes_of(a.ptr, len);
}

/* Whether the key begins with the prefix, or would after a flip of one bit. */
static inline bool key_is_near(struct bytes key, struct bytes prefix)
{
    if (key.len < prefix.len) {
        return false;
    }
    const size_t at = key_shared_prefix(key, prefix).len;
    if (at == prefix.len) {
        return true;
    }
    const unsigned flips = key.ptr[at] ^ prefix.ptr[at];
    return (flips & (flips - 1)) == 0 && memcmp(key.ptr + at + 1, prefix.ptr + at + 1, prefix.len - at - 1) == 0;
}

#endif
