/* Passes privacy checks to the kind that stores the setting. */
#include "actors/shared/privacy.h"

#include "actors/kind.h"

static const struct privacy_policy *policy(void)
{
    const struct kind *const *kind = kinds;
    while (*kind != NULL && (*kind)->privacy == NULL) {
        kind++;
    }
    CHECK(*kind != NULL);
    return (*kind)->privacy;
}

enum err privacy_prepare(struct procedure *p, struct id account)
{
    return policy()->prepare(p, account);
}

enum err privacy_check(struct procedure *p, struct id account, struct id sender)
{
    return policy()->check(p, account, sender);
}
