/* Invitations for one user. Such an invitation is a row like any other, but has no code: its digest is that of the
 * community, the creator and the invitee, so each member can invite a user once. An index lists them by invitee. */
#ifndef BELFRY_ACTORS_SPACES_INVITEE_H
#define BELFRY_ACTORS_SPACES_INVITEE_H

#include "actors/spaces/inner.h"
#include "actors/spaces/received_invitation.h"

/* Never reused. */
enum { TABLE_SPACE_INVITEE = 150 /* account | invitation; value: the space */ };
enum { EVENT_INVITATION_RECEIVED = 30, EVENT_INVITATION_ENDED = 31 };

extern const struct field ended_invitation_fields[];

static inline bool invitation_is_personal(const struct invitation *invitation)
{
    return !id_is_none(invitation->invitee_id);
}
struct digest invitee_digest(struct id space, struct id creator, struct id invitee);
/* Writes its index row. */
enum err invitee_index(struct rows *rows, struct id space, const struct invitation *invitation) MUST_USE;
/* Finds an invitation that the account can see. Errors: ERR_NOT_FOUND. */
enum err invitee_find(struct rows *rows, struct arena *arena, struct id space, struct id invitation, struct id account,
                      struct invitation *out) MUST_USE;

/* ---- in reducers ---- */

/* Errors: ERR_CONFLICT, the account is a member; ERR_FORBIDDEN, it is banned; ERR_NOT_FOUND, it is being deleted. */
enum err invitee_check(struct command_context *ctx, struct id space, struct id account) MUST_USE;
/* `creator` has stored the invitation: indexes it, and notifies the invitee. */
enum err invitee_add(struct command_context *ctx, const struct standing *creator,
                     const struct invitation *invitation) MUST_USE;
/* Notifies the invitee, if there is one, that the invitation was erased. */
enum err invitee_announce_end(struct command_context *ctx, struct id space,
                              const struct invitation *invitation) MUST_USE;
/* Erases the invitations of a new member. The caller stores who->state. */
enum err invitee_joined(struct command_context *ctx, struct standing *who) MUST_USE;
/* Erases one of the account's invitations. Errors: ERR_NOT_FOUND, it has none. */
enum err invitee_forget(struct command_context *ctx, struct id account) MUST_USE;

/* ---- requests ---- */

enum err invitee_list_query(struct query_context *ctx, const void *in, struct reply *reply);
/* The rest of INVITATION_CREATE for a request with a username. */
extern const struct step invitee_create_steps[];

#endif
