/* A channel's override can be for one member. It stands among those of roles, and counts as one more role of that
 * member, so a denial still wins. What it allows ends when the member goes. What it denies waits for their return, as
 * the denials of roles do; the row in TABLE_SPACE_LEFT lets the account's deletion find it. */
#ifndef BELFRY_ACTORS_SPACES_MEMBER_OVERRIDE_H
#define BELFRY_ACTORS_SPACES_MEMBER_OVERRIDE_H

#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"

/* Checks that `who` may give the account `in->role` this override. *out_ms is the time from which that account reads
 * the channel now, or INT64_MAX. `is_new`: the channel is being created. Errors: ERR_NOT_FOUND, it is no member;
 * ERR_FORBIDDEN. */
enum err member_override_check(struct command_context *ctx, const struct standing *who, const struct channel *channel,
                               const struct override_in *in, bool is_new, int64_t *out_ms) MUST_USE;
/* Whether the request only takes the caller out of a private channel, which needs no permission. Errors:
 * ERR_LIMIT_REACHED. */
enum err member_override_is_exit(struct command_context *ctx, const struct channel *channel,
                                 const struct override_in *in, bool *out) MUST_USE;
/* The member goes. Call it after member_erase. */
enum err member_overrides_leave(struct command_context *ctx, struct id space, struct id account) MUST_USE;
/* The account is deleted. */
enum err member_overrides_forget(struct command_context *ctx, struct id space, struct id account) MUST_USE;
/* Notes that overrides name an account, unless it is a member. */
enum err member_overrides_note(struct rows *rows, struct id space, struct id account) MUST_USE;

#endif
