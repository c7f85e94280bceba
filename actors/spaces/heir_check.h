/* A disabled owner can neither manage nor transfer a community. But the reducer that chooses an heir cannot tell who is
 * disabled, because accounts are in other partitions. So it appoints the first in line, and follow-ups then ask the
 * candidates' partitions, one after the other. The first enabled candidate replaces a disabled heir.
 *
 * Invariant: the community always has an owner, who changes at most once more, and only if nobody else has changed
 * them meanwhile. No request waits for these follow-ups. */
#ifndef BELFRY_ACTORS_SPACES_HEIR_CHECK_H
#define BELFRY_ACTORS_SPACES_HEIR_CHECK_H

#include "actors/kind.h"

enum { LIMIT_HEIR_CANDIDATES = 32 /* if so many are disabled, the first one stays the owner */ };

struct heir_check {
    struct fieldset set;
    struct id space;
    struct bytes candidates; /* ids: the appointed heir first, and the one in question last */
    bool is_enabled;         /* the result for the last one */
};
extern const struct field heir_check_fields[];

/* The last action of a reducer that has called member_inherit. */
enum err heir_check_begin(struct command_context *ctx, struct id space) MUST_USE;
/* In the candidate's partition. */
enum err heir_check_reduce(struct command_context *ctx, const void *raw, struct reply *reply);
/* In the community's partition. */
enum err heir_checked_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
