/* Stores a record as a row, and loads it. */
#ifndef BELFRY_ACTORS_SHARED_PACKED_ROW_H
#define BELFRY_ACTORS_SHARED_PACKED_ROW_H

#include "node/base/rows.h"
#include "node/codec/field.h"

enum err packed_row_put(struct rows *rows, uint8_t table, struct bytes key, const struct field *fields,
                        const void *record) MUST_USE;

/* Returns the packed record in arena memory. */
struct bytes record_pack(struct arena *arena, const struct field *fields, const void *record);

/* The strings of what is read point into the row, or into the arena if there is one: a reducer that writes needs that.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT. */
enum err record_load(struct rows *rows, struct arena *arena, uint8_t table, struct bytes key,
                     const struct field *fields, void *out) MUST_USE;

#endif
