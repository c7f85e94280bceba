/* Erases expired copies of users' data, also in an idle partition: see expiry.md. */
#ifndef BELFRY_ACTORS_EXPIRY_H
#define BELFRY_ACTORS_EXPIRY_H

#include "actors/kind.h"

extern const struct kind expiry_kind;

/* Never reused. */
enum { KIND_EXPIRY = 61 };
enum { EXPIRY_RUN = 1, EXPIRY_ERASE = 32 };

/* Of each index, in one command. Other values need a new command version. */
enum { EXPIRY_STEP_ROWS = 1000, EXPIRY_STEP_BYTES = 8 << 20 };
/* In a command that the node has sized. The same holds. */
enum { EXPIRY_ROW_BYTES = 8192 };

#endif
