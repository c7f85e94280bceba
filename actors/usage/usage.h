/* Storage by account: see usage.md. */
#ifndef BELFRY_ACTORS_USAGE_USAGE_H
#define BELFRY_ACTORS_USAGE_USAGE_H

#include "actors/kind.h"

extern const struct kind usage_kind;

/* Never reused. */
enum { KIND_USAGE = 40, USAGE_SINCE = 3 };
enum { USAGE_TOPIC_EXTRAS_SINCE = 4 }; /* command version */
enum usage_op { USAGE_LIST = 1, USAGE_MEASURE };

#endif
