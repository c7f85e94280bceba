/* Finds or founds a cluster for a node that has none. This runs with --join, before anything else. The node speaks to
 * all addresses of --join, its own among them, until one of these happens:
 *
 * - A node answers that belongs to a cluster with a leader. Then this node joins that cluster.
 * - All addresses answer, and no node has a cluster. Then the node with the lowest replica number draws a cluster id,
 *   and asks all others to promise, in writing, to belong to this cluster only. When all have promised, it writes its
 *   identity, and the cluster is founded. The others meet it as a member, and keep their promise.
 *
 * A gateway is no founder. It tells the others so, and joins the cluster that they found.
 *
 * Otherwise the node waits, without limit, and says in its log and over HTTP for which nodes
 * (node/membership/waiting_room.h). A node that belongs to a cluster never uses this code again. With --found, the
 * nodes that answer count as all. */
#ifndef BELFRY_CLUSTER_JOIN_H
#define BELFRY_CLUSTER_JOIN_H

#include "node/base/log.h"
#include "node/core/config.h"
#include "node/core/identity.h"
#include "node/membership/waiting_room.h"
#include "node/peers/resolver.h"

/* Returns when `identity` names a cluster and is written down. Errors: ERR_SHUTTING_DOWN (SIGTERM or SIGINT came; the
 * caller has blocked both), ERR_IO and others; *why has the text for the operator. */
enum err cluster_join_run(const struct config *config, struct log *log, struct resolver *resolver,
                          struct waiting_room *room, struct identity *identity, char *why, size_t why_cap) MUST_USE;

#endif
