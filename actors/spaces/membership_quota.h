/* Limits the communities that an account belongs to, in all partitions together (--quotas spaces=N). The procedure
 * counts those of the other partitions, and the reducer adds its own (actors/shared/quota.h). */
#ifndef BELFRY_ACTORS_SPACES_MEMBERSHIP_QUOTA_H
#define BELFRY_ACTORS_SPACES_MEMBERSHIP_QUOTA_H

#include "actors/kind.h"

/* The member `memberships` of a command. It is missing if the caller has no quota. */
struct membership_quota {
    struct fieldset set;
    int64_t max, elsewhere;
};
extern const struct field membership_quota_fields[];
#define MEMBERSHIP_QUOTA_FIELD(s)                                                                \
    {                                                                                            \
        FIELD_AT(TYPE_OBJECT, 20, s, memberships, FIELD_HIDDEN), .sub = membership_quota_fields, \
                                                                 .since = MEMBERSHIP_QUOTA_SINCE \
    }

bool membership_quota_applies(const struct procedure *p);
/* Reads this partition, and all others if the quota applies. */
void membership_quota_read(struct procedure *p, unsigned partition);
/* In the next step, for a command to the partition `home`. */
enum err membership_quota_count(struct procedure *p, unsigned home, struct membership_quota *out) MUST_USE;
#define MEMBERSHIP_QUOTA_SEND(fields, ptr, type, p, home)       \
    do {                                                        \
        if (membership_quota_applies(p)) {                      \
            struct membership_quota counted = {0};              \
            TRY(membership_quota_count(p, home, &counted));     \
            FIELD_SET(fields, ptr, type, memberships, counted); \
        }                                                       \
    } while (0)

/* Whether the caller may join `space`, or create one if that is NULL. Errors: ERR_LIMIT_REACHED. */
enum err membership_quota_check(struct command_context *ctx, const struct membership_quota *quota,
                                const struct id *space) MUST_USE;

/* The most memberships of an account in one partition, also for administrators and imports. */
int membership_bound(unsigned known);
/* Errors: ERR_LIMIT_REACHED. */
enum err membership_check_bound(struct command_context *ctx, struct id account) MUST_USE;

#endif
