/* Rows that expire in the order of an index. Commands that add such rows erase a few old ones, and an alarm erases the
 * rest (actors/expiry/expiry.md). */
#ifndef BELFRY_ACTORS_SHARED_EXPIRING_H
#define BELFRY_ACTORS_SHARED_EXPIRING_H

#include "node/base/rows.h"

struct expiring {
    uint8_t index; /* a table whose first row expires first */
    size_t key_len_min;
    int64_t (*expires_ms)(struct bytes key); /* the first now_ms at which it is expired */
    /* Erases a row of the index, and what it stands for. Adds the size of the latter to *bytes. NULL: the row
     * stands for nothing else. */
    enum err (*erase)(struct rows *rows, struct bytes key, size_t *bytes);
    /* Only of a table that is its own index. */
    const char *from; /* earlier keys are not part of it */
    int64_t lag_ms;   /* a later row may expire so long before the first */
    int64_t (*row_expires_ms)(struct bytes key, struct bytes value); /* in place of expires_ms */
};

/* When the oldest row expires; INT64_MAX: there is none. */
int64_t expiring_next_ms(const struct expiring *expiring, struct rows *rows);
/* Erases expired rows, until either limit is reached. */
enum err expiring_erase(const struct expiring *expiring, struct rows *rows, int64_t now_ms, unsigned rows_max,
                        size_t bytes_max) MUST_USE;

#endif
