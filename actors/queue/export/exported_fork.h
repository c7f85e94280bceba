/* A parent's latest fork in an export. An import gives messages new ids, so the file has neither links nor the ids of
 * children. It does have their states: without them, an imported parent would take an unfinished batch for an empty
 * one.
 */
#ifndef BELFRY_ACTORS_QUEUE_EXPORTED_FORK_H
#define BELFRY_ACTORS_QUEUE_EXPORTED_FORK_H

#include "actors/queue/rows/fork_note.h"

struct exported_fork {
    struct fieldset set;
    int64_t step;
    struct bytes data, targets;
    struct bytes children; /* two hexadecimal digits for each: the index of its target, and its enum child_state */
};
extern const struct field exported_fork_fields[];

/* The results borrow from the input and the arena. Errors: ERR_CORRUPT. */
enum err exported_fork_encode(const struct job_note *note, struct arena *arena, struct exported_fork *out) MUST_USE;
enum err exported_fork_decode(const struct exported_fork *in, struct arena *arena, struct fork_state *out) MUST_USE;

#endif
