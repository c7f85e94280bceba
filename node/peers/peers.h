/* The links to the other nodes. Each worker keeps one link to every node of the address book. Messages go over that
 * link, or round it while it is broken. */
#ifndef BELFRY_PEERS_H
#define BELFRY_PEERS_H

#include "node/core/module.h"
#include "node/peers/address_book.h"
#include "node/peers/messages.h"
#include "node/peers/peer_net.h"

/* Decides which nodes are welcome, and fills in what this node says of itself (node/membership/welcome.h). */
struct peers_policy {
    /* As in struct peer_net_handler. */
    enum err (*met)(struct node_worker *worker, const struct link_hello *peer, bool dialed, char *why);
    /* Updates the parts of this node's hello that may have changed. */
    void (*tell)(struct node *node, struct link_hello *own);
    /* Judges why the first worker's dials are refused. */
    void (*check_dials)(struct node_worker *worker);
};

/* Dials each address of --join, for any node that answers there. Returns the number of addresses. */
unsigned peers_dial_all(struct peer_net *net, const struct config *config);
/* Listens and begins to dial. Call this before the workers run. */
enum err peers_open(struct node *node, const struct peers_policy *policy, char *why, size_t why_cap) MUST_USE;

/* Tells the others at once that a link has broken: if a node has died, they must know that nobody reaches it before one
 * of them stands for election early. Call this every 10 to 20 ms. */
void peers_tick(struct node_worker *worker);
/* On the first worker: whether every address of --join has answered or failed. *out_late: nobody should wait for them
 * any longer. */
bool peers_have_looked(const struct node *node, bool *out_late);
/* Sends a message to that replica's node, round a broken link if necessary (node/peers/detour.h). Returns false if the
 * node cannot be reached at the moment. */
bool peers_send(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body);
/* The same for a body that may have large pieces: they are not copied on a direct link. */
bool peers_send_parts(struct node_worker *worker, uint64_t replica, uint8_t type, const struct parts *body);
/* The same for a small message that may overtake others, and must not wait behind data. On a detour it waits like any
 * other. */
bool peers_send_urgent(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body);
/* Bulk data that clients wait for, and bulk data that they do not. */
enum peers_priority { PEERS_FOREGROUND, PEERS_BACKGROUND };
/* Whether to send more bulk data: that node can be reached, and the queue on the way there is short enough. Background
 * data also waits while the only way is a new detour. */
bool peers_have_room(struct node_worker *worker, uint64_t replica, enum peers_priority priority);
/* Sends a message to every node that can be reached. */
void peers_broadcast(struct node_worker *worker, uint8_t type, struct bytes body);
bool peers_reach(struct node_worker *worker, uint64_t replica);
/* Whether messages to that node go there directly at the moment, without a detour. */
bool peers_reach_straight(struct node_worker *worker, uint64_t replica);
/* Whether the direct link has been up for that long, without a break. */
bool peers_reach_since(struct node_worker *worker, uint64_t replica, int64_t ms);
/* Lists all replicas that can be reached, and returns their number. */
size_t peers_list_up(struct node_worker *worker, uint64_t out[LIMIT_PEERS]);

/* The address at which other nodes reach this one, after peers_open. */
const char *peers_own_address(const struct node *node);
/* Whether --join names another node, after peers_open. */
bool peers_are_named(const struct node *node);
struct resolver *peers_resolver(const struct node *node);

extern struct module links_module;

#endif
