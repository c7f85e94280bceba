/* The bounds of reminders. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_REMINDERS_LIMITS_H
#define BELFRY_ACTORS_REMINDERS_LIMITS_H

#include "actors/calendar/limits.h"

#define LIMIT_TITLE_CHARS 200
#define LIMIT_CONTENT_BYTES (64 * 1024)
#define LIMIT_QUERY_CHARS 200
#define LIMIT_QUERY_TERMS 16              /* of a search; the last one is all the rest */
#define LIMIT_RECURRENCE_INPUT_BYTES 8192 /* RRULE and EXDATE, as a client sends them */
#define LIMIT_RECURRENCE_V1_BYTES 512     /* a longer rule is stored in its normal form */
#define LIMIT_ALERT_MS (366LL * 24 * 3600 * 1000)
#define LIMIT_SNOOZE_MS (366LL * 24 * 3600 * 1000)
#define LIMIT_DUE_LATE_MS 60000    /* what is given a time longer ago than this does not ring: it is overdue */
#define LIMIT_DONE_AGAIN_MS 120000 /* done of a series that comes again within this is the same done, sent twice */
#define LIMIT_UNDO_MS 3600000      /* a `done` that is older cannot be undone */
#define LIMIT_FIRE_BATCH 64        /* due reminders in one command */
#define LIMIT_FIRE_DAYS 80000      /* that the rules of one command examine; the rest goes into the next command */
#define LIMIT_FIRE_ROUNDS 16       /* commands in one run of the alarm; the next tick continues */
#define LIMIT_UNASSIGN_STEP 16     /* assignments that a block ends at a time; the rest follows */
#define LIMIT_MISSED_MS (7LL * 24 * 3600 * 1000) /* occurrences of a series missed longer ago do not ring */
#define LIMIT_LIST_FEEDS 500                     /* of an account */
#define LIMIT_FEED_EVENTS 1000                   /* in an iCalendar feed; feed_choice.c ranks them */
#define LIMIT_FEED_ROWS 50000                    /* the newest reminders of an account, of which those are chosen */
#define LIMIT_FEED_DESCRIPTION_BYTES 2000        /* of a content, in the feed; the rest is cut off */
#define LIMIT_FEED_SILENT 366                    /* coming times of a series that do not ring, in the feed */
#define LIMIT_FEED_BYTES (4 * 1024 * 1024)       /* about that: it ends behind the event that reaches it */

#define LIMIT_LISTS 200       /* that an account owns: 422 */
#define LIMIT_LIST_MEMBERS 20 /* with invitations, and without the owner: 422 */
#define LIMIT_LIST_NAME_CHARS 100
#define LIMIT_REMINDER_STEPS 100 /* 422 */
#define LIMIT_STEP_CHARS 200
#define LIMIT_STEP_ID_CHARS 64

#endif
