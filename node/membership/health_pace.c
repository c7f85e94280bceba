/* Compares the syncs of each second with those of the peers. */
#include "node/membership/health_pace.h"

#include <sys/param.h>

enum {
    PERIOD_MS = 1000,
    PERIODS_TO_YIELD = 5,
    PERIODS_TO_STAY_SLOW = 2,
    RATIO_TO_YIELD = 8,
    RATIO_TO_STAY_SLOW = 4,
    SYNC_US_TO_STAY_SLOW = HEALTH_SLOW_SYNC_US / 2,
    PROBATION_MS_MIN = 10000,
    PROBATION_MS_MAX = 600000,
    PROBATION_GROWTH = 4, /* with each relapse */
    RELAPSE_MS = 600000
};

static bool is_slower(int64_t sync_us, int64_t other_us, int64_t ratio)
{
    return other_us > 0 && sync_us >= SYNC_US_TO_STAY_SLOW && sync_us / ratio >= other_us;
}

/* Handing over helps only if the faster peers can commit without this node. The silence of a peer ends no verdict. */
static bool is_outlier(const struct health_pace *pace, const struct health_peers *peers)
{
    unsigned faster = 0;
    for (unsigned i = 0; i < peers->len; i++) {
        const struct health_peer *peer = &peers->list[i];
        if (pace->is_slow) {
            faster += is_slower(pace->sync_us, peer->is_heard ? peer->report.sync_us : 1, RATIO_TO_STAY_SLOW);
        } else {
            faster += peer->is_heard && peer->report.state == HEALTH_HEALTHY &&
                      is_slower(pace->sync_us, peer->report.sync_us, RATIO_TO_YIELD);
        }
    }
    return faster >= peers->quorum;
}

/* Both sides of a difference keep measuring, so that no verdict rests on the old figure of an idle log. */
static bool differs_from_a_peer(const struct health_pace *pace, const struct health_peers *peers)
{
    for (unsigned i = 0; i < peers->len; i++) {
        int64_t peer_us = peers->list[i].report.sync_us, longer_us = MAX(pace->sync_us, peer_us);
        if (longer_us >= HEALTH_SLOW_SYNC_US && is_slower(longer_us, MIN(pace->sync_us, peer_us), RATIO_TO_STAY_SLOW)) {
            return true;
        }
    }
    return false;
}

static void extend_probation(struct health_pace *pace, int64_t now_ms)
{
    if (!pace->is_slow) {
        bool is_relapse = now_ms < pace->relapse_ends_ms;
        pace->probation_ms =
            is_relapse ? MIN(pace->probation_ms * PROBATION_GROWTH, PROBATION_MS_MAX) : PROBATION_MS_MIN;
    }
    pace->is_slow = true;
    pace->probation_ends_ms = now_ms + pace->probation_ms;
    pace->relapse_ends_ms = pace->probation_ends_ms + RELAPSE_MS;
}

/* A few long syncs among short ones come from a checkpoint or a CPU quota. A writer that is more often runnable than
 * blocked lacks CPU time, and its disk may be fast. */
static void judge_period(struct health_pace *pace, const struct pace_sample *sample, const struct health_peers *peers,
                         int64_t now_ms)
{
    uint64_t count = sample->syncs.count - pace->before.count;
    if (count == 0) {
        return;
    }
    bool are_most_slow = 4 * (sample->syncs.slow_count - pace->before.slow_count) >= 3 * count;
    pace->sync_us = MAX((int64_t)((sample->syncs.sum_us - pace->before.sum_us) / count), 1);
    pace->before = sample->syncs;
    unsigned periods_needed = pace->is_slow ? PERIODS_TO_STAY_SLOW : PERIODS_TO_YIELD;
    if (sample->has_other_fault || !is_outlier(pace, peers) || !(are_most_slow || pace->is_slow)) {
        pace->slow_periods = pace->blocked = pace->runnable = 0;
    } else if (++pace->slow_periods >= periods_needed && (pace->is_slow || pace->blocked > pace->runnable)) {
        extend_probation(pace, now_ms);
    }
}

void health_pace_update(struct health_pace *pace, const struct pace_sample *sample, const struct health_peers *peers,
                        int64_t now_ms)
{
    pace->blocked += sample->writer == THREAD_BLOCKED;
    pace->runnable += sample->writer == THREAD_RUNNABLE;
    pace->wants_probe = false;
    if (now_ms >= pace->period_ends_ms) {
        pace->period_ends_ms = now_ms + PERIOD_MS;
        judge_period(pace, sample, peers, now_ms);
        pace->is_slow = pace->is_slow && now_ms < pace->probation_ends_ms;
        pace->wants_probe = pace->is_slow || differs_from_a_peer(pace, peers);
    }
}
