/* A process's file descriptors, and the simulated network and disk behind them. */
#ifndef BELFRY_SIMULATION_IO_H
#define BELFRY_SIMULATION_IO_H

#include <sys/epoll.h>
#include <sys/uio.h>

#include "tests/simulation/world.h"

enum { DESCRIPTORS_MAX = 4096 };

enum descriptor_kind {
    DESCRIPTOR_OTHER,  /* the kernel handles it alone */
    DESCRIPTOR_SOCKET, /* simulated; the kernel's socket only holds the number and the flags */
    DESCRIPTOR_FILE,   /* on the machine's disk */
    DESCRIPTOR_WAKEUP, /* an eventfd or a socket pair between threads */
    DESCRIPTOR_HELPER, /* leads to a helper process */
};

struct descriptor {
    enum descriptor_kind kind;
    struct socket *socket;
    int epoll; /* the instance that watches it, or 0 */
    struct epoll_event interest;
    int poller; /* of an epoll instance: its thread */
    int undo;   /* of a file: its open undo log, or 0 */
};

/* ---- descriptors.c ---- */

extern int descriptors_end;
/* Outside the schedule every descriptor is DESCRIPTOR_OTHER. */
struct descriptor *descriptor_of(int fd);
/* Returns `fd`, which may be the -1 of a failed call. */
int descriptor_open(int fd, enum descriptor_kind kind, struct socket *socket);
/* Marks the socket pair that this thread has created last as DESCRIPTOR_HELPER. */
void descriptor_mark_helper(void);

/* ---- polling.c ---- */

/* Waits for the poll(2) events of a socket, unless it is non-blocking. Returns whether it is ready. */
bool await_socket(int fd, short events, int message_flags);
void wake_poller(int thread, int64_t at_ns);

/* ---- network.c ---- */

struct socket *socket_new(int family, int process);
void socket_connect(struct socket *socket);
struct socket *socket_accept(struct socket *listener);
/* Returns the poll(2) events that are ready. Lowers `next_ns` to the time at which that changes by itself. */
int socket_poll(struct socket *socket, int events, int64_t *next_ns);
int socket_error(const struct socket *socket);
/* These two need a socket that is ready. */
ssize_t socket_send(struct socket *socket, const struct iovec *parts, size_t count);
ssize_t socket_receive(struct socket *socket, void *out, size_t cap, bool peeks);
void socket_shut_down(struct socket *socket);
void socket_close(struct socket *socket);
void network_close_all(int process);
/* Retransmits what has waited for a route that works again. */
void network_resume(void);

/* ---- disk.c ---- */

/* Applies the disk's faults, and saves what the write replaces. Returns false with errno if the write fails. */
bool disk_prepare_write(int fd, off_t at, size_t len);

#endif
