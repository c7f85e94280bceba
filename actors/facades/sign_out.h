/* Sign-out for facades whose product only deletes its cookie. Their tokens name a session that has no row, so that a
 * copy of the cookie ends too. */
#ifndef BELFRY_ACTORS_FACADES_SIGN_OUT_H
#define BELFRY_ACTORS_FACADES_SIGN_OUT_H

#include "actors/procedure.h"

struct id facade_new_session(struct procedure *p, struct id account);
/* A step that revokes the caller's session, if any. The next one must catch: the cookie goes also without a quorum. */
enum err facade_revoke_session(struct procedure *p);

#endif
