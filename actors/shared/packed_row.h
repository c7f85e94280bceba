/* Stores a record as a row. */
#ifndef BELFRY_ACTORS_SHARED_PACKED_ROW_H
#define BELFRY_ACTORS_SHARED_PACKED_ROW_H

#include "node/base/rows.h"
#include "node/codec/field.h"

enum err packed_row_put(struct rows *rows, uint8_t table, struct bytes key, const struct field *fields,
                        const void *record) MUST_USE;

#endif
