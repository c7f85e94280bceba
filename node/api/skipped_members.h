/* A PUT, and a POST that creates, skip members that only responses have (op_passes_over), so that a client can send
 * back what it read. A member that asks for a restriction must never be skipped: the request would succeed and leave
 * open what the client believes closed. */
#ifndef BELFRY_SKIPPED_MEMBERS_H
#define BELFRY_SKIPPED_MEMBERS_H

#include "actors/kind.h"

/* Refuses a restriction that the operation would skip. field_decode_json has accepted `body`.
 * Errors: ERR_INVALID_FIELDS. */
enum err skipped_members_check(const struct op *op, struct bytes body, struct arena *arena,
                               struct field_errors *errors) MUST_USE;

#endif
