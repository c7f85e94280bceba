/* Moves listening sockets and open connections from one server to another, unnoticed by the clients. */
#ifndef BELFRY_NET_HANDOVER_H
#define BELFRY_NET_HANDOVER_H

#include "node/net/server.h"

/* Gives all sockets of `from` to `to`, where they speak `service`. The listening sockets never close, so no client is
 * refused. A connection keeps its TLS session and its unanswered input: a held message is parked, and `to` handles it
 * from its start, so `from` must not have acted on it. A connection that is ending, or whose client does not read its
 * output, stays.
 *
 * Call it on the thread of `from`, before the loop of `to` runs, and call server_close(from) next.
 * Errors: ERR_IO (no file descriptor is left). */
enum err server_hand_over(struct server *from, struct server *to, const struct service *service) MUST_USE;
/* Handles the parked messages at the end of this turn. Call it on the thread of the server that took them over. */
void server_resume_parked(struct server *server);

#endif
