/* The ids of a data directory's node and cluster, from the file `identity`. A node draws its id before it first speaks
 * to another one. It belongs to a cluster from the moment when this file says so, and then for ever. */
#ifndef BELFRY_IDENTITY_H
#define BELFRY_IDENTITY_H

#include "cluster/raft_group.h"
#include "node/base/id.h"
#include "storage/disk.h"

struct identity {
    struct id cluster; /* none: the node must still found or join a cluster */
    struct id node;
    unsigned partitions; /* partitions with data; the system partition is one more */
    /* The nodes that founded the cluster, this one among them; the same on all of them. None: this node joined
     * later. */
    struct raft_group_members founders;
    /* The cluster from whose backup this one was restored, or none; and the wall clock at its first start after that
     * (0: it was not started yet). */
    struct id continues;
    int64_t continued_at_ms;
};

/* Makes the id of a new node without a cluster. */
void identity_draw(struct identity *out, int64_t now_ms);
/* Makes a new cluster that has only this node. */
void identity_found_alone(struct identity *identity, unsigned partitions, const char *address, int64_t now_ms);
/* The number of a node's replica in every group: the random half of its id. */
uint64_t replica_of(struct id node);

/* Errors: ERR_NOT_FOUND (the directory is new), ERR_CORRUPT, ERR_IO. The file is `identity`; while a cluster is being
 * founded it is `promise` (node/membership/cluster_join.h). */
enum err identity_read(struct disk *disk, const char *dir, const char *name, struct identity *out) MUST_USE;
/* Reads the file `identity` as commit 173472af wrote it, without the line `continues`. Errors: as above. */
enum err identity_read_first_layout(struct disk *disk, const char *dir, struct identity *out) MUST_USE;
enum err identity_write(struct disk *disk, const char *dir, const char *name, const struct identity *identity) MUST_USE;

#endif
