/* The way round a broken link. If a node does not reach another one, it sends its messages through a third node that
 * reaches both. So a broken link costs only the time until it is noticed, and neither leaders nor requests have to
 * move. Workers tell each other which nodes they reach (PEER_REACHED). A message that is passed on (PEER_DETOUR)
 * carries the sender's hello, and names the receiver's run. It goes through one other node and no further, and both
 * links seal it. */
#ifndef BELFRY_DETOUR_H
#define BELFRY_DETOUR_H

#include "cluster/link.h"
#include "node/core/node.h"

struct detours;
struct detours *detours_new(void);
void detours_free(struct detours *detours);

/* Whether a node that this one reaches also reaches that replica's node, or did a moment ago. */
bool detour_is_there(struct node_worker *worker, uint64_t replica);
/* The link to that third node; NULL: there is none. */
struct peer_dial *detour_dial(struct node_worker *worker, uint64_t replica);
/* Whether this worker has only just heard of that node's run, so that the direct link may be about to come up. */
bool detour_is_new(struct node_worker *worker, uint64_t replica);
/* Whether that node sends its messages through a third node because its own link to this one is broken. Then answers
 * should go that way too, even if the direct link seems good from here. */
bool detour_is_better(struct node_worker *worker, uint64_t replica);
/* Returns false if there is no way, or too much waits on it. */
bool detour_send(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body);
/* Call this regularly. Tells all nodes that this worker reaches which ones those are. */
void detour_tend(struct node_worker *worker);

/* These handle PEER_REACHED and PEER_DETOUR. */
void detour_on_reached(struct node_worker *worker, const struct link_hello *from, struct bytes body);
void detour_on_message(struct node_worker *worker, const struct link_hello *from, struct bytes body);

#endif
