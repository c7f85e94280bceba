/* Whether a member of a direct conversation has ever written there. */
#ifndef BELFRY_ACTORS_MESSAGES_SILENT_H
#define BELFRY_ACTORS_MESSAGES_SILENT_H

#include "actors/kind.h"

/* *out: the space is a direct conversation, and the member has written nothing there in person. Errors: ERR_NOT_FOUND,
 * the account is no member. */
enum err direct_member_is_silent(struct rows *rows, struct id space, struct id account, bool *out) MUST_USE;

#endif
