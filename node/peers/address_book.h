/* The addresses of the other nodes, and what the nodes say of themselves. The groups' memberships say which nodes are
 * members; each node says where it is when it dials. Any thread: the book has its own lock. */
#ifndef BELFRY_ADDRESS_BOOK_H
#define BELFRY_ADDRESS_BOOK_H

#include "cluster/link.h"
#include "node/core/node.h"

enum { PEER_RELEASE_BYTES = 32 };

struct peer_entry {
    uint64_t replica;
    struct id node; /* none: never met */
    char address[LINK_ADDRESS_BYTES];
    int64_t noted_ms;
    bool up;           /* the first worker has a link to it */
    unsigned version;  /* its command version; 0: never met */
    unsigned protocol; /* its peer protocol version; 0: never met */
    char release[PEER_RELEASE_BYTES];
};

struct peers;
struct peers *peers_new(const struct node *node);
void peers_free(struct peers *peers);

/* A membership names this replica. The address is perhaps an old one. */
void peers_note(struct peers *peers, uint64_t replica, const char *address);
/* Gives the id of the replica's node as text. Returns false if that node was never met. */
bool peers_name(struct peers *peers, uint64_t replica, char out[ID_TEXT_BYTES]);
/* Gives the node's address. Returns false if it is not known. */
bool peers_address(struct peers *peers, uint64_t replica, char out[LINK_ADDRESS_BYTES]);
/* Appends the addresses of the nodes that are out of reach. Returns their number. */
unsigned peers_missing(struct peers *peers, struct buf *out);
size_t peers_list_missing(struct peers *peers, uint64_t out[LIMIT_PEERS]);
/* Another node reaches that one at this address. It is used only while this node does not reach it. */
void peers_moved(struct peers *peers, uint64_t replica, const char *address);
/* A copy of that node runs at this address. If the book has learned it, peers_note replaces it. */
void peers_forget_address(struct peers *peers, uint64_t replica, const char *address);
/* The command version that the node itself named, with its id and release. 0: it was never met. */
unsigned peers_version(struct peers *peers, uint64_t replica, struct id *out_node,
                       char out_release[PEER_RELEASE_BYTES]);
/* The peer protocol version in the node's latest hello, direct or by a detour, for PEER_SPEAKS. 0: it was never met. */
unsigned peers_protocol(struct peers *peers, uint64_t replica);
/* A node of this cluster says who and where it is. */
void peers_learn(struct peers *peers, const struct link_hello *hello);
/* The same for a node whose messages come by way of a third one. Returns false if it does not belong to this
 * cluster, or if a link to that run of it would be refused (runs.h, actors/window.h). */
bool peers_meet_round(struct peers *peers, const struct link_hello *hello);
/* Lists all nodes that were named lately, and returns their number. The first worker gives its links in `first`, and
 * the book notes which nodes are up by them. Other workers give NULL. */
unsigned peers_list(struct peers *peers, struct peer_net *first, struct peer_entry out[LIMIT_PEERS]);

#endif
