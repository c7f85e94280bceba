/* Reads a group's activity from its row. */
#include "actors/queue/activity/activity.h"

#include <sys/param.h>

#include "actors/features.h"

int64_t group_quiet_since(const struct queue_group_state *state, unsigned known)
{
    int64_t since = state->active_at + (state->control.rate_limit > 0 ? state->control.rate_window_ms : 0);
    if (state->tenants.limits.rate_limit > 0) {
        since += state->tenants.limits.rate_window_ms;
    }
    since = MAX(since, state->tenant_control.held_until);
    return known >= JOB_CONTROL_SINCE && state->paused_until > since ? state->paused_until : since;
}

void group_activity_add(struct group_activity *sum, const struct queue_group_state *state, int64_t now_ms)
{
    const int64_t active_at = state->in_flight > 0 ? now_ms : state->active_at;
    sum->active_at = MAX(sum->active_at, active_at);
    sum->has_received = sum->has_received || group_has_received(state);
}
