/* Compares a wait for one partition with the mean wait for the fastest other one. */
#include "node/admission/slow_partitions.h"

enum {
    RATIO_TO_FASTEST = 8,
    RATIO_TO_TURN = 12, /* a forwarded write spans a few turns on each of three nodes */
    MEAN_SAMPLES = 8,
    MEAN_EXPIRES_MS = 5000,
    TURN_EXPIRES_MS = 2000,
    MARK_EXPIRES_MS = 3000,
    RANK_EVERY_MS = 10
};

static bool has_mean(const struct partition_waits *waits, int64_t now_ms)
{
    return waits->sampled_ms != 0 && now_ms - waits->sampled_ms < MEAN_EXPIRES_MS;
}

static void rank(struct slow_partitions *slow, int64_t now_ms)
{
    slow->ranked_ms = now_ms;
    slow->best_us = slow->second_us = INT64_MAX;
    for (unsigned p = 0; p < AWAITS_COUNT; p++) {
        int64_t mean_us = has_mean(&slow->list[p], now_ms) ? slow->list[p].mean_us : INT64_MAX;
        if (mean_us < slow->best_us) {
            slow->second_us = slow->best_us;
            slow->best_us = mean_us;
            slow->best = p;
        } else if (mean_us < slow->second_us) {
            slow->second_us = mean_us;
        }
    }
}

void slow_partitions_check(struct slow_partitions *slow, unsigned partition, int64_t wait_ms, int64_t now_ms)
{
    bool is_worker_slow = now_ms < slow->turn_expires_ms && wait_ms < RATIO_TO_TURN * slow->turn_ms;
    if (partition == AWAITS_NOTHING || wait_ms < SLOW_WAIT_MS_MIN || is_worker_slow) {
        return;
    }
    if (now_ms - slow->ranked_ms >= RANK_EVERY_MS) {
        rank(slow, now_ms);
    }
    if (wait_ms * 1000 / RATIO_TO_FASTEST >= (partition == slow->best ? slow->second_us : slow->best_us)) {
        slow->list[partition].slow_until_ms = now_ms + MARK_EXPIRES_MS;
    }
}

void slow_partitions_add_wait(struct slow_partitions *slow, unsigned partition, int64_t wait_ms, bool is_typical,
                              int64_t now_ms)
{
    struct partition_waits *waits = &slow->list[partition];
    if (is_typical) {
        int64_t change_us = wait_ms * 1000 - waits->mean_us;
        waits->mean_us += has_mean(waits, now_ms) ? change_us / MEAN_SAMPLES : change_us;
        waits->sampled_ms = now_ms;
    }
    if (UNLIKELY(slow_partitions_has(slow, partition, now_ms))) {
        slow_partitions_check(slow, partition, wait_ms, now_ms);
    }
}

void slow_partitions_add_turn(struct slow_partitions *slow, int64_t turn_ms, int64_t now_ms)
{
    if (2 * turn_ms >= slow->turn_ms || now_ms >= slow->turn_expires_ms) {
        slow->turn_ms = turn_ms;
        slow->turn_expires_ms = now_ms + TURN_EXPIRES_MS;
    }
}
