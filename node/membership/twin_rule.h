/* Decides what a process does when it meets a copy of a data directory, or is taken for one. Pure functions; twins.h
 * applies them.
 *
 * A cloned machine has its original's node id and cluster id, so ids do not prove that two processes share a history.
 * Runs do (node/peers/runs.h): a process has a random run, and the system partition records the run of each member.
 * The invariant: a process stops serving only on evidence from its own history, or for a twin that has precedence. */
#ifndef BELFRY_TWIN_RULE_H
#define BELFRY_TWIN_RULE_H

#include "cluster/link.h"

/* Whether `one` has taken clients' writes since the directory of one of the two was copied. */
bool twin_has_own_writes(const struct link_hello *one, const struct link_hello *other);

struct twin_meeting {
    bool dialed;          /* this process has called the other one */
    int64_t contested_ms; /* for so long it has known of a twin that has not yielded */
};

/* Whether `self` yields to `other`, which runs as the same node. The first rule that fits decides:
 * - A node with other members never yields here, since the members choose. A twin that has yielded is no rival.
 * - A single node yields to a twin whose cluster has grown and has a leader. If it has writes of its own, it does so
 *   only if it has called that twin.
 * - A twin without writes of its own yields to one that has some.
 * - The shorter run yields. A hello is a little old, so both may seem to have run longer. Then the twin with the lower
 *   run yields, once `contested_ms` exceeds its lead. */
bool twin_yields(const struct link_hello *self, const struct link_hello *other, struct twin_meeting meeting);

/* A peer has refused this process as a copy. */
struct twin_refusal {
    bool is_alone;        /* this node has no other members */
    bool is_established;  /* its run is in its log, and it is in contact with a leader */
    bool is_named;        /* it has dialed the peer for --join, and not as a member */
    bool is_from_member;  /* its log has the peer's run */
    bool is_for_lost_log; /* the peer leads a partition, and finds that this node lacks acknowledged entries */
};
/* Whether the process believes that, and takes no further part. */
bool twin_believes(struct twin_refusal refusal);

#endif
