/* A member who inherits a community was chosen by nobody, so they get no history that they could not read. Each channel
 * with such history gets a seal. Nobody reads more of that history than they could at the inheritance: otherwise the
 * heir could read everything with a second account. So a seal has a copy of the permissions of that time, and a
 * member's row keeps the roles of that time once they change. */
#ifndef BELFRY_ACTORS_SPACES_SEAL_H
#define BELFRY_ACTORS_SPACES_SEAL_H

#include "actors/spaces/record.h"

enum { LIMIT_CHANNEL_SEALS = 8 /* the last one binds every member, and absorbs further ones */ };

struct history_seal {
    struct fieldset set;
    int64_t sealed_ms;    /* the inheritance's order_ms */
    int64_t from_ms;      /* earlier messages are sealed */
    struct bytes viewers; /* a list of struct space_role: those that allowed viewing */
    struct bytes path;    /* for standing_reads_from; empty: nobody reads sealed messages */
};
extern const struct field history_seal_fields[];
#define SEAL_SET(row, member, value) FIELD_SET(history_seal_fields, row, struct history_seal, member, value)

/* What a member held at an inheritance, and at the earlier ones since the previous entry. */
struct past_roles {
    struct fieldset set;
    int64_t inherited_ms;
    struct bytes roles, restrictions;
};
extern const struct field past_roles_fields[];
#define PAST_SET(row, member, value) FIELD_SET(past_roles_fields, row, struct past_roles, member, value)

/* Seals what the member cannot read. Call it before they become the owner. */
enum err seals_add(struct command_context *ctx, struct id space, struct id heir) MUST_USE;
/* Call it before the member's roles or restrictions change. */
enum err seals_keep_roles(struct arena *arena, struct standing *who) MUST_USE;
/* Turns *from_ms, the time from which the member's roles let them read (INT64_MAX: not at all), into the time from
 * which they do read. */
enum err seals_apply(const struct channel *channel, const struct standing *who, int64_t *from_ms) MUST_USE;

#endif
