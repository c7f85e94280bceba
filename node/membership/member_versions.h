/* The release of each member. The leader of the system partition writes these into that partition. node/core/upgrade.h
 * says what follows for a node. */
#ifndef BELFRY_MEMBER_VERSIONS_H
#define BELFRY_MEMBER_VERSIONS_H

#include "node/partition/partition.h"

/* For the home worker of the system partition. */
struct member_versions {
    int64_t first_led_ms, written_ms;
    bool settled; /* on the leader: the row agrees with what the members say */
    bool said;    /* the log says already that this binary is too old */
};

/* Reads the agreed version. On the leader, also writes what the members say of themselves. Call this every 100 ms. */
void member_versions_tend(struct member_versions *versions, struct node_worker *worker, struct partition *system,
                          struct rows *rows);
/* On the leader: whether that node's version is high enough to take it in. Only true when the members' row is up to
 * date. */
bool member_versions_admit(const struct member_versions *versions, const struct node *node, uint64_t replica);
/* Explains to people which release the operation needs, and which members are older. The text is in the arena. Any
 * worker. */
const char *member_versions_explain(struct node_worker *worker, const struct op *op, unsigned needed,
                                    struct arena *arena);

#endif
