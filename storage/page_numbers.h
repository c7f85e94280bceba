/* Reads the numbers in LMDB's pages, which are in the machine's byte order and may be unaligned. */
#ifndef BELFRY_STORAGE_PAGE_NUMBERS_H
#define BELFRY_STORAGE_PAGE_NUMBERS_H

#include <stdint.h>
#include <string.h>

static inline uint64_t get64(const uint8_t *at)
{
    uint64_t value;
    memcpy(&value, at, sizeof value);
    return value;
}

static inline uint32_t get32(const uint8_t *at)
{
    uint32_t value;
    memcpy(&value, at, sizeof value);
    return value;
}

static inline uint16_t get16(const uint8_t *at)
{
    uint16_t value;
    memcpy(&value, at, sizeof value);
    return value;
}

#endif
