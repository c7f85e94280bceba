/* Detects a standing queue, and estimates its rate of service. */
#include "node/admission/queue_delay.h"

enum { TARGETS_PER_INTERVAL = 2 };
enum { STANDING_INTERVALS = 3 }; /* so long after its last sign, an overload need not be detected again */

static atomic_int_fast64_t target = QUEUE_TARGET_MS;
static struct queue_stats stats[QUEUE_KINDS] = {
    [QUEUE_OF_ACKS] = {"ack"},           [QUEUE_OF_READS] = {"read"},    [QUEUE_OF_WRITES] = {"write"},
    [QUEUE_OF_UPLOADS] = {"upload"},     [QUEUE_OF_QUERIES] = {"query"}, [QUEUE_OF_HASHES] = {"hash"},
    [QUEUE_OF_DOWNLOADS] = {"download"},
};

void queue_set_target_ms(int64_t target_ms)
{
    atomic_store_explicit(&target, target_ms, memory_order_relaxed);
}

int64_t queue_target_ms(void)
{
    return atomic_load_explicit(&target, memory_order_relaxed);
}

static int64_t interval_ms(void)
{
    return TARGETS_PER_INTERVAL * queue_target_ms();
}

static void advance_period(struct queue_delay *delay, int64_t now_ms)
{
    int64_t target_ms = queue_target_ms(), periods = (now_ms - delay->period_ms) / target_ms;
    if (periods > 0) {
        delay->served_before = periods == 1 ? delay->served : 0;
        delay->served = 0;
        delay->period_ms += periods * target_ms;
    }
}

/* Returns true if the queue has grown faster than it was served in two samples in a row, and has become too long. One
 * sample would not tell that from many clients that begin together. */
static bool is_running_away(struct queue_delay *delay, uint64_t cost_left, bool was_empty, int64_t now_ms)
{
    int64_t elapsed_ms = now_ms - delay->steady.since_ms;
    bool is_steady = !was_empty && now_ms - delay->served_ms < queue_target_ms() * 3 / 4;
    if (is_steady && elapsed_ms < queue_target_ms() * 3 / 8) {
        return false;
    }
    uint64_t served = delay->steady.served, cost_before = delay->steady.cost;
    delay->steady.since_ms = now_ms;
    delay->steady.served = 0;
    delay->steady.cost = cost_left;
    bool had_grown = delay->steady.has_grown;
    delay->steady.has_grown = is_steady && cost_left > cost_before + served;
    return had_grown && delay->steady.has_grown && cost_left * (uint64_t)elapsed_ms > served * (uint64_t)interval_ms();
}

void queue_delay_served(struct queue_delay *delay, unsigned cost, uint64_t cost_left, int64_t delay_ms, int64_t now_ms)
{
    bool was_empty = now_ms - delay_ms > delay->served_ms;
    if (is_running_away(delay, cost_left, was_empty, now_ms)) {
        delay->stands_until_ms = now_ms + STANDING_INTERVALS * interval_ms();
    }
    delay->served_ms = now_ms;
    delay->steady.served += cost;
    advance_period(delay, now_ms);
    delay->served += cost;
    atomic_store_explicit(&stats[delay->kind].delay_ms, delay_ms, memory_order_relaxed);
    if (delay_ms < interval_ms()) {
        delay->above_since_ms = 0;
    } else if (delay->above_since_ms == 0 || was_empty) {
        delay->above_since_ms = now_ms;
    } else if (now_ms - delay->above_since_ms >= interval_ms()) {
        delay->stands_until_ms = now_ms + STANDING_INTERVALS * interval_ms();
    }
}

bool queue_delay_stands(const struct queue_delay *delay, int64_t now_ms)
{
    return now_ms < delay->stands_until_ms;
}

bool queue_delay_refuses(struct queue_delay *delay, uint64_t cost_ahead, int64_t now_ms)
{
    if (!queue_delay_stands(delay, now_ms)) {
        return false;
    }
    advance_period(delay, now_ms);
    if (cost_ahead <= delay->served || cost_ahead <= delay->served_before) {
        return false;
    }
    delay->stands_until_ms = now_ms + STANDING_INTERVALS * interval_ms(); /* only the refusals keep it short */
    queue_count_refusal(delay->kind);
    return true;
}

struct queue_stats *queue_stats_of(enum queue_kind kind)
{
    return &stats[kind];
}

void queue_count_refusal(enum queue_kind kind)
{
    atomic_fetch_add_explicit(&stats[kind].refused, 1, memory_order_relaxed);
}

void queue_count_isolated(enum queue_kind kind)
{
    atomic_fetch_add_explicit(&stats[kind].isolated, 1, memory_order_relaxed);
}

void queue_count_waiting(enum queue_kind kind, int change)
{
    atomic_fetch_add_explicit(&stats[kind].waiting, change, memory_order_relaxed);
}
