/* What nodes say of themselves twice a second (PEER_STATUS): how far they are, how busy, and whether they are ready or
 * drain. None of this needs a leader. Any thread, except where a comment names one; the struct has its own lock. */
#ifndef BELFRY_STATUSES_H
#define BELFRY_STATUSES_H

#include "cluster/layout.h"
#include "cluster/link.h"
#include "node/core/node.h"
#include "node/core/storage_room.h"
#include "node/membership/health_judge.h"
#include "node/membership/replica_meter.h"

/* How a node's disk compares with the files that the rows name (node/modules/files/file_rounds.h). */
struct file_status {
    uint64_t missing; /* it lacks them, and another node may have them */
    uint64_t lost;    /* no member has them */
    bool is_pending;  /* it lacks files, or does not know yet; so it must not become a voter */
    bool is_ready;    /* files do not keep it from serving; not sent to others */
};

struct status {
    uint64_t replica;
    struct id node;
    char address[LINK_ADDRESS_BYTES], software[32];
    int64_t started_ms, heard_ms;
    double cpu_percent;
    uint64_t memory_bytes, free_bytes; /* free: on the disk of its data */
    struct storage_room room;          /* all zero for this node */
    bool draining, ready;
    struct health_report health;
    int64_t unhealthy_since_ms; /* when this node first heard of it; 0: it is not unhealthy */
    struct file_status files;
    char zone[LAYOUT_ZONE_BYTES];
    bool zone_is_default; /* it is the host name */
    bool is_gateway;
    bool avoids_leadership;
    struct node_room copy_room;
    struct replica_weight *weights;      /* by partition; only for the owner */
    uint64_t *applied, *rows, *verified; /* by partition; only for the owner */
    /* Committed entries that the node has not applied, for the partition with most of them. Only the partitions that
     * the layout gives it count. */
    uint64_t lag;
};

/* What a node says of its replica of a partition. */
struct replica_status {
    uint64_t applied;
};

struct statuses;
struct statuses *statuses_new(unsigned partitions);
void statuses_free(struct statuses *statuses);

/* Tells the other nodes about this one. Call this on the first worker, every 100 ms. */
void statuses_tend(struct node_worker *worker);
/* The last status of that node, which may be this one. Returns false if nothing was heard of it; then only `lag` is
 * set. */
bool statuses_find(struct node *node, uint64_t replica, struct status *out);
/* Returns false if nothing was heard of that node, or if it says that the layout does not give it the partition. */
bool statuses_find_replica(struct node *node, uint64_t replica, unsigned partition, struct replica_status *out);
/* What that node last reported of its replica, whether or not the layout gives it the partition; else all zero. */
struct replica_weight statuses_weight(struct node *node, uint64_t replica, unsigned partition);
/* That node's zone, and whether it is a gateway. Returns false, and changes neither, if nothing was heard of it. */
bool statuses_place(struct node *node, uint64_t replica, char out_zone[LAYOUT_ZONE_BYTES], bool *out_is_gateway);
/* Whether that node has lately said that it has all files of the partition, and has checked this after it applied the
 * membership with that log index or a later one; 0: any. So a report from before it became a member does not count. */
bool statuses_has_files(struct node *node, uint64_t replica, unsigned partition, uint64_t membership_index);
/* For each partition, the index of the membership for which this node has verified its files; 0: it lacks some. On
 * the first worker. */
void statuses_set_verified(struct statuses *statuses, const uint64_t *indexes);
/* This node has read a new layout. */
void statuses_set_layout(struct node *node, const struct layout *layout);
/* This node's own files. */
void statuses_set_files(struct statuses *statuses, struct file_status files);
struct file_status statuses_own_files(struct statuses *statuses);
/* Whether that node has said something lately, be it by way of other nodes. Any thread. */
bool statuses_hears(struct node *node, uint64_t replica);
/* Whether that node has been silent, or unhealthy, for so many seconds. */
bool statuses_is_lost(struct node *node, uint64_t replica, int64_t after_s);
/* This node's own health. */
void statuses_set_health(struct statuses *statuses, const struct health_report *report);
/* The health of that node, which may be this one. A silent node has none, which reads as healthy. */
struct health_report statuses_health(struct node *node, uint64_t replica);
bool statuses_is_excluded(struct node *node, uint64_t replica);
/* Whether that node drains; and whether any other node does not. */
bool statuses_is_draining(struct statuses *statuses, uint64_t replica);
bool statuses_anyone_stays(struct node *node);
/* Whether this node has --avoid-leadership, or runs no alarms because its cluster is too old (node/core/upgrade.h). */
bool statuses_self_avoids_leadership(const struct node *node);
/* Whether that node says so. */
bool statuses_avoids_leadership(struct statuses *statuses, uint64_t replica);
/* What an operator tells a node. */
enum node_order {
    ORDER_TAKE_PART, /* again, after ORDER_DRAIN */
    ORDER_DRAIN,     /* lead nothing, and take no hashes */
    ORDER_RESTART    /* hand over, stop in order, and execute the binary anew */
};
/* Passes an order on to that node, which may be this one. On any worker. */
void statuses_order(struct node_worker *worker, struct id node, enum node_order order);

/* These handle PEER_STATUS and PEER_ORDER. */
void statuses_on_status(struct node_worker *worker, const struct link_hello *from, struct bytes body);
void statuses_on_order(struct node_worker *worker, const struct link_hello *from, struct bytes body);

#endif
