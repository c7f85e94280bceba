/* The rows in which a partition remembers responses for retries (node/partition/apply.h), and their expiry. */
#ifndef BELFRY_ACTORS_EXPIRY_RESPONSES_H
#define BELFRY_ACTORS_EXPIRY_RESPONSES_H

#include "actors/shared/expiring.h"

enum { TABLE_REQUESTS = 2, TABLE_IDEM = 3, TABLE_IDEM_TIME = 4, TABLE_IDEM_COUNT = 5 };

extern const struct expiring expiring_requests, expiring_idempotency_keys, expiring_ordered_keys;

#endif
