/* A census compares where the partitions are with where they shall be, by what this node knows at one moment. The
 * cluster page, the metrics and the advice read it. Any thread. */
#ifndef BELFRY_ADMIN_CENSUS_H
#define BELFRY_ADMIN_CENSUS_H

#include "node/membership/layout_state.h"
#include "node/membership/members.h"

struct census_partition {
    struct holders holders;
    unsigned copies;          /* reachable nodes that have its rows */
    bool is_under_replicated; /* fewer voters are reachable than it shall have */
    bool has_leader;
    bool lacks_room;      /* a copy of it waits for disk space */
    uint64_t bytes, load; /* of one copy, with files; per minute */
};

enum move_state { MOVE_WAITING, MOVE_COPYING, MOVE_CATCHING_UP, MOVE_RELEASING, MOVE_STATES };
extern const char *const move_states[MOVE_STATES + 1];

/* One copy of a partition that is to come, or to go, or both. */
struct census_move {
    unsigned partition;
    uint64_t from, to; /* replicas; 0: no node gives up, or gets, a copy */
    enum move_state state;
    unsigned percent; /* of the snapshot's rows while copying, and of the log's entries while catching up */
    uint64_t bytes;   /* of the snapshot, while copying */
};

struct census {
    struct layout layout;
    struct raft_group_members members;
    struct census_node {
        struct layout_node described;
        bool is_reached;
        unsigned holds;              /* data partitions whose rows it has */
    } nodes[RAFT_GROUP_MEMBERS_MAX]; /* as in `members` */
    struct census_partition *partitions;
    struct census_move *moves;
    size_t moves_len;
    unsigned under_replicated, leaderless, lacking_room;
    bool is_settled; /* nothing moves, and nothing is about to */
};

struct census *census_take(struct node *node);
void census_free(struct census *census);

/* Whether that node's last status names rows of a data partition that has no leader. Only leaders announce members, so
 * after its own restart this node may know none, or outdated ones. */
bool census_reports_copy(struct node *node, unsigned partition, uint64_t replica);

#endif
