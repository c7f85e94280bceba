/* An account's do-not-disturb setting, which pauses its notifications on all devices. */
#ifndef BELFRY_ACTORS_PUSH_DO_NOT_DISTURB_H
#define BELFRY_ACTORS_PUSH_DO_NOT_DISTURB_H

#include "actors/push/quiet_hours.h"

enum { EVENT_DO_NOT_DISTURB = 40 }; /* never reused */

/* TABLE_DO_NOT_DISTURB, key = account. */
struct do_not_disturb {
    struct fieldset set;
    bool enabled;
    int64_t until; /* a date; not set: until it is turned off */
    bool allow_reminders;
    struct quiet_hours daily;
    /* Added by the query, not stored. */
    bool daily_active;
    int64_t daily_changes_at;
};
extern const struct field do_not_disturb_fields[], do_not_disturb_in_fields[];

/* The setting at that date, from the account's partition. It is enabled until its end, and in its daily hours. Not for
 * reducers. */
enum err do_not_disturb_load(struct rows *rows, struct id account, int64_t wall_ms,
                             struct do_not_disturb *out) MUST_USE;

#endif
