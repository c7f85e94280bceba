/* The filter's bits, and folding it to the size that its channels need. */
#include "node/modules/remote_watch/followed.h"

#include "node/exec/reads/watch.h"

enum { HASHES = 2, BYTES_MIN = 32 };

/* Leaves out the bits that choose the slot. This is part of the peer protocol. */
static size_t bit_of(uint32_t hash, unsigned number, size_t len)
{
    return (number == 0 ? hash : hash * 0x9E3779B1U) / WATCH_SLOTS % (len * 8);
}

void followed_add(struct followed *followed, uint32_t hash)
{
    for (unsigned i = 0; i < HASHES; i++) {
        const size_t bit = bit_of(hash, i, FOLLOWED_BYTES_MAX);
        atomic_uchar *byte = &followed->recent[bit / 8];
        if ((atomic_load_explicit(byte, memory_order_relaxed) >> bit % 8 & 1) == 0) {
            atomic_fetch_or_explicit(byte, (uint8_t)(1U << bit % 8), memory_order_relaxed);
        }
    }
}

void followed_age(struct followed *followed)
{
    for (size_t i = 0; i < FOLLOWED_BYTES_MAX; i++) {
        followed->earlier[i] = atomic_exchange_explicit(&followed->recent[i], 0, memory_order_relaxed);
    }
}

void followed_pack(const struct followed *followed, struct buf *out)
{
    uint8_t bits[FOLLOWED_BYTES_MAX];
    size_t len = sizeof bits, count = 0;
    for (size_t i = 0; i < len; i++) {
        bits[i] = followed->earlier[i] | atomic_load_explicit(&followed->recent[i], memory_order_relaxed);
        count += bits[i] != 0 ? (size_t)__builtin_popcount(bits[i]) : 0;
    }
    while (len > BYTES_MIN && len / 2 >= count / HASHES) {
        len /= 2;
        for (size_t i = 0; i < len; i++) {
            bits[i] |= bits[len + i];
        }
    }
    buf_add(out, bits, len);
}

bool followed_has(struct bytes packed, uint32_t hash)
{
    for (unsigned i = 0; packed.len > 0 && i < HASHES; i++) {
        const size_t bit = bit_of(hash, i, packed.len);
        if ((packed.ptr[bit / 8] >> bit % 8 & 1) == 0) {
            return false;
        }
    }
    return true;
}
