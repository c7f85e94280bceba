/* Durations and sizes as operators write them: 90s, 1h30m, 1.5GiB. A value is converted exactly or refused. */
#ifndef BELFRY_BASE_QUANTITY_H
#define BELFRY_BASE_QUANTITY_H

#include "node/base/bytes.h"

enum quantity_unit {
    QUANTITY_COUNT, /* a plain number */
    QUANTITY_US,
    QUANTITY_MS,
    QUANTITY_S,
    QUANTITY_DAYS,
    QUANTITY_BYTES,
    QUANTITY_KIB,
    QUANTITY_MIB
};

/* Returns the unit that ends a setting's name, as in backup-every-s or max_bytes. */
enum quantity_unit quantity_unit_of(struct bytes name);
/* Converts the text to a number of `unit` from min to max. A number without a unit already is in `unit`. On failure,
 * appends the reason to *why, unless that is NULL. */
bool quantity_parse(struct bytes text, enum quantity_unit unit, uint64_t min, uint64_t max, uint64_t *out,
                    struct buf *why) MUST_USE;

#endif
