/* Sessions, as other kinds see them. */
#ifndef BELFRY_ACTORS_AUTH_SESSION_H
#define BELFRY_ACTORS_AUTH_SESSION_H

#include "actors/kind.h"

/* Errors: ERR_NOT_FOUND, the session has ended or expired, or its account is disabled or deleted. */
enum err session_find_live(struct rows *rows, struct id account, struct id session, int64_t now_ms) MUST_USE;

#endif
