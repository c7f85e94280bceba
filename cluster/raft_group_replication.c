/* Streams a leader's entries to each follower once, within a window, and sends the heartbeats.
 *
 * G24: the engine counts entries, not bytes, and repeats all of them at each heartbeat while a reply is late. So it is
 * allowed no entries in flight. It still finds where a follower's log matches, and asks for snapshots.
 *
 * Entries are sent again only after a rejection. A heartbeat names an entry that the follower has acknowledged, so it
 * may overtake entries. A loss shows when the next entries are rejected, or else the empty message that follows them.
 */
#include <sys/param.h>

#include "cluster/raft_group_engine.h"
#include "node/base/limits.h"

enum {
    MS = 1000000,
    WINDOW_BYTES = 8 << 20, /* not acknowledged by one follower; one more message may exceed it */
    ENTRY_OVERHEAD_BYTES = 64
};

static struct raft_group_follower *find(struct raft_group *group, uint64_t replica)
{
    struct raft_group_replication *replication = &group->replication;
    for (unsigned i = 0; i < replication->len; i++) {
        if (replication->followers[i].replica == replica) {
            return &replication->followers[i];
        }
    }
    return NULL;
}

static bool may_send(const struct raft_group *group)
{
    return raft_state((struct raft *)(uintptr_t)&group->raft) == RAFT_LEADER &&
           group->hard_number <= group->entries.synced;
}

static struct raft_group_message append_after(const struct raft_group *group, uint64_t to, uint64_t index)
{
    return (struct raft_group_message){.type = RAFT_GROUP_APPEND,
                                       .from = group->options.replica,
                                       .to = to,
                                       .term = group->raft.current_term,
                                       .index = index,
                                       .index_term = raft_group_term_at(group, index),
                                       .commit = group->raft.commit_index,
                                       .stamp_ns = group->now_ns};
}

/* Whether the log has the term of this entry, and all entries after it. */
static bool can_continue_after(const struct raft_group *group, uint64_t index)
{
    return index >= group->raft.trail.offset && (index == 0 || raft_group_term_at(group, index) != 0);
}

static bool has_entries_in_flight(const struct raft_group *group, const struct raft_group_follower *follower)
{
    return follower->sent > follower->match && can_continue_after(group, follower->sent);
}

/* ---- heartbeats ---- */

static void send_heartbeat(struct raft_group *group, const struct raft_group_follower *follower)
{
    uint64_t match = raft_group_match_index(group, follower->replica);
    struct raft_group_message message = append_after(group, follower->replica, match);
    if (message.index_term == 0) {
        message.index = follower->probe_index;
        message.index_term = follower->probe_term;
    }
    message.is_urgent = true;
    group->options.ops->send(group->options.ctx, group, &message);
}

static void probe_for_loss(struct raft_group *group, struct raft_group_follower *follower)
{
    struct raft_group_message message = append_after(group, follower->replica, follower->sent);
    follower->sent_ns = group->now_ns;
    group->options.ops->send(group->options.ctx, group, &message);
}

int64_t raft_group_heartbeat_interval_ns(const struct raft_group *group)
{
    return (int64_t)MIN(group->options.heartbeat_ms, raft_group_shortest_election_ms(group) / 2) * MS;
}

void raft_group_replication_tick(struct raft_group *group)
{
    if (!may_send(group)) {
        return;
    }
    struct raft_group_replication *replication = &group->replication;
    int64_t interval_ns = raft_group_heartbeat_interval_ns(group);
    /* All groups use the same grid, so their heartbeats share a frame. */
    if (group->now_ns / interval_ns == replication->heartbeat_ns / interval_ns) {
        return;
    }
    replication->heartbeat_ns = group->now_ns;
    raft_group_replicate(group, group->now_ns);
    for (unsigned i = 0; i < replication->len; i++) {
        struct raft_group_follower *follower = &replication->followers[i];
        send_heartbeat(group, follower);
        if (has_entries_in_flight(group, follower) && group->now_ns - follower->sent_ns >= interval_ns) {
            probe_for_loss(group, follower);
        }
    }
}

/* ---- entries ---- */

static void note_sent(struct raft_group *group, struct raft_group_follower *follower, uint64_t len, size_t bytes)
{
    follower->sent += len;
    follower->sent_ns = group->now_ns;
    follower->window_bytes += bytes + len * ENTRY_OVERHEAD_BYTES;
}

static void empty_window(struct raft_group_follower *follower, uint64_t match)
{
    follower->sent = follower->mark = match;
    follower->window_bytes = follower->mark_bytes = 0;
}

/* The window frees its bytes in steps: those up to a mark, which then moves to the last entry sent. */
static void note_match(struct raft_group_follower *follower, uint64_t match)
{
    if (match > follower->match) {
        follower->match = match;
        follower->is_stalled = false;
    }
    if (match > 0 && (follower->is_probing || match >= follower->sent)) {
        follower->is_probing = false;
        empty_window(follower, match);
    } else if (match >= follower->mark) {
        follower->window_bytes -= follower->mark_bytes;
        follower->mark = follower->sent;
        follower->mark_bytes = follower->window_bytes;
    }
}

