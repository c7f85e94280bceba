/* Quotas limit how many things of a sort an account may have. They are settings of a node (--quotas), so a reducer
 * cannot know them: the procedure of the entry node sends along how many things the account may have in the reducer's
 * partition.
 *
 * The things of an account may be in any partition. Each partition counts its own, in a table of the kind: key =
 * account, value = number. The reducer that makes or erases a thing changes the number (quota_count). The procedure
 * adds up the numbers of the other partitions (quota_left); there are few partitions, and each has one row for the
 * account. So nobody counts records, and no step between partitions can fail halfway. If an account makes things in
 * several partitions at the same moment, it may exceed its quota by as many.
 *
 * To limit another kind of thing, add a value to `enum quota` and a line to the table in quota.c, and do what
 * actors/queue/reducers/manage.c does for topics.
 *
 * A community has quotas, too. All that it has is in one partition, so they are exact: the procedure sends along the
 * setting itself (quota_of_spaces), and the reducer asks space_has_room (actors/spaces/spaces.h). */
#ifndef BELFRY_ACTORS_QUOTA_H
#define BELFRY_ACTORS_QUOTA_H

#include "actors/procedure.h"

enum quota {
    QUOTA_TOPICS,        /* of the queue; a topic with n partitions counts n times */
    QUOTA_FILE_MIB,      /* all files together; counted in bytes */
    QUOTA_FILE_SIZE_MIB, /* each of them */
    QUOTA_SPACE_MEMBERS, /* of a community, as those below */
    QUOTA_SPACE_CHANNELS,
    QUOTA_SPACE_MESSAGES,
    QUOTA_SPACE_FILE_MIB, /* counted in bytes */
    QUOTA_STORAGE_MIB,    /* all that an account stores; measured, not counted (actors/usage/usage.md) */
    QUOTA_SPACES,         /* that an account belongs to (actors/spaces/membership_quota.h) */
    QUOTAS
};
enum { QUOTA_BY_PARTITIONS = -2 }; /* in quotas.list: the default, which depends on the partition count */

enum topic_creators { TOPIC_CREATORS_ALL, TOPIC_CREATORS_BOTS, TOPIC_CREATORS_ADMINS };

struct quotas {
    int64_t list[QUOTAS];                   /* INT64_MAX: no limit */
    enum topic_creators topic_creators;     /* --topic-creators */
    enum topic_creators topic_provisioners; /* --topic-provisioners */
};

/* Reads all, bots or admins. */
bool topic_creators_parse(const char *text, enum topic_creators *out) MUST_USE;

/* Reads "off", or quotas like "topics=1000" or "topics=off", separated by spaces. A quota that is not named gets its
 * default. Returns false if the text is wrong; *why says where. */
bool quotas_parse(const char *text, struct quotas *out, struct buf *why) MUST_USE;

/* In a reducer: the account has more things here (or fewer, if `by` is negative). Does nothing for an account that is
 * none. */
enum err quota_count(struct rows *rows, uint8_t table, struct id account, int64_t by) MUST_USE;
/* How many things the account has here. */
enum err quota_used(struct rows *rows, uint8_t table, struct id account, int64_t *out) MUST_USE;
/* For struct kind.check: all numbers of the table together are this one. Errors: ERR_CORRUPT. */
enum err quota_check(struct rows *rows, uint8_t table, int64_t all) MUST_USE;

struct quota_ask {
    enum quota quota;
    uint8_t table;
    struct id account; /* the caller, or the one to whom the caller gives something */
    unsigned home;     /* the partition of the command; 0: none */
    int64_t adds;      /* what the command is to add there */
};
/* In the step after procedure_read of all partitions: how much the account may have in the partition `home`. INT64_MAX
 * for administrators, and for callers without an account. A partition that is down counts with what this node has read
 * there last, so an account may exceed its quota by what the node has not seen. */
enum err quota_left(struct procedure *p, const struct quota_ask *ask, int64_t *out) MUST_USE;

/* What a community may have, unless an administrator has said otherwise. INT64_MAX: any number. */
int64_t quota_of_spaces(const struct procedure *p, enum quota quota);
/* A command takes that along in a member named `space_quota`, which has no value if there is no limit. */
#define SPACE_QUOTA_FIELD(tag, s) FIELD_INT(tag, s, space_quota, 0, INT64_MAX, FIELD_HIDDEN)
#define SPACE_QUOTA_SEND(fields, ptr, type, p, quota)                             \
    do {                                                                          \
        if (quota_of_spaces(p, quota) != INT64_MAX) {                             \
            FIELD_SET(fields, ptr, type, space_quota, quota_of_spaces(p, quota)); \
        }                                                                         \
    } while (0)
#define SPACE_QUOTA_SENT(fields, ptr, type) (FIELD_HAS(fields, ptr, type, space_quota) ? (ptr)->space_quota : INT64_MAX)

#endif
