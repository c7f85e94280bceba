/* Compares 16 bytes of a JSON text at a time, with the compiler's vector extension. */
#ifndef BELFRY_CODEC_JSON_BLOCK_H
#define BELFRY_CODEC_JSON_BLOCK_H

#include <endian.h>
#include <stdint.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

typedef uint8_t json_block __attribute__((vector_size(16)));

static inline json_block json_block_at(const uint8_t *at)
{
    json_block block;
    memcpy(&block, at, sizeof block);
    return block;
}

/* Turns the result of a comparison into one bit for each byte, the first byte's lowest. */
static inline uint64_t json_block_bits(json_block matches)
{
#ifdef __SSE2__
    return (unsigned)_mm_movemask_epi8((__m128i)matches);
#else
    const uint64_t own_bits = 0x8040201008040201, sum_of_bytes = 0x0101010101010101;
    uint64_t halves[2];
    memcpy(halves, &matches, sizeof halves);
    return ((le64toh(halves[0]) & own_bits) * sum_of_bytes >> 56) |
           ((le64toh(halves[1]) & own_bits) * sum_of_bytes >> 56 << 8);
#endif
}

#endif
