/* Sends the state of a partition from its leader to a replica that lags too far behind for the log.
 *
 * The leader's engine asks for this with RAFT_GROUP_INSTALL. Then this code sends the rows of one snapshot in chunks
 * (PEER_ROWS). The receiver acknowledges each chunk when it is staged (PEER_STAGED). A limited number of chunks is on
 * its way at a time, and after a broken connection the sender continues where it was. The receiver stages the rows
 * beside its own (storage/state.h) and checks counts and set hash. Then it switches: engine, state in one transaction,
 * durable point, log. Until then it serves and votes as before. A crash leaves either the old state or the new one.
 *
 * A receiver without room refuses the snapshot, or gives it up and erases it (install_room.h).
 *
 * The leader holds the log behind the snapshot (storage/segment_hold.h) until the receiver has caught up, has been out
 * of reach for 20 s, or has taken no entry for ten minutes.
 *
 * A repair is a snapshot for a halted replica (node/partition/halt.h), from any member that is past the entry. The
 * receiver's log has the snapshot's entry, so only its state is switched.
 *
 * All of this runs on the partition's home worker, except for reading the rows (install_source.h). */
#ifndef BELFRY_INSTALL_H
#define BELFRY_INSTALL_H

#include "cluster/link.h"
#include "node/partition/partition.h"

/* These handle messages, on any worker. */
void install_on_rows(struct node_worker *worker, const struct link_hello *from, struct bytes body);
void install_on_staged(struct node_worker *worker, const struct link_hello *from, struct bytes body);
/* Sends again what got no answer, or gives up. Call this about every 100 ms. */
void install_tend(struct partition *partition);
/* Call this after the last message. */
void install_close(struct partition *partition);

#endif
