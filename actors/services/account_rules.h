/* The node's settings that procedures apply to accounts (node/exec/services/account_rules.c). */
#ifndef BELFRY_ACTORS_SERVICES_ACCOUNT_RULES_H
#define BELFRY_ACTORS_SERVICES_ACCOUNT_RULES_H

#include "actors/procedure.h"

enum { SERVICE_ACCOUNT_RULES = SERVICE_ID('r', 'u', 'l', 'e') };

struct account_rules {
    struct bytes app_name; /* --app-name, or "belfry" */
    bool requires_verified_email;
    bool limits_emails; /* false with --limits off */
};

/* Does not wait. */
static inline struct account_rules procedure_account_rules(struct procedure *p)
{
    struct account_rules rules = {0};
    procedure_ask(p, SERVICE_ACCOUNT_RULES, &rules);
    return rules;
}

#endif
