/* Moves retries out of the way of first attempts. */
#include "actors/queue/reducers/retry_order.h"

#include <sys/param.h>

#include "actors/queue/reducers/message_state.h"

/* Retries pile up during a long outage, and are postponed again and again. The wait grows with their number, which
 * bounds that work. */
enum { POSTPONE_MS_EACH = 20, POSTPONE_MS_MAX = 5 * 60 * 1000 };
/* The first retry to return is a webhook's probe. Those with fewer attempts return sooner, or else the oldest message
 * would get every probe, though it is the least likely to succeed. */
enum { STAGGER_MS = 100, STAGGER_STEPS_MAX = 15 };

static bool has_reached(uint32_t attempts, int64_t limit)
{
    return limit > 0 && attempts >= limit;
}

bool retry_goes_last(const struct queue *queue, const struct queue_group *group, const struct taken *taken,
                     int64_t max_attempts)
{
    if (group->state.control.moves_dead && has_reached(taken->attempts, max_attempts)) {
        return false; /* the next receive is to bury it (RECEIVE_BURIES) */
    }
    return has_reached(taken->attempts,
                       queue->topic.retry_last_after > 0 ? queue->topic.retry_last_after : taken->retry_last_after);
}

void retry_set_position(const struct queue *queue, struct pending *pending)
{
    if ((pending->flags & PENDING_GOES_LAST) != 0) {
        pending->position = (struct retry_position){.after = queue->state.next - 1, .sequence = queue->ctx->version};
    }
}

enum err retry_postpone(struct queue *queue, struct queue_group *group, uint64_t number, struct pending pending,
                        int64_t wait_ms)
{
    const int64_t by_count_ms = (int64_t)(group->state.ready + group->state.waiting) * POSTPONE_MS_EACH;
    const int64_t stagger_ms = MIN((int64_t)pending.attempts - 1, STAGGER_STEPS_MAX) * STAGGER_MS;
    TRY(queue_group_unpend(queue, group, number, &pending));
    pending.state = PENDING_WAITING;
    pending.flags |= PENDING_HIDDEN;
    pending.until = queue->ctx->now_ms + MAX(wait_ms, MIN(by_count_ms, POSTPONE_MS_MAX)) + stagger_ms;
    return queue_group_pend(queue, group, number, &pending);
}
