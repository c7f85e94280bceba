/* Bounds the kernel's queue of a listening socket by waiting time. A connection costs about as much as a request, so a
 * worker accepts only a few in each turn. If that does not keep up, the backlog shrinks to what is accepted within the
 * queues' target; a long one would fill with clients that give up before their turn. */
#ifndef BELFRY_NET_ACCEPT_QUEUE_H
#define BELFRY_NET_ACCEPT_QUEUE_H

#include "node/admission/flood.h"

enum { ACCEPT_BACKLOG = 4096 };

struct accept_queue {
    struct flood flood;
    unsigned turn_cost;
    bool is_deferred;               /* libuv holds a connection, and polls the socket again after uv_accept */
    bool is_shortened;              /* the backlog */
    int64_t period_ms, deferred_ms; /* the start of this period, and its last deferral; 0: the queue keeps up */
    unsigned accepted;              /* in this period */
};

/* A connection waits. Returns false to defer it to the end of the turn. is_busy: see flood_may_accept. */
bool accept_queue_admits(struct accept_queue *queue, bool is_busy, int64_t now_ms);
/* For an accepted socket: whether its client has given up in the queue. Then close it unread. */
bool accept_queue_is_abandoned(struct accept_queue *queue, int fd);
void accept_queue_turn_end(struct accept_queue *queue, int listening_fd, int64_t now_ms);

#endif
