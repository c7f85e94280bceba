/* The entries of one group's log that are in memory, and the writes that are not synced yet. The engine is not used
 * here. There is an ordered run of entries, each kept until it is applied and no longer among the newest, and a queue
 * of writes, numbered in the order in which they were requested. */
#ifndef BELFRY_CLUSTER_RAFT_GROUP_ENTRIES_H
#define BELFRY_CLUSTER_RAFT_GROUP_ENTRIES_H

#include "cluster/raft_group.h"

struct raft_group_write {
    uint64_t number;
    uint64_t index;      /* of the entry; 0: a hard state, or the entry was replaced since */
    struct bytes buried; /* the payload of an entry that was replaced while it was being written */
};

struct raft_group_entries {
    struct raft_group_entry *ring; /* entry i stands at i % cap */
    size_t cap;                    /* a power of two */
    uint64_t first, last;          /* kept: first ... last; empty when first > last */
    uint64_t applied;              /* entries up to here may be dropped */
    size_t unapplied_bytes, applied_bytes, keep_bytes;

    struct raft_group_write *writes; /* not synced: a ring of their own */
    size_t writes_cap, writes_at, writes_len;
    uint64_t number; /* of the newest write asked for */
    uint64_t synced; /* of the newest one synced */
};

/* Empty, behind an entry last. */
void raft_group_entries_init(struct raft_group_entries *entries, uint64_t last, size_t keep_bytes);
void raft_group_entries_close(struct raft_group_entries *entries);
/* NULL when it is not kept. */
const struct raft_group_entry *raft_group_entries_find(const struct raft_group_entries *entries, uint64_t index);
/* Adds an entry that is on disk already; its index is last + 1. */
void raft_group_entries_load(struct raft_group_entries *entries, struct raft_group_entry entry);
/* Adds an entry that is to be written: those at and above its index are replaced. */
const struct raft_group_entry *raft_group_entries_append(struct raft_group_entries *entries,
                                                         struct raft_group_entry entry);
/* A hard state is to be written. */
void raft_group_entries_hard_state(struct raft_group_entries *entries);
/* Writes up to number are on disk. Returns the highest index among them that still stands, or 0. */
uint64_t raft_group_entries_synced(struct raft_group_entries *entries, uint64_t number);
/* Entries up to index are applied. */
void raft_group_entries_applied(struct raft_group_entries *entries, uint64_t index);
/* Everything is gone: the log begins anew behind an entry last. Nothing is being written. */
void raft_group_entries_reset(struct raft_group_entries *entries, uint64_t last);

#endif
