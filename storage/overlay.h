/* A memtable: the rows of one partition that have changed since its last flush to LMDB.
 *
 * One thread adds rows, in numbered steps. A reader names a step, and sees nothing that was added later. It takes no
 * lock: a row keeps all its values, the newest first, and nothing is freed before the whole overlay.
 *
 * Keys and values are as LMDB has them (row.h). A value without bytes says that the row is erased. */
#ifndef BELFRY_STORAGE_OVERLAY_H
#define BELFRY_STORAGE_OVERLAY_H

#include <stdatomic.h>

#include "node/base/bytes.h"
#include "node/base/err.h"

struct overlay; /* opaque */

struct overlay_row {
    struct bytes key, value;
};

/* The caller holds it. Its memory counts in *total_bytes until it is freed. */
struct overlay *overlay_new(uint64_t first_step, atomic_size_t *total_bytes);
/* Any thread that holds it. It is freed when the last one lets go. NULL is nothing. */
void overlay_hold(struct overlay *overlay);
void overlay_let_go(struct overlay *overlay);
uint64_t overlay_first_step(const struct overlay *overlay);

/* ---- the one thread that writes ---- */

struct overlay_usage {
    size_t bytes;       /* of memory */
    size_t large_bytes; /* of values that get LMDB pages of their own */
    size_t erased;      /* rows that LMDB has */
};
struct overlay_usage overlay_usage(const struct overlay *overlay);

/* Finds the key's place for overlay_put, and its newest value. False: the overlay does not have the key. */
bool overlay_locate(struct overlay *overlay, struct bytes key, struct bytes *out_value);
/* Adds a value for the key that was just located. The caller fills it in before it shows the step. is_stored: LMDB has
 * the key; it counts only for the key's first value. */
uint8_t *overlay_put(struct overlay *overlay, uint64_t step, struct bytes key, size_t len, bool is_stored);
/* Visits the newest values in key order, without erased rows that LMDB never had. An error of `each` ends it. */
typedef enum err overlay_visit(void *ctx, struct overlay_row row);
enum err overlay_each(const struct overlay *overlay, overlay_visit *each, void *ctx) MUST_USE;

/* ---- any thread: results are valid while it holds the overlay ---- */

/* The row with that key. False: it was not changed up to that step. */
bool overlay_get(const struct overlay *overlay, uint64_t step, struct bytes key, struct overlay_row *out);
/* Whether LMDB has the key of a row that this module has returned (overlay_put). */
bool overlay_row_is_stored(struct overlay_row row);
/* False if no row that LMDB has in this table is erased. */
bool overlay_erases_stored(const struct overlay *overlay, uint8_t table);

struct overlay_range {
    struct bytes key;
    bool is_backward;   /* the rows before the key; otherwise those from it on */
    struct bytes bound; /* the farthest key that counts; without bytes: the end of the key's table */
};
/* The nearest row in the range that is not erased. False: there is none. */
bool overlay_seek(const struct overlay *overlay, uint64_t step, const struct overlay_range *range,
                  struct overlay_row *out);

#endif
