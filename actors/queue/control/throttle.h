/* A group's pause and limits in one partition (queue.md, "Limits"). The partition has a share of each limit, and
 * delivers only while it uses less than that. */
#ifndef BELFRY_ACTORS_QUEUE_THROTTLE_H
#define BELFRY_ACTORS_QUEUE_THROTTLE_H

#include "actors/queue/rows/group.h"

/* A sliding-window log, of a group or a tenant. */
uint64_t rate_log_used(const struct rate_log *rate, int64_t now_ms);
void rate_log_expire(struct rate_log *rate, int64_t now_ms);
void rate_log_add(struct rate_log *rate, uint64_t count, int64_t now_ms, int64_t window_ms);

/* The deliveries that still count toward the rate limit. */
uint64_t throttle_rate_used(const struct queue_group_state *state, int64_t now_ms);
/* How many messages may be delivered now; UINT64_MAX: any number. A pause with an end is not considered. */
uint64_t throttle_allowance(const struct queue_group_state *state, int64_t now_ms);
/* Whether a receive may get a message, if there is one. */
static inline bool throttle_is_open(const struct queue_group_state *state, int64_t now_ms)
{
    return state->paused_until <= now_ms && (state->control.version == 0 || throttle_allowance(state, now_ms) > 0);
}

/* Counts deliveries toward the rate limit, forgets old ones, and sets the time at which waiting consumers are woken.
 * Call it with 0 when that time has come, and when the limit or the share has changed. */
enum err throttle_count(struct queue *queue, struct queue_group *group, uint64_t deliveries) MUST_USE;
struct queue_key throttle_time_key(uint64_t tid, uint32_t gid, int64_t at);
/* Erases the time of a group that ends, if it has one. */
enum err throttle_erase_time(struct rows *rows, uint64_t tid, uint32_t gid, int64_t at) MUST_USE;

#endif
