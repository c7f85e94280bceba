/* The history of a tube's job, for the command `stats-job` of the beanstalkd facade. It has a row of its own. Only
 * messages with a lease of their own have one, and only after something other than a delivery has happened to them.
 * The row is erased with its message. */
#ifndef BELFRY_ACTORS_QUEUE_JOB_STATS_H
#define BELFRY_ACTORS_QUEUE_JOB_STATS_H

#include "actors/queue/rows/topic.h"

struct queue;
struct queue_group;

enum job_event {
    JOB_EVENT_NOTHING,
    JOB_EVENT_TIMEOUT,
    JOB_EVENT_RELEASE,
    JOB_EVENT_BURY,
    JOB_EVENT_KICK,
    JOB_EVENT_KICK_DELAYED,   /* kicked while it was delayed */
    JOB_EVENT_RESERVE_DELAYED /* reserved while it was */
};

struct job_stats { /* ROW_JOB_STATS */
    uint32_t timeouts, releases, buries, kicks;
    uint32_t delay_s;  /* of the last release, or that was cut short */
    uint32_t reserves; /* deliveries before it was kicked */
};

/* much: of RELEASE, HURRY and CUT the delay in milliseconds, of KICK the attempts that are forgotten. */
enum err job_stats_note(struct queue *queue, const struct queue_group *group, uint64_t number,
                        const struct queue_message *message, enum job_event event, int64_t much) MUST_USE;
/* All zero: nothing happened. */
enum err job_stats_find(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number, struct job_stats *out) MUST_USE;
/* In all groups that are open. */
enum err job_stats_forget(struct queue *queue, uint64_t number) MUST_USE;

#endif
