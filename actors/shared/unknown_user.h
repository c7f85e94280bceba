/* The error for a list of usernames of which one does not exist. */
#ifndef BELFRY_ACTORS_SHARED_UNKNOWN_USER_H
#define BELFRY_ACTORS_SHARED_UNKNOWN_USER_H

#include "actors/kind.h"

/* Returns ERR_INVALID_FIELDS, with a detail that has the name. */
enum err refuse_unknown_user(struct procedure *p, const char *pointer, struct bytes name) MUST_USE;

#endif
