/* The listen backlog of a flooded worker, in virtual time. */
#include "node/net/accept_queue.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/admission/queue_delay.h"
#include "tests/support/test.h"

enum { SECOND = 1000, FLOOD_S = 10 };

static void test_a_throttled_worker_keeps_no_more_connections_waiting_than_it_soon_accepts(void **state)
{
    (void)state;
    const struct sockaddr_in loopback = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&loopback, sizeof loopback), 0);
    assert_int_equal(listen(fd, ACCEPT_BACKLOG), 0);
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 || info.tcpi_sacked == 0) { /* the backlog */
        close(fd);
        skip(); /* QEMU does not report it */
    }

    struct accept_queue queue = {0};
    int64_t accepted = 0;
    flood_set_worker_millicores(50);
    while (!flood_count_refusal(&queue.flood, REFUSED_CHEAP_WORK, SECOND)) {
    }
    for (int ms = SECOND; ms < (1 + FLOOD_S) * SECOND; ms++) {
        while (accept_queue_admits(&queue, true, ms)) {
            accepted++;
        }
        accept_queue_turn_end(&queue, fd, ms);
    }
    assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len), 0);
    close(fd);
    int64_t wait_ms = accepted > 0 ? (int64_t)info.tcpi_sacked * FLOOD_S * SECOND / accepted : INT64_MAX;
    assert_in_range(wait_ms, 1, queue_target_ms() * 3 / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_throttled_worker_keeps_no_more_connections_waiting_than_it_soon_accepts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
