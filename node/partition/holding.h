/* Whether this node holds a data partition, and what it knows of one that it does not hold. This code sets
 * partition->outside and partition->remote, and chooses the leader that is published. All of it runs on the partition's
 * home worker.
 *
 * A member that is removed may never receive the entry that removes it. It learns of that from an announcement
 * (announcements.h), which names a committed entry at which the node was no member. If the node's own log is not more
 * up to date than that entry, the node is evicted: it cannot be a voter again before its log has passed that entry, so
 * no group needs its vote or its rows. This holds however old the announcement is. */
#ifndef BELFRY_PARTITION_HOLDING_H
#define BELFRY_PARTITION_HOLDING_H

#include "cluster/raft_group_position.h"
#include "node/partition/partition.h"

enum {
    HOLDING_SMALL_NODES = 5, /* in a cluster of up to so many nodes, all but gateways hold everything */
    HOLDING_SILENT_MS = 2000 /* a leader that has not announced itself for this long is not believed */
};

/* What a leader says of its group. */
struct announcement {
    uint64_t term, leader;                /* leader 0: the sender has stepped down */
    struct raft_group_position committed; /* on the leader */
    bool is_settled;                      /* the members below are those in force at `committed` */
    unsigned len;                         /* 0: it names no members */
    struct {
        uint64_t replica;
        uint8_t role;
    } members[RAFT_GROUP_MEMBERS_MAX];
};

struct holding {
    struct announcement heard; /* the newest */
    int64_t heard_ms;
    struct raft_group_position eviction; /* a committed entry at which this node was no member; index 0: none */
    bool is_unwanted;                    /* the layout gives this node no copy */
    bool is_dropped;                     /* the rows are gone, and only a snapshot brings them back (drop.h) */
    struct drop *drop;                   /* the drop under way, or NULL */
    bool has_staged_rows;                /* perhaps: an install or a drop has not erased its stage */
    bool prefers_snapshot;               /* to the whole log, while the replica is empty */
    int64_t remote_ms;                   /* when partition->remote was set */
    int64_t asked_ms;                    /* when this node last asked for a snapshot */
    atomic_uint size;                    /* of the system partition only: its members, for any thread */
    /* What this node last announced as the leader. term 0: nothing. */
    struct {
        uint64_t term, settled_index;
        unsigned cluster_size;
        bool was_sent; /* false: there was nobody to tell */
    } announced;
};

/* Takes an announcement in, unless a newer one is known. `from` is the node that sent it. */
void holding_hear(struct partition *partition, uint64_t from, const struct announcement *announcement);
/* Updates `outside` and `remote`. partition_publish calls it. */
void holding_update(struct partition *partition);
bool holding_is_evicted(const struct partition *partition);
/* The leader and term that an announcement names, if that is the better knowledge. Leaves both as they are otherwise.
 */
void holding_choose_leader(const struct partition *partition, uint64_t *leader, uint64_t *term);
/* The members of the group: from the replica, or from announcements if this node is outside. Those have no addresses.
 * The list is empty if neither knows. */
void holding_members(const struct partition *partition, struct raft_group_members *out);
/* The number of nodes, as far as this node knows. Any thread. */
unsigned holding_cluster_size(const struct node *node);

#endif
