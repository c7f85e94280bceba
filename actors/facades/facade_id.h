/* Ids in the forms that other products' clients expect. They are computed from ours (node/base/id.h), not stored:
 *
 *   24 hexadecimal digits   48 bits of milliseconds, 12 of partition, the first 36 of the 62 random bits
 *   an integer below 2^53   41 bits of milliseconds since 2024, 5 of partition, 7 of sequence in the millisecond
 *
 * Such an id names a partition. To find the record, the code looks there for the one record whose id begins with the
 * same bits. Both forms sort by time.
 *
 * What was imported from a product keeps its old id there. That is stored (actors/imports/). */
#ifndef BELFRY_ACTORS_FACADES_FACADE_ID_H
#define BELFRY_ACTORS_FACADES_FACADE_ID_H

#include "actors/imports/imports.h"

enum { FACADE_HEX_BYTES = 24, FACADE_INT_PARTITIONS = 31 };

void facade_hex(struct id id, char out[FACADE_HEX_BYTES]);
/* The least id that has this form, in lower or upper case; false: it is not 24 hexadecimal digits. */
bool facade_hex_parse(struct bytes text, struct id *out) MUST_USE;
/* The id in the table (key = id) that has this form. Errors: ERR_NOT_FOUND. */
enum err facade_hex_find(struct rows *rows, uint8_t table, struct id least, struct id *out) MUST_USE;

/* 0: the id has no integer (partition above 31, more than 128 ids in the millisecond, made before 2024). */
uint64_t facade_int(struct id id);
/* For ids whose random bits are no sequence (accounts): good to show, not to look up. */
uint64_t facade_int_unordered(struct id id);
bool facade_int_parse(struct bytes text, struct id *out_least) MUST_USE;
enum err facade_int_find(struct rows *rows, uint8_t table, struct id least, struct id *out) MUST_USE;

/* ---- with old ids ---- */

/* The number that the product's clients are shown: the old one, or else `ours`. */
uint64_t facade_number(struct query_context *ctx, enum product product, struct id id, uint64_t ours);
/* What must be read to find what a client names: all partitions for an old id. Errors: ERR_NOT_FOUND, it is no id. */
enum err facade_partition(enum product product, struct bytes text, unsigned partitions, unsigned *out) MUST_USE;
/* The account (THING_ACCOUNT) or reminder that a client of tasks or remindme names. Errors: ERR_NOT_FOUND. */
enum err facade_id_find(struct query_context *ctx, enum product product, enum thing_type type, struct bytes text,
                        struct id *out) MUST_USE;

#endif
