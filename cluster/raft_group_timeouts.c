/* Adapts a group's timeouts to the round trips between its voters, to its sync times, and to failed elections.
 *
 * The engine keeps the configured election timeout, on which leases rest. This file only ever makes a replica wait
 * longer. */
#include <sys/param.h>

#include "cluster/raft_group_engine.h"

enum {
    MS = 1000000,
    LATENCIES = 2,          /* a timeout lasts this many times the measured latency, */
    MEASURED_MS_MAX = 5000, /* but no longer than this */
    DOUBLINGS_MAX = 4,      /* of the configured timeout, after failed elections */
    UNANSWERED_MS_MIN = 400 /* a leader stays so long without replies: the round trip may have jumped to 300 ms */
};

/* A contact is late if it comes an eighth of a timeout after a heartbeat was due. So many late ones, each within so
 * many timeouts of the one before, make a leader irregular. */
enum { LATE_SHARE = 8, LATE_CONTACTS = 3, LATE_TIMEOUTS = 10 };

/* ---- measuring ---- */

/* The shorter of the last two, so that a single stall does not count. */
static uint64_t sync_ms(const struct raft_group *group)
{
    return (uint64_t)MIN(group->timeouts.sync_ns[0], group->timeouts.sync_ns[1]) / MS;
}

static uint64_t round_trip_ms(const struct raft_group *group, uint64_t replica)
{
    const struct raft_group_ops *ops = group->options.ops;
    return ops->round_trip_ms == NULL ? 0 : ops->round_trip_ms(group->options.ctx, replica);
}

/* An election may need any voter. */
static uint64_t longest_round_trip_ms(const struct raft_group *group)
{
    const struct raft_configuration *configuration = &group->raft.configuration;
    uint64_t longest_ms = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        if (server->role == RAFT_VOTER && server->id != group->options.replica) {
            uint64_t ms = round_trip_ms(group, server->id);
            longest_ms = MAX(longest_ms, ms);
        }
    }
    return longest_ms;
}

static void time_next_write(struct raft_group *group)
{
    struct raft_group_timeouts *timeouts = &group->timeouts;
    if (timeouts->timed_write == 0 && group->entries.writes_len > 0) {
        timeouts->timed_write = group->entries.number;
        timeouts->timed_write_ns = group->now_ns;
    }
}

static bool follows_leader(const struct raft_group *group)
{
    const struct raft *raft = &group->raft;
    return raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0 &&
           group->heard_term == raft->current_term;
}

void raft_group_timeouts_stepped(struct raft_group *group)
{
    struct raft_group_timeouts *timeouts = &group->timeouts;
    time_next_write(group);
    if (timeouts->elections > 0 && raft_group_confirmed_ns(group) != INT64_MIN) {
        timeouts->elections = 0;
    }
    if (timeouts->term != group->raft.current_term) {
        timeouts->elections += timeouts->term != 0 && !follows_leader(group);
        timeouts->term = group->raft.current_term;
        timeouts->has_yielded = timeouts->is_yielding = timeouts->is_hurried = false;
    }
}

void raft_group_timeouts_synced(struct raft_group *group, uint64_t synced_before)
{
    struct raft_group_timeouts *timeouts = &group->timeouts;
    if (timeouts->timed_write != 0 && timeouts->timed_write <= group->entries.synced) {
        timeouts->sync_ns[1] = timeouts->sync_ns[0];
        timeouts->sync_ns[0] = group->now_ns - timeouts->timed_write_ns;
        timeouts->timed_write = 0;
    }
    /* A vote, or a request for votes, leaves only now. */
    bool is_new = synced_before < group->hard_number && group->hard_number <= group->entries.synced;
    if (is_new && group->raft.voted_for != 0 && !group->leader && !follows_leader(group) && !timeouts->is_hurried) {
        group->raft.election_timer_start = raft_group_now_ms(group);
    }
}

static void count_late_contact(struct raft_group *group, uint64_t term)
{
    struct raft_group_timeouts *timeouts = &group->timeouts;
    int64_t election_ns = (int64_t)group->options.election_ms * MS;
    int64_t late_by_ns = group->now_ns - group->heard_ns - (int64_t)group->options.heartbeat_ms * MS;
    if (term != group->heard_term || group->now_ns - timeouts->late_ns > LATE_TIMEOUTS * election_ns) {
        timeouts->late_contacts = 0;
    }
    if (term == group->heard_term && late_by_ns > election_ns / LATE_SHARE) {
        timeouts->late_contacts = MIN(timeouts->late_contacts + 1, LATE_CONTACTS);
        timeouts->late_ns = group->now_ns;
    }
}

void raft_group_timeouts_heard(struct raft_group *group, uint64_t term)
{
    struct raft_group_timeouts *timeouts = &group->timeouts;
    count_late_contact(group, term);
    timeouts->elections = 0;
    timeouts->has_yielded = timeouts->is_yielding = timeouts->is_hurried = false;
}

/* ---- timeouts ---- */

/* A leader under a CPU quota pauses in every period, and sometimes for two or three of them. A fixed timeout would
 * then depose it in all its groups at once. So an irregular leader gets longer, but less than two timeouts. */
unsigned raft_group_timeouts_silence_ms(const struct raft_group *group)
{
    unsigned election_ms = group->options.election_ms;
    return group->timeouts.late_contacts < LATE_CONTACTS ? election_ms : election_ms * 7 / 4;
}

