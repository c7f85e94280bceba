/* Accounts for the unflushed entries of each partition, and compares them with their bounds. */
#include "storage/flush_policy.h"

#include <stdlib.h>
#include <sys/param.h>

enum { ENTRY_OVERHEAD_BYTES = 128, NS_PER_MS = 1000000 }; /* in the log, and in memory during a replay */
enum { HAND_BITS = 32 };

void flush_policy_init(struct flush_policy *policy, unsigned partitions, size_t budget_bytes)
{
    *policy = (struct flush_policy){.partitions = mem_zalloc(partitions * sizeof *policy->partitions),
                                    .len = partitions,
                                    .age_ms = FLUSH_AGE_MS,
                                    .budget_bytes_max = MIN(budget_bytes, (size_t)FLUSH_BUDGET_BYTES_MAX)};
    flush_policy_limit(policy, UINT64_MAX, 0);
}

void flush_policy_close(struct flush_policy *policy)
{
    free(policy->partitions);
}

static size_t at_least_small(const struct flush_policy *policy, size_t bytes)
{
    size_t small = MIN(policy->budget_bytes_max, (size_t)FLUSH_SMALL_BYTES);
    return MAX(bytes, small);
}

static size_t partition_bytes_max(const struct flush_policy *policy)
{
    return at_least_small(policy, policy->budget_bytes / FLUSH_PARTITION_SHARE);
}

void flush_policy_limit(struct flush_policy *policy, uint64_t room_bytes, size_t held_bytes)
{
    size_t memory = policy->budget_bytes_max - MIN(held_bytes, policy->budget_bytes_max);
    policy->budget_bytes = at_least_small(policy, MIN(memory, room_bytes / FLUSH_ROOM_SHARE));
    policy->memory_bytes = at_least_small(policy, memory);
    policy->lacks_room = room_bytes / FLUSH_ROOM_SHARE < FLUSH_SMALL_BYTES;
}

static void make_due(struct flush_policy *policy, struct unflushed *partition)
{
    if (partition->usage.bytes > 0 && !partition->is_due) {
        partition->is_due = true;
        policy->due++;
    }
}

static void make_due_before_turn(struct flush_policy *policy, struct unflushed *partition)
{
    partition->skips_turn = true;
    make_due(policy, partition);
}

void flush_policy_add_entry(struct flush_policy *policy, unsigned partition, struct overlay_usage usage,
                            size_t payload_bytes, int64_t now_ns)
{
    struct unflushed *unflushed = &policy->partitions[partition];
    if (unflushed->usage.bytes == 0) {
        unflushed->since_ns = now_ns;
        unflushed->since_log_bytes = policy->log_bytes;
        policy->dirty++;
    }
    policy->bytes += usage.bytes - unflushed->usage.bytes;
    policy->large_bytes += usage.large_bytes - unflushed->usage.large_bytes;
    policy->log_bytes += ENTRY_OVERHEAD_BYTES + payload_bytes;
    policy->period_entries++;
    policy->is_using_pause = false;
    unflushed->usage = usage;
    if (usage.bytes >= partition_bytes_max(policy) || usage.erased >= FLUSH_ERASED_ROWS) {
        make_due_before_turn(policy, unflushed);
    }
}

void flush_policy_add_time(struct flush_policy *policy, unsigned partition, int64_t apply_ns)
{
    const int64_t excused_ns = MIN(policy->excused_ns, apply_ns - apply_ns / FLUSH_REPLAY_COLD_FACTOR);
    policy->excused_ns -= excused_ns;
    policy->partitions[partition].apply_ns += apply_ns - excused_ns;
    policy->apply_ns += apply_ns - excused_ns;
}

void flush_policy_add_wait(struct flush_policy *policy, int64_t wait_ns)
{
    policy->excused_ns =
        MIN(policy->excused_ns + FLUSH_EXCUSED_PER_WAIT * wait_ns, (int64_t)FLUSH_REPLAY_MS * NS_PER_MS);
}

void flush_policy_flushed(struct flush_policy *policy, unsigned partition)
{
    struct unflushed *unflushed = &policy->partitions[partition];
    policy->bytes -= unflushed->usage.bytes;
    policy->large_bytes -= unflushed->usage.large_bytes;
    policy->apply_ns -= unflushed->apply_ns;
    policy->due -= unflushed->is_due;
    policy->postponed -= unflushed->postponement != 0;
    policy->dirty--;
    *unflushed = (struct unflushed){.skips_turn = unflushed->skips_turn};
}

void flush_policy_postpone(struct flush_policy *policy, unsigned partition)
{
    struct unflushed *unflushed = &policy->partitions[partition];
    policy->postponed += unflushed->postponement == 0;
    unflushed->postponement = ++policy->postponements;
}

bool flush_policy_precedes(const struct unflushed *partition, const struct unflushed *other)
{
    if (partition->postponement != other->postponement) {
        return partition->postponement < other->postponement;
    }
    return partition->since_ns < other->since_ns;
}

