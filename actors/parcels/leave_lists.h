/* The outbox message that removes one user from all lists of another. The kind `people` sends it for a block, and the
 * kind `reminders` takes it. */
#ifndef BELFRY_ACTORS_PARCELS_LEAVE_LISTS_H
#define BELFRY_ACTORS_PARCELS_LEAVE_LISTS_H

#include "actors/context.h"

enum { PARCEL_LEAVE_LISTS = 216 }; /* never reused */

struct leave_lists {
    struct fieldset set;
    struct id member;
};
extern const struct field leave_lists_fields[];

/* Sends it, from a reducer of any partition. */
enum err lists_leave(struct command_context *ctx, struct id owner, struct id member) MUST_USE;

#endif
