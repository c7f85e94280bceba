/* What the leader of a group does about its members: one change at a time towards the wanted ones (members.h,
 * moves.h). A learner becomes a voter only when it holds all data, files included. In the system group it takes the
 * vote of a voter that has been silent or unhealthy for --replace-after-s; that node stays a member, as a learner.
 *
 * The leaderships are spread over the voters by number and load. A node that drains, or is excluded for its health
 * (health_judge.h), leads nothing.
 *
 * A data group that has its wanted members and leader is checked only once a second. It is checked at each tick after
 * a change of the system partition, a leader or a link, and while this node drains or is not healthy. */
#ifndef BELFRY_GROUP_LEADER_H
#define BELFRY_GROUP_LEADER_H

#include "node/core/node.h"

/* Call this after members_tend. */
void group_leader_tend(struct node_worker *worker);

#endif
