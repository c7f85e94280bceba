/* Builds indexes over data that is older than they are: see backfill.md. */
#ifndef BELFRY_ACTORS_BACKFILL_H
#define BELFRY_ACTORS_BACKFILL_H

#include "actors/kind.h"

extern const struct kind backfill_kind;

/* Never reused. */
enum { KIND_BACKFILL = 41 };
enum { BACKFILL_RUN = 1, BACKFILL_STEP = 32 };

struct backfill_step {
    struct fieldset set;
    int64_t table; /* of the index */
    int64_t rows;  /* of the source, at most */
};
extern const struct field backfill_step_fields[];

#endif
