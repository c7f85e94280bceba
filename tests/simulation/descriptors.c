/* Tracks a process's file descriptors, and routes reads and writes by their kind. */
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/simulation/io.h"

int descriptors_end;
static struct descriptor descriptors[DESCRIPTORS_MAX];
static _Thread_local int last_pair;

struct descriptor *descriptor_of(int fd)
{
    static _Thread_local struct descriptor untracked;
    if (this_thread == 0 || fd < 0) {
        untracked = (struct descriptor){0};
        return &untracked;
    }
    if (fd >= DESCRIPTORS_MAX) {
        die("too many open files");
    }
    return &descriptors[fd];
}

int descriptor_open(int fd, enum descriptor_kind kind, struct socket *socket)
{
    *descriptor_of(fd) = (struct descriptor){.kind = kind, .socket = socket};
    if (fd >= 0 && socket != NULL) {
        socket->descriptors++;
        descriptors_end = MAX(descriptors_end, fd + 1);
    }
    return fd;
}

void descriptor_mark_helper(void)
{
    descriptor_of(last_pair)->kind = DESCRIPTOR_HELPER;
}

EXPORT int socketpair(int family, int type, int protocol, int pair[2])
{
    if (REAL(socketpair)(family, type, protocol, pair) != 0) {
        return -1;
    }
    last_pair = descriptor_open(pair[0], DESCRIPTOR_WAKEUP, NULL);
    (void)descriptor_open(pair[1], DESCRIPTOR_WAKEUP, NULL);
    return 0;
}

EXPORT int eventfd(unsigned count, int flags)
{
    return descriptor_open(REAL(eventfd)(count, flags), DESCRIPTOR_WAKEUP, NULL);
}

EXPORT int fcntl(int fd, int command, ...)
{
    va_list arguments;
    va_start(arguments, command);
    long value = va_arg(arguments, long);
    va_end(arguments);
    if (command == F_SETFL && (value & O_DIRECT) != 0) {
        return fail_with(EINVAL); /* only some kernels have it on tmpfs */
    }
    int result = REAL(fcntl)(fd, command, value);
    if (command == F_DUPFD || command == F_DUPFD_CLOEXEC) {
        return descriptor_open(result, descriptor_of(fd)->kind, descriptor_of(fd)->socket);
    }
    return result;
}

static void forget(int fd)
{
    struct descriptor *descriptor = descriptor_of(fd);
    if (descriptor->socket != NULL && --descriptor->socket->descriptors == 0) {
        socket_close(descriptor->socket);
    }
    if (descriptor->undo != 0) {
        (void)REAL(close)(descriptor->undo);
    }
    *descriptor = (struct descriptor){0};
}

EXPORT int close(int fd)
{
    forget(fd);
    return REAL(close)(fd);
}

EXPORT int fclose(FILE *file)
{
    forget(fileno(file));
    return REAL(fclose)(file);
}

/* libuv closes descriptors this way, and some libraries get their entropy. */
EXPORT long syscall(long number, ...)
{
    long words[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++) {
        words[i] = va_arg(arguments, long);
    }
    va_end(arguments);
    switch (number) {
    case SYS_close: return close((int)words[0]);
    case SYS_getrandom: return getrandom((void *)words[0], (size_t)words[1], 0);
    case SYS_io_uring_setup: return fail_with(ENOSYS); /* newer versions of libuv would bypass epoll_ctl */
    default: return REAL(syscall)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
    }
}

/* ---- reading ---- */

EXPORT ssize_t recv(int fd, void *out, size_t cap, int flags)
{
    struct socket *socket = descriptor_of(fd)->socket;
    if (socket == NULL) {
        return REAL(recv)(fd, out, cap, flags);
    }
    return await_socket(fd, POLLIN, flags) ? socket_receive(socket, out, cap, (flags & MSG_PEEK) != 0)
                                           : fail_with(EAGAIN);
}

EXPORT ssize_t read(int fd, void *out, size_t cap)
{
    return descriptor_of(fd)->socket != NULL ? recv(fd, out, cap, 0) : REAL(read)(fd, out, cap);
}

/* ---- writing ---- */

static void wake_reader(const struct descriptor *descriptor)
{
    if (descriptor->kind != DESCRIPTOR_WAKEUP) {
        return;
    }
    if (descriptor->epoll != 0) {
        wake_poller(descriptor_of(descriptor->epoll)->poller, world->now_ns);
    } else {
        wake_all(this_process, WAIT_POLL);
    }
}

EXPORT ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    const struct descriptor *descriptor = descriptor_of(fd);
    if (descriptor->socket == NULL) {
        wake_reader(descriptor);
        return REAL(sendmsg)(fd, message, flags);
    }
    return await_socket(fd, POLLOUT, flags) ? socket_send(descriptor->socket, message->msg_iov, message->msg_iovlen)
                                            : fail_with(EAGAIN);
}

EXPORT ssize_t send(int fd, const void *bytes, size_t len, int flags)
{
    struct iovec part = {.iov_base = (void *)bytes, .iov_len = len};
    return sendmsg(fd, &(struct msghdr){.msg_iov = &part, .msg_iovlen = 1}, flags);
}

EXPORT ssize_t writev(int fd, const struct iovec *parts, int count)
{
    const struct descriptor *descriptor = descriptor_of(fd);
    if (descriptor->socket != NULL) {
        return sendmsg(fd, &(struct msghdr){.msg_iov = (struct iovec *)parts, .msg_iovlen = (size_t)count}, 0);
    }
    if (descriptor->kind == DESCRIPTOR_FILE) {
        size_t len = 0;
        for (int i = 0; i < count; i++) {
            len += parts[i].iov_len;
        }
        bool appends = (REAL(fcntl)(fd, F_GETFL) & O_APPEND) != 0;
        if (!disk_prepare_write(fd, lseek(fd, 0, appends ? SEEK_END : SEEK_CUR), len)) {
            return -1;
        }
    }
    wake_reader(descriptor);
    return REAL(writev)(fd, parts, count);
}

EXPORT ssize_t write(int fd, const void *bytes, size_t len)
{
    if (descriptor_of(fd)->kind == DESCRIPTOR_OTHER) {
        return REAL(write)(fd, bytes, len);
    }
    return writev(fd, &(struct iovec){.iov_base = (void *)bytes, .iov_len = len}, 1);
}

EXPORT int eventfd_write(int fd, eventfd_t value)
{
    return write(fd, &value, sizeof value) < 0 ? -1 : 0;
}
