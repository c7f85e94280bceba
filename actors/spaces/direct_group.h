/* The members of a group conversation. */
#ifndef BELFRY_ACTORS_SPACES_DIRECT_GROUP_H
#define BELFRY_ACTORS_SPACES_DIRECT_GROUP_H

#include "actors/spaces/spaces.h"

/* In a conversation of more than two, in any snapshot: the account and the other members, in arena memory.
 * ERR_NOT_FOUND: it is none, or the account is not in it. Nothing is set then. */
enum err direct_find_group(struct rows *rows, struct arena *arena, struct id space, struct id account,
                           struct direct_member *out_own, struct direct_member **out_others, size_t *out_len) MUST_USE;

#endif
