/* Sets of nodes as bit masks, for the files that compute the layout. */
#ifndef BELFRY_CLUSTER_LAYOUT_MASKS_H
#define BELFRY_CLUSTER_LAYOUT_MASKS_H

#include <stdint.h>

static inline uint64_t bit(unsigned index)
{
    return UINT64_C(1) << index;
}

static inline unsigned count(uint64_t mask)
{
    return (unsigned)__builtin_popcountll(mask);
}

static inline unsigned first(uint64_t mask)
{
    return (unsigned)__builtin_ctzll(mask);
}

static inline uint64_t rest(uint64_t mask)
{
    return mask & (mask - 1);
}

#endif