static void send_from_memory(struct raft_group *group, struct raft_group_follower *follower)
{
    struct raft_group_message message = append_after(group, follower->replica, follower->sent);
    size_t bytes = 0;
    while (message.entries_len < LIMIT_INFLIGHT_ENTRIES) {
        const struct raft_group_entry *entry =
            raft_group_entries_find(&group->entries, message.index + message.entries_len + 1);
        if (entry == NULL || (message.entries_len > 0 && bytes + entry->payload.len > LIMIT_APPEND_BYTES)) {
            break;
        }
        bytes += entry->payload.len;
        message.entries_len++;
    }
    note_sent(group, follower, message.entries_len, bytes);
    group->options.ops->send(group->options.ctx, group, &message);
}

static void send_from_log(struct raft_group *group, struct raft_group_follower *follower)
{
    struct raft_group_message message = append_after(group, follower->replica, follower->sent);
    message.entries_len = MIN(group->entries.first - 1 - follower->sent, LIMIT_INFLIGHT_ENTRIES);
    follower->is_loading = true;
    group->options.ops->load(group->options.ctx, group, &message);
}

static bool wants_entries(const struct raft_group *group, const struct raft_group_follower *follower)
{
    bool is_window_open = follower->is_stalled ? follower->window_bytes == 0 : follower->window_bytes < WINDOW_BYTES;
    return follower->sent < group->entries.last && is_window_open && !follower->is_probing && !follower->is_loading &&
           can_continue_after(group, follower->sent);
}

static void send_entries(struct raft_group *group, struct raft_group_follower *follower)
{
    while (wants_entries(group, follower)) {
        bool is_catching_up = follower->sent < group->raft.commit_index;
        if (!group->options.ops->has_room(group->options.ctx, follower->replica, is_catching_up)) {
            group->replication.is_blocked = true;
            return;
        }
        if (follower->sent + 1 >= group->entries.first) {
            send_from_memory(group, follower);
        } else {
            send_from_log(group, follower);
        }
    }
}

void raft_group_replicate(struct raft_group *group, int64_t now_ns)
{
    struct raft_group_replication *replication = &group->replication;
    group->now_ns = now_ns;
    replication->is_blocked = false;
    for (unsigned i = 0; i < replication->len;) {
        struct raft_group_follower *follower = &replication->followers[i];
        raft_index match;
        if (raft_match_index(&group->raft, follower->replica, &match) != 0) { /* it has left, or we do not lead */
            *follower = replication->followers[--replication->len];
            continue;
        }
        note_match(follower, match);
        if (may_send(group)) {
            send_entries(group, follower);
        }
        i++;
    }
}

bool raft_group_is_blocked(const struct raft_group *group)
{
    return group->replication.is_blocked;
}

bool raft_group_loaded(struct raft_group *group, const struct raft_group_message *message, size_t bytes, int64_t now_ns)
{
    struct raft_group_follower *follower = find(group, message->to);
    group->now_ns = now_ns;
    if (follower == NULL || message->term != group->raft.current_term) {
        return false;
    }
    follower->is_loading = false;
    if (message->entries_len == 0) {
        return false; /* the next heartbeat tries again */
    }
    group->replication.is_blocked = true;
    if (follower->is_probing || follower->sent != message->index) {
        return false;
    }
    note_sent(group, follower, message->entries_len, bytes);
    return true;
}

size_t raft_group_missing_bytes(const struct raft_group *group, uint64_t replica)
{
    size_t bytes = 0;
    for (uint64_t index = raft_group_match_index(group, replica) + 1; index <= group->raft.commit_index; index++) {
        const struct raft_group_entry *entry = raft_group_entries_find(&group->entries, index);
        if (entry == NULL) {
            return SIZE_MAX;
        }
        bytes += entry->payload.len;
    }
    return bytes;
}

/* ---- what the engine and the followers say ---- */

void raft_group_replication_probe(struct raft_group *group, uint64_t replica, uint64_t index, uint64_t term)
{
    struct raft_group_follower *follower = find(group, replica);
    bool is_new = follower == NULL;
    if (is_new) { /* until it rejects something, it is taken to have the whole log */
        CHECK(group->replication.len < ARRAY_LEN(group->replication.followers));
        follower = &group->replication.followers[group->replication.len++];
        *follower = (struct raft_group_follower){.replica = replica};
        empty_window(follower, index);
    }
    bool has_moved = follower->match == 0 && index != follower->probe_index;
    follower->probe_index = index;
    follower->probe_term = term;
    if (follower->is_probing && index == 0) {
        follower->is_probing = false;
    }
    if ((is_new || has_moved) && may_send(group)) {
        send_heartbeat(group, follower);
    }
}

bool raft_group_replication_needs_snapshot(struct raft_group *group, uint64_t replica)
{
    const struct raft_group_follower *follower = find(group, replica);
    return follower == NULL || !has_entries_in_flight(group, follower);
}

/* After a loss, every message behind it is rejected too. Only the first of those rejections counts. */
void raft_group_replication_rejected(struct raft_group *group, const struct raft_group_message *result)
{
    struct raft_group_follower *follower = find(group, result->from);
    if (follower != NULL && result->stamp_ns >= follower->rewound_ns) {
        follower->rewound_ns = group->now_ns;
        follower->is_probing = follower->is_stalled = true;
        empty_window(follower, 0);
    }
}
