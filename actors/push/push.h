/* Web Push: see push.md. Other kinds queue notifications with actors/shared/push_outbox.h. */
#ifndef BELFRY_ACTORS_PUSH_H
#define BELFRY_ACTORS_PUSH_H

#include "actors/kind.h"

extern const struct kind push_kind;

enum { KIND_PUSH = 21 }; /* never reused */

#endif
