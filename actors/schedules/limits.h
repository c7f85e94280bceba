/* The bounds of schedules. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_SCHEDULES_LIMITS_H
#define BELFRY_ACTORS_SCHEDULES_LIMITS_H

#define LIMIT_SCHEDULES 1000                  /* of a topic without max_schedules: 422 */
#define LIMIT_SCHEDULE_BODY_BYTES (16 * 1024) /* 422. Each run rewrites the row that holds it */
#define LIMIT_CRON_BYTES 256                  /* 422 */
#define LIMIT_EVERY_MS_MIN 1000
#define LIMIT_EVERY_MS_MAX (3660LL * 24 * 3600 * 1000)
#define LIMIT_SCHEDULE_LATE_MS 60000                      /* an occurrence that is later counts as missed */
#define LIMIT_SCHEDULE_MISSED_MS (7LL * 24 * 3600 * 1000) /* an older one is not made up for */
#define LIMIT_SCHEDULE_RUNS 32                            /* occurrences in one command; the rest follows */
#define LIMIT_SCHEDULE_RETRY_MS 10000                     /* between attempts while a schedule cannot publish */

/* One run of the alarm ends at any of these; the rest follows. */
#define LIMIT_SCHEDULE_BATCH 256 /* schedules */
#define LIMIT_SCHEDULE_BATCH_BYTES (512UL * 1024)
#define LIMIT_SCHEDULE_BATCH_WORK 1024 /* computed occurrences */
#define LIMIT_SCHEDULE_SPANS 2048      /* pairs of a due time and a topic, among which accounts take turns */

#define LIMIT_SCHEDULE_DROPS_COUNTED 100 /* of one gap in a cron or recurrence schedule; more are not counted */
#define LIMIT_SCHEDULE_SKIPS 3           /* in a row: the schedule counts as blocked */
#define LIMIT_SCHEDULE_AHEAD_MS 60000    /* a schedule that was planned further in the future is ahead */
#define LIMIT_SCHEDULES_COUNTED 10000    /* of a partition, among which those that are ahead are counted */

#endif
