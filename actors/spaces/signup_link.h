/* A community's invitation that also admits to the server. Its code is that of a sign-up invitation (auth/invite.h),
 * which is stored and erased with it. That is decided at its creation, so no upgrade or promotion widens an old link.
 */
#ifndef BELFRY_ACTORS_SPACES_SIGNUP_LINK_H
#define BELFRY_ACTORS_SPACES_SIGNUP_LINK_H

#include "actors/spaces/inner.h"

/* Gives the new invitation such a code if the request asks for one. Errors: ERR_FORBIDDEN. */
enum err signup_link_draw(struct procedure *p, unsigned partition, struct invitation_state *st) MUST_USE;
/* Returns false if the text is not such a code. */
bool signup_link_parse(struct bytes text, struct digest *out_digest, unsigned *out_partition) MUST_USE;
/* Stores the sign-up invitation, if the command has one, and notes it in `invitation`. */
enum err signup_link_add(struct command_context *ctx, const struct invitation_in *in,
                         struct invitation *invitation) MUST_USE;
enum err signup_link_erase(struct rows *rows, const struct invitation *invitation) MUST_USE;
/* Ends the sign-up invitations of a member who leaves or is removed. Joining again does not restore them. */
enum err signup_links_end(struct command_context *ctx, struct id space, struct id creator) MUST_USE;

#endif