static uint64_t timeout_for(const struct raft_group *group, uint64_t latency_ms)
{
    unsigned elections = group->timeouts.elections;
    uint64_t backoff_ms = (uint64_t)group->options.election_ms << MIN(elections > 0 ? elections - 1 : 0, DOUBLINGS_MAX);
    return MAX(backoff_ms, MIN(LATENCIES * latency_ms, MEASURED_MS_MAX));
}

/* Only votes wait for a disk. Heartbeats and pre-votes do not. */
static uint64_t election_timeout_ms(const struct raft_group *group)
{
    if (!GUARD(22)) {
        return group->options.election_ms;
    }
    if (follows_leader(group)) {
        return timeout_for(group, round_trip_ms(group, group->raft.follower_state.current_leader.id));
    }
    return timeout_for(group, longest_round_trip_ms(group) + (group->timeouts.elections > 0 ? sync_ms(group) : 0));
}

bool raft_group_timeouts_is_due(const struct raft_group *group)
{
    const struct raft *raft = &group->raft;
    uint64_t now_ms = raft_group_now_ms(group), due_ms = raft_timeout(raft);
    if (now_ms < due_ms || group->leader || raft_group_is_sole_voter(group)) {
        return now_ms >= due_ms;
    }
    /* G22: the engine's timeout is fixed, and also runs while a vote waits for the disk. Where an election takes
     * longer, each one would end the one before. */
    if (GUARD(22) && group->hard_number > group->entries.synced) {
        return false;
    }
    if (!group->timeouts.is_hurried) {
        uint64_t random_ms = due_ms - raft->election_timer_start;
        due_ms = raft->election_timer_start + random_ms * election_timeout_ms(group) / group->options.election_ms;
    }
    return now_ms >= due_ms + group->defer_ms;
}

/* G15: the engine steps down if no majority has replied since election_timer_start, provided that this is a configured
 * timeout ago. It is to look back a whole measured timeout, and never beyond the leader's election. One failed check is
 * not enough, since the leader itself may have stalled. */
static void widen_quorum_check(struct raft_group *group)
{
    uint64_t now_ms = raft_group_now_ms(group), timeout_ms = election_timeout_ms(group);
    bool is_new = group->now_ns - group->timeouts.elected_ns < (int64_t)timeout_ms * MS;
    bool may_step_down = group->timeouts.lacks_quorum && !is_new;
    uint64_t back_ms = may_step_down ? MAX(timeout_ms, UNANSWERED_MS_MIN) : group->options.election_ms - 1;
    group->raft.election_timer_start = now_ms - MIN(back_ms, now_ms);
}

/* A transfer takes two round trips and two syncs. If the leader took commands again before its end, the transferee
 * would depose it and then lose the election. */
static void extend_transfer(struct raft_group *group)
{
    uint64_t latency_ms = round_trip_ms(group, raft_transferee(&group->raft)) + sync_ms(group);
    uint64_t timeout_ms = timeout_for(group, 2 * latency_ms);
    bool is_over = group->now_ns - group->timeouts.transfer_ns >= (int64_t)timeout_ms * MS;
    group->raft.leader_state.transfer_start = is_over ? 0 : raft_group_now_ms(group);
}

void raft_group_timeouts_fire(struct raft_group *group)
{
    group->timeouts.is_yielding = group->timeouts.is_hurried = false;
    if (group->leader && GUARD(15)) {
        widen_quorum_check(group);
    }
    if (group->leader && GUARD(22) && raft_group_is_handing_over(group)) {
        extend_transfer(group);
    }
    /* The engine would retry without a pre-vote, so a candidate that cannot win would raise the term for ever. */
    if (raft_state(&group->raft) == RAFT_CANDIDATE && GUARD(22)) {
        group->raft.candidate_state.in_pre_vote = true;
    }
    struct raft_event event = {.type = RAFT_TIMEOUT};
    CHECK(raft_group_step(group, &event) == 0);
    group->timeouts.lacks_quorum = group->leader && group->raft.election_timer_start != raft_group_now_ms(group);
}

/* ---- split votes ---- */

/* For a request that was granted, so its log is not the older one. The order of replicas alternates between groups. */
static bool has_precedence(const struct raft_group *group, const struct raft_group_message *request)
{
    uint64_t last = raft_group_last_index(group);
    bool has_same_log = request->index == last && request->index_term == raft_group_term_at(group, last);
    return !has_same_log || (request->from < group->options.replica) == (group->options.number % 2 == 0);
}

/* G23: two replicas that campaign within a round trip grant each other's pre-votes, and then split the vote. So one of
 * them yields for a timeout. It does so only once in a term, because the other may be unable to win. */
void raft_group_timeouts_granted_pre_vote(struct raft_group *group, const struct raft_group_message *request)
{
    struct raft *raft = &group->raft;
    bool may_yield =
        raft_state(raft) == RAFT_FOLLOWER ||
        (raft_state(raft) == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote && has_precedence(group, request));
    if (GUARD(23) && may_yield && !group->timeouts.has_yielded) {
        group->timeouts.has_yielded = group->timeouts.is_yielding = true;
        raft->election_timer_start = raft_group_now_ms(group);
    }
}
