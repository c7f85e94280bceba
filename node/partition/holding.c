/* Decides from the replica and from announcements whether this node holds a partition, and who leads it. */
#include "node/partition/holding.h"

#include "node/peers/peers.h"

enum {
    CAUGHT_UP_MS = 500,                            /* a new replica serves reads once it is at most this far behind */
    CAUGHT_UP_ENTRIES = 2 * LIMIT_INFLIGHT_ENTRIES /* and lacks at most so many entries */
};

static bool names(const struct announcement *announcement, uint64_t replica)
{
    for (unsigned i = 0; i < announcement->len; i++) {
        if (announcement->members[i].replica == replica) {
            return true;
        }
    }
    return false;
}

static bool is_silent(const struct partition *partition)
{
    return partition->home->worker.now_ms - partition->holding->heard_ms > HOLDING_SILENT_MS;
}

/* A term has one leader, whose commit index never falls. A third node that names it knows nothing new. */
static bool is_news(const struct partition *partition, uint64_t from, const struct announcement *announcement)
{
    const struct announcement *heard = &partition->holding->heard;
    if (announcement->term != heard->term) {
        return announcement->term > heard->term || (announcement->len > 0 && is_silent(partition));
    }
    if (announcement->len == 0) {
        return from == heard->leader;
    }
    return heard->leader != 0 && announcement->committed.index >= heard->committed.index;
}

void holding_hear(struct partition *partition, uint64_t from, const struct announcement *announcement)
{
    struct holding *holding = partition->holding;
    if (!is_news(partition, from, announcement)) {
        return;
    }
    holding->heard_ms = clock_boot_ms(partition->node->clock);
    if (announcement->len == 0) {
        holding->heard.term = announcement->term;
        holding->heard.leader = announcement->leader;
        return;
    }
    holding->heard = *announcement;
    if (names(announcement, partition->node->replica)) {
        holding->eviction = (struct raft_group_position){0};
    } else if (announcement->is_settled) {
        holding->eviction = announcement->committed;
    }
}

bool holding_is_evicted(const struct partition *partition)
{
    struct raft_group_position eviction = partition->holding->eviction;
    return eviction.index != 0 && !raft_group_is_leader(partition->group) &&
           !raft_group_is_beyond(partition->group, eviction);
}

static bool has_caught_up(const struct partition *partition)
{
    int64_t behind_ms = partition_behind_ms(partition);
    return behind_ms >= 0 && behind_ms <= CAUGHT_UP_MS &&
           atomic_load(&partition->applied) + CAUGHT_UP_ENTRIES >= partition->holding->heard.committed.index;
}

static bool wants_remote(const struct partition *partition, bool is_outside)
{
    if (raft_group_is_leader(partition->group)) {
        return false;
    }
    if (is_outside) {
        return true;
    }
    if (partition_is_remote(partition)) {
        return !has_caught_up(partition);
    }
    /* The node may have been replaced while it was down: no leader has spoken to it since its start. */
    return partition->holding->is_unwanted && partition_behind_ms(partition) < 0;
}

void holding_update(struct partition *partition)
{
    struct holding *holding = partition->holding;
    if (partition->number == 0) {
        atomic_store_explicit(&holding->size, raft_group_size(partition->group), memory_order_relaxed);
        return;
    }
    bool is_outside = holding->is_dropped || !raft_group_has_member(partition->group, partition->node->replica) ||
                      holding_is_evicted(partition);
    if (is_outside) {
        atomic_store_explicit(&partition->contact_ns, INT64_MIN / 2, memory_order_relaxed);
        partition->mark_ns = INT64_MIN / 2;
    }
    bool is_remote = wants_remote(partition, is_outside);
    if (is_remote != partition_is_remote(partition)) {
        holding->remote_ms = clock_boot_ms(partition->node->clock);
        partition_set_remote(partition, is_remote);
    }
    atomic_store_explicit(&partition->outside, is_outside, memory_order_relaxed);
}

void holding_choose_leader(const struct partition *partition, uint64_t *leader, uint64_t *term)
{
    const struct announcement *heard = &partition->holding->heard;
    if (!partition_is_remote(partition) || heard->term == 0 ||
        (*leader != 0 && *term >= heard->term && !partition_is_outside(partition))) {
        return;
    }
    if (heard->leader != 0 && !is_silent(partition) && peers_reach(partition->home, heard->leader)) {
        if (*leader == 0 || heard->term >= *term) {
            *leader = heard->leader;
            *term = heard->term;
        }
    } else if (heard->term > *term) {
        *leader = 0;
        *term = heard->term;
    }
}

void holding_members(const struct partition *partition, struct raft_group_members *out)
{
    const struct holding *holding = partition->holding;
    if (!partition_is_outside(partition) || (holding->heard.len == 0 && !holding->is_dropped)) {
        raft_group_members(partition->group, out);
        return;
    }
    out->len = holding->heard.len;
    for (unsigned i = 0; i < out->len; i++) {
        out->list[i] = (struct raft_group_member){.replica = holding->heard.members[i].replica,
                                                  .role = holding->heard.members[i].role};
    }
}

unsigned holding_cluster_size(const struct node *node)
{
    return atomic_load_explicit(&node->partitions[0].holding->size, memory_order_relaxed);
}
