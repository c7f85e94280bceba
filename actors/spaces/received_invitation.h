/* An invitation for one user, as that user sees it (invitee.c). */
#ifndef BELFRY_ACTORS_SPACES_RECEIVED_INVITATION_H
#define BELFRY_ACTORS_SPACES_RECEIVED_INVITATION_H

#include "actors/kind.h"

struct received_invitation {
    struct fieldset set;
    struct id id, space, by_id;
    struct bytes name, by;
    int64_t members, created_at, expires_at;
};
extern const struct field received_invitation_fields[];

/* Finds one that the caller's list has. Strings are in the arena. Errors: ERR_NOT_FOUND. */
enum err received_invitation_find(struct query_context *ctx, struct id id, struct received_invitation *out) MUST_USE;

#endif
