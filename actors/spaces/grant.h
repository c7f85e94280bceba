/* Nobody grants more than they have: no change gives anybody a message that its author cannot read, or a channel's
 * permission that its author lacks there.
 *
 * A change to a folder, a role or a channel's place acts through other overrides and roles. So grant_check judges its
 * effect: it compares what access.c decides before and after the change. */
#ifndef BELFRY_ACTORS_SPACES_GRANT_H
#define BELFRY_ACTORS_SPACES_GRANT_H

#include "actors/spaces/record.h"

enum grant_type {
    GRANT_CHANNEL,     /* an override changes, or the channel moves */
    GRANT_DEFINE_ROLE, /* it is created or edited */
    GRANT_DELETE_ROLE,
    GRANT_ASSIGN_ROLE,
    GRANT_REVOKE_ROLE
};

/* A change that is not stored yet. */
struct grant {
    enum grant_type type;
    struct id subject;                   /* the role or member that it is about; the community's id for all members */
    unsigned permissions;                /* that it adds, apart from those in a role's overrides */
    bool has_history;                    /* they come with earlier messages */
    const struct channel *channel;       /* GRANT_CHANNEL: the new row */
    const struct space_role *role;       /* GRANT_DEFINE_ROLE: the new row */
    const struct member *before, *after; /* GRANT_ASSIGN_ROLE, GRANT_REVOKE_ROLE */
};

/* Call it before the reducer writes. Errors: ERR_FORBIDDEN, with the cause in the response. */
enum err grant_check(struct command_context *ctx, const struct standing *giver, const struct grant *grant) MUST_USE;
/* The earliest time from which the giver may let others read this channel; 0 if no message is hidden from them. */
enum err grant_history_from(struct command_context *ctx, const struct standing *giver, const struct channel *channel,
                            int64_t *out_ms) MUST_USE;
/* Whether the channel has a message in [from_ms, until_ms). */
enum err channel_has_messages(struct rows *rows, struct id channel, int64_t from_ms, int64_t until_ms,
                              bool *out) MUST_USE;

#endif
