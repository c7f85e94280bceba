/* HTTP while a node starts, on a thread of its own. /livez is 200, so that nobody kills a node that recovers much data
 * or waits for other nodes. /readyz is 503 and says how far the start is; so does `belfry status`. Other requests wait
 * for the end of the start, and get 503 if that takes long, or if the node has no cluster yet. */
#ifndef BELFRY_WAITING_ROOM_H
#define BELFRY_WAITING_ROOM_H

#include "node/base/id.h"
#include "node/core/config.h"
#include "node/net/server.h"

struct waiting_room; /* opaque */

/* Listens at the addresses of --listen, except those for facades, and at the node's socket. The caller holds the lock
 * of the data directory. After an error *why says more, and the process must end. */
enum err waiting_room_open(const struct config *config, struct log *log, struct id node, struct waiting_room **out,
                           char *why, size_t why_cap) MUST_USE;

/* ---- progress; any thread ---- */

/* Names the step of the start that begins now. */
void waiting_room_step(struct waiting_room *room, const char *step);
/* The same for a step that reads up to `bytes_max`. Returns the counter to which the step adds what it has read. */
atomic_uint_fast64_t *waiting_room_reading_step(struct waiting_room *room, const char *step, uint64_t bytes_max);
/* The node has no cluster yet (node/membership/cluster_join.h); `text` says for which nodes it waits. */
void waiting_room_await_cluster(struct waiting_room *room, struct bytes text);

/* ---- the end ---- */

/* Returns the port at which the room listens for this address of config_listen_get, or 0 if it does not. */
unsigned waiting_room_port(const struct waiting_room *room, unsigned listen);
/* Gives all sockets and waiting requests to a server whose loop does not run yet (node/net/handover.h), and frees the
 * room. `services` has one for each address of config_listen_get, then one for the node's socket. Errors: ERR_IO. */
enum err waiting_room_hand_over(struct waiting_room *room, struct server *to, const struct service *services) MUST_USE;

#endif
