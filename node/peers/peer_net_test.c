/* One worker accepts more links than it accepts unfinished handshakes. The net dials its own listener. */
#include "node/peers/peer_net.h"

#include <sodium.h>
#include <stdio.h>
#include <sys/resource.h>

#include "node/base/limits.h"
#include "tests/support/test.h"

enum { STEP = 64 /* dials at a time, to fit the listener's backlog */, LINKS = LIMIT_PEER_HANDSHAKES + STEP };
enum { CHECK_MS = 5, CHECKS_MAX = 6000 };

static struct worker worker;
static struct peer_net net;
static char address[LINK_ADDRESS_BYTES];
static unsigned dialed, up, checks;

/* NOLINTNEXTLINE(readability-non-const-parameter): the handler's type */
static enum err welcome(void *ctx, const struct link_hello *peer, bool is_dialed, char *why)
{
    (void)ctx;
    (void)peer;
    (void)is_dialed;
    (void)why;
    return OK;
}

static void dial_more(struct timer *timer)
{
    up = 0;
    peer_net_each(link, &net)
    {
        up += peer_dial_is_up(peer_dial_of(link));
    }
    if (up == LINKS || ++checks == CHECKS_MAX) {
        peer_net_close(&net);
        worker_stop(&worker);
        return;
    }
    for (; dialed < up + STEP && dialed < LINKS; dialed++) {
        peer_net_dial(&net, 0, address);
    }
    worker_timer(&worker, timer, CHECK_MS);
}

static void test_authenticated_links_do_not_count_as_handshakes(void **state)
{
    struct secrets secrets = {.len = 1, .list = {{1}}};
    struct link_hello hello = {.node = id_make(1, 0, 1), .workers = 1, .version = 1};
    struct log *log = log_new("/dev/null", LOG_ERROR, clock_system());
    struct peer_net *nets[] = {&net};
    struct timer timer = {.fire = dial_more};
    struct rlimit files;
    unsigned port = 0;
    (void)state;
    assert_true(sodium_init() >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0);
    files.rlim_cur = (rlim_t)3 * LINKS;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    worker_init(&worker, 0, clock_system(), log);
    peer_net_init(&net, &worker, &hello, &secrets, &(struct peer_net_handler){.met = welcome});
    net.resolver = resolver_new(NULL);
    assert_int_equal(peer_net_listen(&net, "127.0.0.1:0", nets, 1, &port), OK);
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
    peer_net_start(&net);
    worker_timer(&worker, &timer, 0);
    worker_start(&worker);
    worker_join(&worker);
    assert_int_equal(up, LINKS);
    resolver_free(net.resolver);
    worker_close(&worker);
    log_free(log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_authenticated_links_do_not_count_as_handshakes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
