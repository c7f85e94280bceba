/* The outbox message that ends one user's assignments of reminders to another. The kind `people` sends it for a block,
 * and the kind `reminders` takes it. */
#ifndef BELFRY_ACTORS_SHARED_UNASSIGN_H
#define BELFRY_ACTORS_SHARED_UNASSIGN_H

#include "actors/context.h"

enum { PARCEL_UNASSIGN = 215 }; /* never reused */

struct unassign_request {
    struct fieldset set;
    struct id assignee;
    struct id after; /* the last reminder of the step before */
};
extern const struct field unassign_fields[];

/* Sends it, from a reducer of any partition. */
enum err assignments_end(struct command_context *ctx, struct id creator, struct id assignee) MUST_USE;

#endif
