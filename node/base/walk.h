/* Walks through all rows whose keys begin with a prefix, in order. The caller may write rows meanwhile. */
#ifndef BELFRY_BASE_WALK_H
#define BELFRY_BASE_WALK_H

#include "node/base/id.h"
#include "node/base/limits.h"
#include "node/base/rows.h"

struct walk {
    struct rows *rows;
    size_t prefix, len;
    uint8_t table;
    uint8_t from[LIMIT_KEY_BYTES + 1]; /* the walk goes on here: right behind the last key */
};
/* With BYTES_NONE as the prefix: all rows of the table. */
struct walk walk_of(struct rows *rows, uint8_t table, struct bytes prefix);
/* Skips the keys that come before prefix | from. */
void walk_begin(struct walk *walk, struct bytes from);
/* Returns the next row: the part of its key behind the prefix (a copy, good until the next call), and its value.
 * Errors: ERR_NOT_FOUND at the end; ERR_INVALID_CURSOR if the position is too long for a key. */
enum err walk_next(struct walk *walk, struct bytes *out_rest, struct bytes *out_value) MUST_USE;
/* The whole key of that row; also good until the next call. */
struct bytes walk_key(const struct walk *walk);
/* The first key of a table whose keys are ids. Errors: ERR_NOT_FOUND, ERR_CORRUPT. */
enum err walk_first_id(struct rows *rows, uint8_t table, struct id *out) MUST_USE;
/* The value of the first row, or of the last one, among those whose keys are this id and another id. Errors:
 * ERR_NOT_FOUND. */
enum err walk_end_value(struct rows *rows, uint8_t table, struct id id, bool last, struct bytes *out_value) MUST_USE;
enum err walk_count(struct rows *rows, uint8_t table, struct bytes prefix, uint64_t *out) MUST_USE;
enum err walk_erase(struct rows *rows, uint8_t table, struct bytes prefix) MUST_USE;

#endif
