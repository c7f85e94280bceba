/* Finds and repairs rows that disagree with other partitions: see consistency.md. */
#ifndef BELFRY_ACTORS_CONSISTENCY_H
#define BELFRY_ACTORS_CONSISTENCY_H

#include "actors/shared/cross_check.h"
#include "node/base/limits.h"

extern const struct kind consistency_kind;
extern const struct cross_check *const cross_checks[]; /* NULL-terminated */

/* Never reused. */
enum { KIND_CONSISTENCY = 62 };
enum { CONSISTENCY_REPAIR = 1 };

/* A position in a pass over one partition. A pass begins with only `partition` set. */
struct consistency_cursor {
    unsigned partition;
    unsigned check; /* in cross_checks; the pass ends at its NULL */
    size_t key_len;
    uint8_t key[LIMIT_KEY_BYTES]; /* of the last row that was checked */
};

/* The state of CONSISTENCY_REPAIR, which checks one batch and repairs at most one row. Its input is a cursor. Its reply
 * is that of the repair. */
struct consistency_batch {
    struct consistency_cursor next;
    struct cross_row faulty;
    enum err skipped; /* why a row was passed over, so that the pass must be repeated; or OK */
};

#endif
