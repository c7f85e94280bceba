/* The command versions that the cluster's members understand, as one row of the system partition. The leader of that
 * partition writes the row anew when a member reports something else than the row says. All nodes learn the cluster's
 * version from that log, and so in the same order: it is the lowest version of all members, lost ones included. It
 * never falls. */
#ifndef BELFRY_ACTORS_SYSTEM_MEMBERS_H
#define BELFRY_ACTORS_SYSTEM_MEMBERS_H

#include "actors/kind.h"

enum { SYSTEM_MEMBERS = 30, SYSTEM_HOLD = 31, SYSTEM_HOLD_UPGRADE = 32, SYSTEM_FINISH_UPGRADE = 33 };

struct system_member {
    struct fieldset set;
    struct id node;
    int64_t version;      /* command version; 0: it was never heard */
    struct bytes release; /* of its binary: text */
};
extern const struct field system_member_fields[];

/* The row. The input of SYSTEM_MEMBERS has the members alone, that of SYSTEM_HOLD `held`. */
struct system_members {
    struct fieldset set;
    int64_t version;       /* the cluster's */
    struct bytes release;  /* of a member that had this version when it became the cluster's */
    struct bytes members;  /* struct system_member, packed */
    bool held;             /* an operator keeps the version as it is */
    int64_t first_version; /* the version that the cluster was founded with; missing for version 1 */
};
extern const struct field system_members_fields[];
enum err system_members_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err system_hold_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step system_hold_steps[], system_finish_steps[]; /* state: struct system_members */

/* Rows of the system kind's operations. */
#define SYSTEM_MEMBERS_COMMAND(tag_, name_, reduce_)                                                            \
    {                                                                                                           \
        .tag = (tag_), .type = OP_COMMAND, .flags = OP_WHEN_FULL, .name = (name_), .in = system_members_fields, \
        .in_size = sizeof(struct system_members), .reduce = (reduce_)                                           \
    }
#define SYSTEM_HOLD_PROCEDURE(tag_, name_, method_, summary_, steps_)                                    \
    {                                                                                                    \
        .tag = (tag_), .type = OP_PROCEDURE, .flags = OP_WHEN_FULL, .role = ROLE_ADMIN, .success = 204,  \
        .name = (name_), .method = (method_), .path = "/v1/cluster/upgrade/hold", .summary = (summary_), \
        .state_size = sizeof(struct system_members), .steps = (steps_), .scope = NEEDS_SESSION           \
    }
#define SYSTEM_MEMBERS_OPS                                                                                            \
    SYSTEM_MEMBERS_COMMAND(SYSTEM_MEMBERS, "members", system_members_reduce),                                         \
        SYSTEM_MEMBERS_COMMAND(SYSTEM_HOLD, "hold", system_hold_reduce),                                              \
        SYSTEM_HOLD_PROCEDURE(SYSTEM_HOLD_UPGRADE, "hold_upgrade", METHOD_POST,                                       \
                              "Hold the upgrade: use no feature that the previous release lacks", system_hold_steps), \
        SYSTEM_HOLD_PROCEDURE(SYSTEM_FINISH_UPGRADE, "finish_upgrade", METHOD_DELETE,                                 \
                              "Finish the upgrade: enable new features once all nodes support them",                  \
                              system_finish_steps)

/* The row; ERR_NOT_FOUND: the cluster is so new that its leader has not written it yet. Points into it. */
enum err system_members_read(struct rows *rows, struct system_members *out) MUST_USE;
/* For a restore: ends a hold below the window, at which no node serves (actors/window.h). */
enum err system_members_end_old_hold(struct rows *rows) MUST_USE;
/* The next member; false: there is none. */
bool system_members_next(struct bytes *members, struct system_member *out);
/* The member that knows least; version 0 when there is none. */
struct system_member system_members_lowest(struct bytes members);

#endif
