/* The links of one worker to workers of other nodes. The worker dials the nodes to which it sends, and accepts
 * connections from the nodes that send to it. Each connection carries messages in one direction (cluster/link.h). If a
 * dialed link breaks, the worker dials again after a random pause that grows up to LIMIT_PEER_RETRY_MS. All messages of
 * a turn of the loop go out in one write. While a link is down, or has more than LIMIT_PEER_QUEUE_BYTES waiting, it
 * refuses messages, and the sender must cope with that.
 *
 * A link has a second, control connection, so that urgent messages do not wait behind data,
 * not even in the kernel or in a proxy. If either connection breaks, both are closed.
 *
 * An address may have a name. The name is looked up before each attempt, so its addresses may change.
 *
 * One worker listens for all workers. It reads which worker a connection wants, and hands the connection over. */
#ifndef BELFRY_PEER_NET_H
#define BELFRY_PEER_NET_H

#include "cluster/link.h"
#include "node/base/net_address.h"
#include "node/base/parts.h"
#include "node/core/identity.h"
#include "node/loop/worker.h"
#include "node/peers/peer_counter.h"
#include "node/peers/refusals.h"
#include "node/peers/resolver.h"

struct peer_net;
struct peer_dial;

struct peer_net_handler {
    /* A peer has sent its hello. dialed: this worker dialed it, and expected that replica (0: any); otherwise the peer
     * dialed us. Returns OK if the peer is welcome; if not, an error, with a reason in words. */
    enum err (*met)(void *ctx, const struct link_hello *peer, bool dialed, char *why);
    /* A message from a peer that was welcome. The body is borrowed. */
    void (*message)(void *ctx, const struct link_hello *from, uint8_t type, struct bytes body);
    void *ctx;
};

struct peer_net {
    struct worker *worker;
    struct link_hello hello;
    const struct secrets *secrets;
    struct peer_net_handler handler;
    struct resolver *resolver; /* shared by the process; set before peer_net_start */
    struct list dials, control_dials, incoming, listeners;
    struct peer_net **nets; /* of all workers; this one's is at worker->index */
    unsigned nets_len;
    struct refusals refusals;
    struct timer tick;
    int64_t trim_ms; /* when the links free their large buffers next */
    bool closing;
    bool broken; /* a link has closed since peers_tick looked */
    struct peer_counter sent[PEER_MESSAGE_TYPES];
};

void peer_net_init(struct peer_net *net, struct worker *worker, const struct link_hello *hello,
                   const struct secrets *secrets, const struct peer_net_handler *handler);
/* Listens at an address, for all nets of the process. *port: as with listen_sockets. Call this before the worker's loop
 * runs. Errors: ERR_IO. */
enum err peer_net_listen(struct peer_net *net, const char *address, struct peer_net **nets, unsigned nets_len,
                         unsigned *port) MUST_USE;
/* Begins to dial. Call this on the net's thread, or before that runs. */
void peer_net_start(struct peer_net *net);
/* Closes everything. Call this on the net's thread. */
void peer_net_close(struct peer_net *net);

/* Keeps a link to this replica, or, with 0, to any node that answers at the address. If the replica is dialed already,
 * only the address changes. */
void peer_net_dial(struct peer_net *net, uint64_t replica, const char *address);
/* Finds the dial that takes any node at this address; NULL: there is none. */
struct peer_dial *peer_net_find_any(struct peer_net *net, const char *address);
void peer_net_hang_up(struct peer_dial *dial);
/* NULL: the replica is not dialed. */
struct peer_dial *peer_net_find(struct peer_net *net, uint64_t replica);
bool peer_dial_is_up(const struct peer_dial *dial);
int64_t peer_dial_up_ms(const struct peer_dial *dial); /* since when the link is up, on the boot clock */
const char *peer_dial_address(const struct peer_dial *dial);
uint64_t peer_dial_replica(const struct peer_dial *dial);
/* The replica that answered last, welcome or not; 0: none has answered. */
uint64_t peer_dial_answered(const struct peer_dial *dial);
/* Why the link is not up. Empty: it is up, or the first attempt has not ended. */
const char *peer_dial_reason(const struct peer_dial *dial);
/* Turns a dial for any node into the dial for this replica, which must not have another one. */
void peer_dial_keep(struct peer_dial *dial, uint64_t replica);
/* The hello of the peer. Valid while the link is up. */
const struct link_hello *peer_dial_peer(const struct peer_dial *dial);
/* The link's control connection, for peer_net_send; NULL: it is not up. */
struct peer_dial *peer_dial_control(const struct peer_dial *dial);
/* Whether the link is up, and fewer than queued_max bytes wait for the kernel to take them. dial may be NULL. */
bool peer_dial_has_room(struct peer_dial *dial, size_t queued_max);
/* A number above 0 that rises whenever a connection of this process to or from a peer begins or ends. While it stays,
 * no connection has lost a message. Any thread. */
uint64_t peer_net_changes(void);
/* Raises that number, because a peer's connection to this process has died without a sign. Any thread. */
void peer_net_note_change(void);
/* Returns false if the link is not up, or if too much waits on it. */
bool peer_net_send(struct peer_net *net, struct peer_dial *dial, uint8_t type, struct bytes body);
/* The same for a large message. It ends the frame, which is encrypted at once, so
 * the body is not copied. */
bool peer_net_send_parts(struct peer_dial *dial, uint8_t type, const struct parts *body);
/* The address from which this node reaches the others; none while no link is up. */
struct net_address peer_net_here(struct peer_net *net);
/* Checks all peers again, and ends the links to those that are no longer welcome. */
void peer_net_meet_again(struct peer_net *net);
/* Sends the messages that the turn has added. Call this at the end of the turn. */
void peer_net_flush(struct peer_net *net);

#define peer_net_each(dial, net) list_each(dial, &(net)->dials)
struct peer_dial *peer_dial_of(struct list *link);

#endif
