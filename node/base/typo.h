/* Finds the name that a mistyped word probably means. Case is ignored, and _ equals -. */
#ifndef BELFRY_BASE_TYPO_H
#define BELFRY_BASE_TYPO_H

#include "node/base/bytes.h"

/* Set `typed`, and pass each candidate to typo_consider. */
struct typo {
    struct bytes typed;
    struct bytes nearest; /* empty while no candidate is near enough */
    size_t distance;
};

/* Returns true if `name` is now the nearest. A name is near if at most two edits lead to it, or if the word abbreviates
 * it. The first of equally near names wins. */
bool typo_consider(struct typo *typo, struct bytes name);

#endif
