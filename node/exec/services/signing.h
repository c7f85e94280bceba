/* Signs tokens for procedures (actors/services/tokens.h). */
#ifndef BELFRY_SIGNING_H
#define BELFRY_SIGNING_H

#include "node/core/module.h"

struct caller;

/* Whose token this is; it may have been revoked. Errors: ERR_UNAUTHORIZED. */
enum err signing_verify_facade(const struct node *node, const char *facade, struct bytes token,
                               struct caller *out) MUST_USE;

#endif
