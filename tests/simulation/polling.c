/* poll and epoll in virtual time, over simulated sockets and the kernel's descriptors. Both are level-triggered. */
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/simulation/io.h"

void wake_poller(int thread, int64_t at_ns)
{
    if (world->threads[thread].reason == WAIT_POLL || world->threads[thread].reason == WAIT_EPOLL) {
        wake_at(thread, at_ns);
    }
}

static int64_t deadline_in(int timeout_ms)
{
    return timeout_ms < 0 ? NEVER : world->now_ns + timeout_ms * MILLISECOND;
}

static int poll_once(struct pollfd *fds, nfds_t count, int64_t *next_ns)
{
    int ready = 0;
    for (nfds_t i = 0; i < count; i++) {
        const struct descriptor *descriptor = descriptor_of(fds[i].fd);
        if (descriptor->socket != NULL) {
            fds[i].revents = (short)socket_poll(descriptor->socket, fds[i].events, next_ns);
        } else { /* the simulation stands still until a helper replies */
            (void)TEMP_FAILURE_RETRY(REAL(poll)(&fds[i], 1, descriptor->kind == DESCRIPTOR_HELPER ? -1 : 0));
        }
        ready += fds[i].revents != 0;
    }
    return ready;
}

EXPORT int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    if (this_thread == 0) {
        return REAL(poll)(fds, count, is_helper && timeout_ms > 0 ? -1 : timeout_ms);
    }
    int64_t deadline_ns = deadline_in(timeout_ms);
    for (;;) {
        int64_t next_ns = deadline_ns;
        int ready = poll_once(fds, count, &next_ns);
        if (ready > 0 || world->now_ns >= deadline_ns) {
            return ready;
        }
        block(WAIT_POLL, next_ns);
    }
}

bool await_socket(int fd, short events, int message_flags)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    if (poll(&wanted, 1, 0) > 0) {
        return true;
    }
    bool may_block = (message_flags & MSG_DONTWAIT) == 0 && (REAL(fcntl)(fd, F_GETFL) & O_NONBLOCK) == 0;
    return may_block && poll(&wanted, 1, -1) > 0;
}

EXPORT int epoll_ctl(int epoll, int operation, int fd, struct epoll_event *interest)
{
    struct descriptor *descriptor = descriptor_of(fd);
    if (operation != EPOLL_CTL_DEL) {
        descriptor->epoll = epoll;
        descriptor->interest = *interest;
    } else if (descriptor->epoll == epoll) {
        descriptor->epoll = 0;
    }
    return descriptor->socket != NULL ? 0 : REAL(epoll_ctl)(epoll, operation, fd, interest);
}

static int epoll_once(int epoll, struct epoll_event *out, int cap, int64_t *next_ns)
{
    int ready = REAL(epoll_wait)(epoll, out, cap, 0);
    const struct descriptor *descriptor = descriptor_of(0), *end = descriptor + descriptors_end;
    for (; descriptor < end && ready >= 0 && ready < cap; descriptor++) {
        if (descriptor->epoll == epoll && descriptor->socket != NULL) {
            int events = socket_poll(descriptor->socket, (int)descriptor->interest.events, next_ns);
            if (events != 0) {
                out[ready++] = (struct epoll_event){.events = (uint32_t)events, .data = descriptor->interest.data};
            }
        }
    }
    return ready;
}

/* Every call gives up the turn, so a busy event loop starves nobody. */
EXPORT int epoll_wait(int epoll, struct epoll_event *out, int cap, int timeout_ms)
{
    int64_t deadline_ns = deadline_in(timeout_ms);
    if (world->is_lockstep && timeout_ms > 0) {
        deadline_ns -= deadline_ns % MILLISECOND;
    }
    descriptor_of(epoll)->poller = this_thread;
    for (bool has_yielded = false;; has_yielded = true) {
        int64_t next_ns = deadline_ns;
        int ready = epoll_once(epoll, out, cap, &next_ns);
        if (ready != 0 || world->now_ns >= deadline_ns) {
            if (!has_yielded) {
                block(WAIT_TIME, world->now_ns);
            }
            return ready;
        }
        block(WAIT_EPOLL, next_ns);
    }
}

EXPORT int epoll_pwait(int epoll, struct epoll_event *out, int cap, int timeout_ms, const sigset_t *mask)
{
    (void)mask;
    return epoll_wait(epoll, out, cap, timeout_ms);
}
