/* Reminders and tasks: see reminders.md for routes, keys and invariants. */
#ifndef BELFRY_ACTORS_REMINDERS_H
#define BELFRY_ACTORS_REMINDERS_H

#include "actors/kind.h"

extern const struct kind reminders_kind;
extern const struct table reminders_tables[];

/* Never reused. */
enum { KIND_REMINDERS = 3 };
enum {
    TABLE_REMINDER = 40,
    TABLE_REMINDER_BY_OWNER = 41,
    TABLE_REMINDER_PUBLIC = 42,
    TABLE_REMINDER_BY_ASSIGNEE = 43,
    TABLE_REMINDER_DUE = 44,
    TABLE_FEED = 45,
    TABLE_REMINDER_RINGING = 46,
    TABLE_REMINDER_ORDER = 47,
    TABLE_REMINDER_NOTICES = 49,
    TABLE_LIST = 172,
    TABLE_LIST_BY_OWNER = 173,
    TABLE_LIST_BY_MEMBER = 174,
    TABLE_LIST_ITEM = 175,
    TABLE_LIST_CLEANUP = 176,
    TABLE_REMINDER_ATTRIBUTION = 177
};
enum {
    EVENT_REMINDER_FIRED = 1,
    EVENT_REMINDER_CHANGED = 2,
    EVENT_REMINDER_DELETED = 3,
    EVENT_REMINDER_ASSIGNED = 4, /* to this account */
    EVENT_REMINDER_UNASSIGNED = 5,
    EVENT_REMINDER_DISMISSED = 6,
    EVENT_REMINDER_UPCOMING = 7,
    EVENT_LIST_CHANGED = 9
};
/* 215 and 216 are in actors/parcels/. */
enum { PARCEL_ASSIGNEE_EVENT = 214, PARCEL_LIST_INVITATION = 217, PARCEL_LIST_RENAME = 218 };

/* What a mail says of a reminder that rings; arena memory. ERR_NOT_FOUND: it is gone, done, or no longer the account's.
 */
enum err reminder_mail(struct procedure *p, struct id account, struct id id, struct bytes *out_subject,
                       struct bytes *out_body) MUST_USE;
/* In one partition: how many ring after the one date and until the other; most, if there are more. */
unsigned reminders_count_due(struct rows *rows, int64_t after_ms, int64_t until_ms, unsigned most);
/* Whether this is a text search. False for all other operations. */
bool reminders_list_is_long(const struct op *op, const void *in);

#endif
