/* Which accounts --require-verified-email admits. */
#ifndef BELFRY_ACTORS_AUTH_VERIFICATION_H
#define BELFRY_ACTORS_AUTH_VERIFICATION_H

#include "actors/procedure.h"

/* Reads the account's partition if the node has that setting. Errors: ERR_EMAIL_UNVERIFIED, ERR_NOT_FOUND. */
enum err verification_check(struct procedure *p, struct id id) MUST_USE;

#endif
