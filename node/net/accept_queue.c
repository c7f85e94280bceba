/* Paces accepts, and adapts the listen backlog. */
#include "node/net/accept_queue.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "node/admission/queue_delay.h"

enum { ACCEPT_COST = 4, ABANDONED_COST = 1, TURN_COST_MAX = 32 * ACCEPT_COST };
/* A throttled worker accepts only tens of connections a second, and each waits for the whole backlog. */
enum { BACKLOG_MIN = 8 };

bool accept_queue_admits(struct accept_queue *queue, bool is_busy, int64_t now_ms)
{
    queue->is_deferred = queue->turn_cost >= TURN_COST_MAX || !flood_may_accept(&queue->flood, is_busy, now_ms);
    if (!queue->is_deferred) {
        queue->turn_cost += ACCEPT_COST;
        queue->accepted++;
        return true;
    }
    if (queue->period_ms == 0) {
        queue->period_ms = now_ms;
        queue->accepted = 0;
    }
    queue->deferred_ms = now_ms;
    return false;
}

bool accept_queue_is_abandoned(struct accept_queue *queue, int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    if (!queue->is_shortened || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
        info.tcpi_state != TCP_CLOSE_WAIT) {
        return false;
    }
    queue->turn_cost -= ACCEPT_COST - ABANDONED_COST;
    queue->accepted--;
    return true;
}

static bool is_empty(int listening_fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    /* For a listening socket, Linux reports the length of its queue here. */
    return getsockopt(listening_fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 || info.tcpi_unacked == 0;
}

void accept_queue_turn_end(struct accept_queue *queue, int listening_fd, int64_t now_ms)
{
    queue->turn_cost = 0;
    if (queue->period_ms == 0) {
        return;
    }
    bool keeps_up = queue->is_shortened ? now_ms - queue->deferred_ms >= 2 * queue_target_ms()
                                        : !queue->is_deferred && is_empty(listening_fd);
    if (keeps_up) {
        if (queue->is_shortened) {
            (void)listen(listening_fd, ACCEPT_BACKLOG);
        }
        queue->is_shortened = false;
        queue->period_ms = 0;
    } else if (now_ms - queue->period_ms >= queue_target_ms()) {
        unsigned backlog = BACKLOG_MIN + queue->accepted;
        (void)listen(listening_fd, backlog < ACCEPT_BACKLOG ? (int)backlog : ACCEPT_BACKLOG);
        queue->is_shortened = true;
        queue->period_ms = now_ms;
        queue->accepted = 0;
    }
}
