/* Sessions, as other kinds see them. */
#ifndef BELFRY_ACTORS_AUTH_SESSION_H
#define BELFRY_ACTORS_AUTH_SESSION_H

#include "actors/kind.h"

/* Errors: ERR_NOT_FOUND, the session has ended or expired, or its account is disabled or deleted. */
enum err session_find_live(struct rows *rows, struct id account, struct id session, int64_t now_ms) MUST_USE;
/* The same, but also finds a session that has merely expired. */
enum err session_find_unrevoked(struct rows *rows, struct id account, struct id session) MUST_USE;

#endif
