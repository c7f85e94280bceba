/* Finds or founds a cluster for a node that has none. This runs with --join, before anything else. The node speaks to
 * all addresses of --join, its own among them, until one of these happens:
 *
 * - A node answers that belongs to a cluster with a leader. Then this node joins that cluster.
 * - All addresses answer, and no node has a cluster. Then the node with the lowest replica number draws a cluster id,
 *   and asks all others to promise, in writing, to belong to this cluster only. When all have promised, it writes its
 *   identity, and the cluster is founded. The others meet it as a member, and keep their promise.
 *
 * The data may be on nodes that --join does not name. So a node listens for two seconds before it founds or promises.
 * If a member of a cluster calls, it joins that cluster, or waits for its leader (node/membership/callers.h).
 *
 * A cluster that is older than the window (actors/window.h) cannot be joined, but also prevents the founding.
 *
 * A gateway is no founder. It tells the others so, and joins the cluster that they found.
 *
 * Otherwise the node waits, without limit, and says in its log and over HTTP for which nodes
 * (node/membership/waiting_room.h). A node that belongs to a cluster never uses this code again. With --bootstrap, the
 * nodes that answer count as all, and callers without a leader are ignored. If the others do not take part, the node
 * founds the cluster alone. */
#ifndef BELFRY_CLUSTER_JOIN_H
#define BELFRY_CLUSTER_JOIN_H

#include "node/base/log.h"
#include "node/core/config.h"
#include "node/core/identity.h"
#include "node/membership/waiting_room.h"
#include "node/peers/resolver.h"

/* An internal environment variable. `belfry local` and the tests set it, because their --join names every node: no
 * other can call, so the nodes need not listen. */
#define CLUSTER_JOIN_IS_COMPLETE "_BELFRY_JOIN_IS_COMPLETE"

/* Returns when `identity` names a cluster and is written down. Errors: ERR_SHUTTING_DOWN (SIGTERM or SIGINT came; the
 * caller has blocked both), ERR_IO and others; *why has the text for the operator. */
enum err cluster_join_run(const struct config *config, struct log *log, struct resolver *resolver,
                          struct waiting_room *room, struct identity *identity, char *why, size_t why_cap) MUST_USE;

#endif
