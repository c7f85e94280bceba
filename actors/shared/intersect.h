/* Intersects indexes whose keys are a prefix and an id (a leapfrog join). It seeks about as often in each index as the
 * shortest one has rows. */
#ifndef BELFRY_ACTORS_SHARED_INTERSECT_H
#define BELFRY_ACTORS_SHARED_INTERSECT_H

#include "node/base/id.h"
#include "node/base/rows.h"

struct id_index {
    struct rows *rows;
    uint8_t table;
    struct bytes prefix;
};

/* Moves *id to the next greater id that all indexes have; begin with none. Errors: ERR_NOT_FOUND at the end. */
enum err intersect_next(const struct id_index *indexes, size_t len, struct id *id) MUST_USE;

#endif
