/* The node's settings for sessions and sign-ins (node/exec/services/signing.c). */
#ifndef BELFRY_ACTORS_SERVICES_SIGN_IN_POLICY_H
#define BELFRY_ACTORS_SERVICES_SIGN_IN_POLICY_H

#include "actors/procedure.h"

struct sign_in_policy {
    int64_t idle_ms, max_ms, sso_max_ms; /* of sessions; 0: not set */
    bool allows_email_codes;
};

enum { SERVICE_SIGN_IN_POLICY = SERVICE_ID('s', 'i', 'p', 'o') };

static inline struct sign_in_policy procedure_sign_in_policy(struct procedure *p)
{
    struct sign_in_policy policy = {0};
    procedure_ask(p, SERVICE_SIGN_IN_POLICY, &policy);
    return policy;
}

#endif
