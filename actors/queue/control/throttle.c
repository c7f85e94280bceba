/* Enforces a partition's shares of max_in_flight and rate_limit. The rate is a sliding-window log in which deliveries
 * that are close together share a slot, which lasts as long as the newest of them. */
#include "actors/queue/control/throttle.h"

#include <sys/param.h>

enum { SLOTS_PER_WINDOW = RATE_SLOTS - 2 }; /* the oldest and the newest slot lie partly outside */

uint64_t rate_log_used(const struct rate_log *rate, int64_t now_ms)
{
    uint64_t used = 0;
    for (size_t i = 0; i < rate->len; i++) {
        used += rate->slots[i].until > now_ms ? rate->slots[i].count : 0;
    }
    return used;
}

uint64_t throttle_rate_used(const struct queue_group_state *state, int64_t now_ms)
{
    return rate_log_used(&state->rate, now_ms);
}

static uint64_t unused(uint64_t share, uint64_t used)
{
    return share > used ? share - used : 0;
}

uint64_t throttle_allowance(const struct queue_group_state *state, int64_t now_ms)
{
    const struct group_control *control = &state->control;
    uint64_t allowance = control->is_paused ? 0 : UINT64_MAX;
    if (control->max_in_flight > 0) {
        allowance = MIN(allowance, unused(control->flight_share, state->in_flight));
    }
    if (control->rate_limit > 0) {
        allowance = MIN(allowance, unused(control->rate_share, throttle_rate_used(state, now_ms)));
    }
    return allowance;
}

struct queue_key throttle_time_key(uint64_t tid, uint32_t gid, int64_t at)
{
    struct queue_key key = time_key(at, TIME_RATE, tid);
    key_u32(&key, gid);
    return key;
}

enum err throttle_erase_time(struct rows *rows, uint64_t tid, uint32_t gid, int64_t at)
{
    struct queue_key key = throttle_time_key(tid, gid, at);
    enum err err = at == 0 ? OK : rows_del(rows, TABLE_QUEUE_TIME, key_of(&key));
    return err == ERR_NOT_FOUND ? OK : err; /* it has come */
}

void rate_log_expire(struct rate_log *rate, int64_t now_ms)
{
    size_t old = 0;
    while (old < rate->len && rate->slots[old].until <= now_ms) {
        old++;
    }
    rate->len -= old;
    memmove(rate->slots, rate->slots + old, rate->len * sizeof *rate->slots);
}

void rate_log_add(struct rate_log *rate, uint64_t count, int64_t now_ms, int64_t window_ms)
{
    const int64_t until = now_ms + window_ms, step = (window_ms + SLOTS_PER_WINDOW - 1) / SLOTS_PER_WINDOW;
    if (rate->len == 0 || (rate->len < RATE_SLOTS && rate->slots[rate->len - 1].until / step < until / step)) {
        rate->slots[rate->len++] = (struct rate_slot){0};
    }
    struct rate_slot *newest = &rate->slots[rate->len - 1];
    newest->until = MAX(newest->until, until);
    newest->count += count;
}

enum err throttle_count(struct queue *queue, struct queue_group *group, uint64_t deliveries)
{
    const struct group_control *control = &group->state.control;
    struct rate_log *rate = &group->state.rate;
    const int64_t now = queue->ctx->now_ms;
    rate_log_expire(rate, control->rate_limit > 0 ? now : INT64_MAX);
    if (deliveries > 0 && control->rate_limit > 0) {
        rate_log_add(rate, deliveries, now, control->rate_window_ms);
    }
    group->changed = true;
    bool is_used_up = rate->len > 0 && throttle_rate_used(&group->state, now) >= control->rate_share;
    int64_t wake_at = is_used_up ? rate->slots[0].until : 0;
    if (wake_at == rate->wake_at) {
        return OK;
    }
    queue->touched = queue->touched || rate->wake_at != 0;
    TRY(throttle_erase_time(queue->rows, queue->tid, group->gid, rate->wake_at));
    rate->wake_at = wake_at;
    struct queue_key key = throttle_time_key(queue->tid, group->gid, wake_at);
    return wake_at == 0 ? OK : rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&key), BYTES_NONE);
}
