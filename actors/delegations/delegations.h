/* Lists what acts for an account, and pauses while it is disabled (actors/auth/delegation.h). */
#ifndef BELFRY_ACTORS_DELEGATIONS_H
#define BELFRY_ACTORS_DELEGATIONS_H

#include "actors/kind.h"

extern const struct kind delegations_kind;

/* Never reused. */
enum { KIND_DELEGATIONS = 45 };

#endif
