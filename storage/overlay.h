/* The rows that the state's open transaction has changed, for readers on other threads. They lay these over LMDB's
 * last commit, so nobody waits for a commit, and one commit writes the pages of many entries.
 *
 * One thread adds rows, and shows them in steps. A reader goes by one step, and sees nothing that was added later. It
 * takes no lock: nothing is changed or removed until the whole overlay is freed. The rows are in skip lists (Pugh,
 * "Skip lists: a probabilistic alternative to balanced trees", 1990), each with its values, the newest first.
 *
 * Keys and values are as LMDB has them (row.h). A value without bytes says that the row is erased. */
#ifndef BELFRY_STORAGE_OVERLAY_H
#define BELFRY_STORAGE_OVERLAY_H

#include "node/base/bytes.h"

struct overlay; /* opaque */

/* The caller holds it. base: the LMDB transaction over which it lies. */
struct overlay *overlay_new(uint64_t base);
/* Any thread that holds it. It is freed when the last one lets go. NULL is nothing. */
void overlay_hold(struct overlay *overlay);
void overlay_let_go(struct overlay *overlay);
uint64_t overlay_base(const struct overlay *overlay);

/* ---- the one thread that writes ---- */

/* Copies key and value. An overlay is full with LIMIT_OVERLAY_BYTES, or LIMIT_OVERLAY_ERASED erased rows; then it takes
 * no more. */
void overlay_add(struct overlay *overlay, struct bytes key, struct bytes value);
/* Ends a step: readers may see what was added so far. False, and nothing more is shown: the overlay is full. */
bool overlay_show(struct overlay *overlay) MUST_USE;

/* ---- readers: what they get is good while they hold the overlay ---- */

/* The newest step that is shown. */
uint32_t overlay_step(const struct overlay *overlay);

struct overlay_row {
    struct bytes key, value;
};
/* The row with that key. False: it was not changed up to that step. */
bool overlay_get(const struct overlay *overlay, uint32_t step, struct bytes key, struct overlay_row *out);

enum overlay_way { OVERLAY_FROM, OVERLAY_AFTER, OVERLAY_BEFORE };
/* The nearest row in that direction from the key, among those with its prefix and table, and not beyond the key `bound`
 * (without bytes: no bound). False: there is none. */
bool overlay_seek(const struct overlay *overlay, uint32_t step, enum overlay_way way, struct bytes key,
                  struct bytes bound, struct overlay_row *out);

#endif
