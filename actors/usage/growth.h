/* What a command adds to an account's storage. */
#ifndef BELFRY_ACTORS_USAGE_GROWTH_H
#define BELFRY_ACTORS_USAGE_GROWTH_H

#include "actors/services/storage_usage.h"

struct usage_growth {
    enum usage_category category;
    int64_t bytes; /* an estimate; 0: the command is never refused for storage */
};

/* `size` is that of the encoded command, or of the item of a coalesced one, whose `in` is NULL. */
struct usage_growth usage_growth_of(uint8_t kind, uint8_t op, const void *in, size_t size);

#endif
