/* The policies that --balance can name. Each chooses the node that computes the next password hash or long query
 * (node/exec/balancing/balance.h). */
#ifndef BELFRY_BALANCE_POLICY_H
#define BELFRY_BALANCE_POLICY_H

#include "node/base/check.h"

enum balance_policy {
    BALANCE_ROUND_ROBIN,            /* the node whose turn is longest ago */
    BALANCE_LEAST_CONNECTIONS,      /* the node with the fewest hashes */
    BALANCE_WEIGHTED_RESPONSE_TIME, /* of two random nodes the one with the smaller response time times hashes */
};

bool balance_policy_find(const char *name, enum balance_policy *out) MUST_USE;

#endif
