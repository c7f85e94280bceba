/* Lets a damaged node of a cluster begin anew. It need not repair its data, because the other nodes have all of it. So
 * it sets its data aside, and comes back as a new member that gets everything from the others. They remove the old
 * member, because its address belongs to another one now.
 *
 * The node does this only if another member of its cluster answers and has a leader, and each partition that the node
 * holds has a majority without it (node/membership/welcome.c). Without a quorum elsewhere its data may still be needed,
 * so it stays as it is, read-only, and keeps asking. A node that an operator has removed stays as well, because it must
 * not come back by itself. */
#ifndef BELFRY_REJOIN_H
#define BELFRY_REJOIN_H

#include "node/base/log.h"
#include "node/core/config.h"
#include "node/core/identity.h"

struct node;

/* Asks the addresses of --join. Waits only a few seconds for an answer. */
bool rejoin_is_possible(const struct config *config, struct log *log, const struct identity *identity);
/* Whether this node has started with corrupt data, and still asks. It restarts when it may rejoin. Any thread. */
bool rejoin_is_waiting(void);
/* Moves everything except the lock into a directory damaged-TIME, inside the data directory. Errors: ERR_IO. */
enum err rejoin_set_aside(const char *data, int64_t now_ms) MUST_USE;
/* Deletes the same files, for a node that has left the cluster and has closed them. Errors: ERR_IO. */
enum err rejoin_discard(const char *data) MUST_USE;
/* Starts the process anew with the same arguments, as the binary that is now at its path. Returns only if that fails.
 */
void rejoin_restart(void);

/* A running node has met corruption. If it has at least two peers, it restarts, and the start then finds the corruption
 * and rejoins. Any thread. */
void rejoin_after_damage(struct node *node);
/* Has the process restart when its node has stopped. Returns false if that was asked before. Any thread. */
bool rejoin_want_restart(void);
bool rejoin_is_restart_wanted(void);

#endif