/* The partition's part of the first sum that exceeds its bound. */
static uint64_t share_of_excess(const struct flush_policy *policy, const struct unflushed *partition)
{
    if (policy->bytes >= policy->budget_bytes) {
        return partition->usage.bytes;
    }
    return policy->large_bytes >= FLUSH_LARGE_BYTES ? partition->usage.large_bytes : (uint64_t)partition->apply_ns;
}

void flush_policy_check_sums(struct flush_policy *policy)
{
    if (policy->bytes < policy->budget_bytes && policy->large_bytes < FLUSH_LARGE_BYTES &&
        policy->apply_ns < (int64_t)FLUSH_REPLAY_MS * NS_PER_MS) {
        return;
    }
    struct unflushed *largest = &policy->partitions[0];
    for (unsigned p = 1; p < policy->len; p++) {
        if (share_of_excess(policy, &policy->partitions[p]) > share_of_excess(policy, largest)) {
            largest = &policy->partitions[p];
        }
    }
    make_due_before_turn(policy, largest);
}

void flush_policy_want_all(struct flush_policy *policy)
{
    for (unsigned p = 0; p < policy->len; p++) {
        policy->partitions[p].skips_turn = false; /* the next overlays begin together */
        make_due(policy, &policy->partitions[p]);
    }
}

bool flush_policy_can_use_pause(const struct flush_policy *policy)
{
    return policy->due == 0 && policy->bytes > 0 && (policy->is_using_pause || policy->bytes >= FLUSH_PAUSE_BYTES);
}

void flush_policy_use_pause(struct flush_policy *policy)
{
    struct unflushed *largest = &policy->partitions[0];
    for (unsigned p = 1; p < policy->len; p++) {
        if (policy->partitions[p].usage.bytes > largest->usage.bytes) {
            largest = &policy->partitions[p];
        }
    }
    policy->is_using_pause = true;
    largest->skips_turn = false; /* the next overlays begin together */
    make_due(policy, largest);
}

/* The system partition never waits: a start reads its keys, members and dates before any replay. */
void flush_policy_before_checkpoint(struct flush_policy *policy)
{
    make_due(policy, &policy->partitions[0]);
    if (policy->lacks_room || (!policy->was_busy && policy->period_entries <= FLUSH_QUIET_ENTRIES)) {
        flush_policy_want_all(policy);
    }
}

/* Under an even load all overlays begin together, so they would reach the bounds of age and log together, and the disk
 * would get all their pages in one burst. So a hand goes round the partitions, and makes each due as it passes. A turn
 * takes as long as the nearer of these bounds allows, and it skips a partition that another bound has made due since
 * the last one. So it adds no flush to a steady load. It never delays one. */
static void turn_hand(struct flush_policy *policy, int64_t now_ns)
{
    const double by_age = (double)(now_ns - policy->period_end_ns) / (double)MAX(policy->age_ms * NS_PER_MS, 1);
    const double by_log =
        (double)(policy->log_bytes - policy->period_end_log_bytes) / (double)MAX(policy->budget_bytes, 1);
    const double turns = MAX(by_age, by_log);
    const uint64_t from = policy->hand, to = from + (uint64_t)(MIN(turns, 1) * (double)(UINT64_C(1) << HAND_BITS)) + 1;
    for (uint64_t p = from * policy->len >> HAND_BITS; p < to * policy->len >> HAND_BITS; p++) {
        struct unflushed *partition = &policy->partitions[p % policy->len];
        if (!partition->skips_turn) {
            make_due(policy, partition);
        }
        partition->skips_turn = false;
    }
    policy->hand = (uint32_t)to;
}

/* All partitions share the log, so one small overlay would keep all that the others have written since. */
void flush_policy_end_period(struct flush_policy *policy, int64_t now_ns)
{
    if (policy->was_busy) {
        turn_hand(policy, now_ns);
    }
    policy->period_end_ns = now_ns;
    policy->period_end_log_bytes = policy->log_bytes;
    policy->was_busy = policy->period_entries > FLUSH_QUIET_ENTRIES;
    policy->period_entries = 0;
    flush_policy_before_checkpoint(policy);
    for (unsigned p = 0; p < policy->len; p++) {
        struct unflushed *partition = &policy->partitions[p];
        if (now_ns - partition->since_ns >= policy->age_ms * NS_PER_MS ||
            policy->log_bytes - partition->since_log_bytes >= policy->budget_bytes) {
            make_due(policy, partition);
        }
    }
}

bool flush_policy_is_behind(const struct flush_policy *policy)
{
    return policy->apply_ns >= 2 * (int64_t)FLUSH_REPLAY_MS * NS_PER_MS;
}

bool flush_policy_is_overrun(const struct flush_policy *policy, unsigned partition)
{
    if (policy->postponed > 0) { /* with twice the usual slack, so that a full budget leaves room for deletions */
        return policy->bytes >
               policy->memory_bytes + at_least_small(policy, policy->memory_bytes / FLUSH_PARTITION_SHARE);
    }
    size_t slack = partition_bytes_max(policy) / 2;
    return policy->bytes > policy->budget_bytes + slack ||
           policy->partitions[partition].usage.bytes > partition_bytes_max(policy) + slack;
}
