/* Names whose addresses change, and name servers that are slow or gone. */
#include "node/peers/resolver.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <unistd.h>

#include "tests/support/test.h"

/* The name server's answer: the last byte of 10.0.0.N; 0: there is no such name. While `silent` is true, it gives
 * none. */
static atomic_uint says;
static atomic_bool silent;
static atomic_uint asked;

static void look_up(const char *host, struct resolved *out)
{
    (void)host;
    unsigned last = atomic_load(&says);
    while (atomic_load(&silent)) {
        (void)usleep(100);
    }
    out->len = last != 0;
    out->list[0].ss_family = AF_INET;
    ((struct sockaddr_in *)&out->list[0])->sin_addr.s_addr = htonl(10U << 24 | last);
    (void)snprintf(out->why, sizeof out->why, "%s", last == 0 ? "no such name" : "");
    atomic_fetch_add(&asked, 1);
}

static void expect_dial(struct resolver *resolver, int64_t now_ms, const char *expected)
{
    struct sockaddr_storage found;
    char text[64], why[128] = "";
    enum err err;
    while ((err = resolver_dial(resolver, "h1:9080", 0, now_ms, &found, why, sizeof why)) == ERR_TIMEOUT) {
        (void)usleep(100);
    }
    if (expected == NULL) {
        assert_int_equal(err, ERR_NOT_FOUND);
        assert_string_equal(why, "cannot resolve its name (no such name)");
    } else {
        assert_int_equal(err, OK);
        host_port_format(&found, text, sizeof text);
        assert_string_equal(text, expected);
    }
}

static void test_a_name_is_looked_up_anew(void **state)
{
    (void)state;
    struct resolver *resolver = resolver_new(look_up);
    atomic_store(&says, 0);
    expect_dial(resolver, 1000, NULL);
    atomic_store(&says, 1);
    expect_dial(resolver, 2500, "10.0.0.1:9080");
    atomic_store(&says, 2);
    unsigned before = atomic_load(&asked);
    expect_dial(resolver, 2600, "10.0.0.1:9080"); /* asked a moment ago */
    assert_int_equal(atomic_load(&asked), before);
    expect_dial(resolver, 4000, "10.0.0.2:9080");
    atomic_store(&says, 0);
    expect_dial(resolver, 6000, "10.0.0.2:9080"); /* the old answer stays when the name server is gone */
    resolver_free(resolver);
}

static void test_a_silent_name_server_holds_nobody_up(void **state)
{
    (void)state;
    struct resolver *resolver = resolver_new(look_up);
    struct sockaddr_storage found;
    char why[128];
    atomic_store(&says, 3);
    expect_dial(resolver, 1000, "10.0.0.3:9080");
    atomic_store(&silent, true);
    assert_int_equal(resolver_dial(resolver, "h1:9080", 0, 3000, &found, why, sizeof why), ERR_TIMEOUT);
    assert_int_equal(resolver_dial(resolver, "h1:9080", 0, 3000 + RESOLVER_LATE_MS, &found, why, sizeof why), OK);
    assert_int_equal(resolver_dial(resolver, "h2:9080", 0, 9000, &found, why, sizeof why), ERR_TIMEOUT);
    resolver_free(resolver); /* with lookups under way */
    unsigned before = atomic_load(&asked);
    atomic_store(&silent, false);
    while (atomic_load(&asked) < before + 2) {
        (void)usleep(100);
    }
}

static void test_numbers_need_no_name_server(void **state)
{
    (void)state;
    struct resolver *resolver = resolver_new(look_up);
    struct sockaddr_storage found;
    char why[128];
    unsigned before = atomic_load(&asked);
    assert_int_equal(resolver_dial(resolver, "[::1]:9080", 0, 0, &found, why, sizeof why), OK);
    assert_int_equal(resolver_dial(resolver, "localhost:9080", 0, 0, &found, why, sizeof why), OK);
    assert_int_equal(resolver_dial(resolver, "10.0.0.1", 0, 0, &found, why, sizeof why), ERR_BAD_REQUEST);
    assert_int_equal(atomic_load(&asked), before);
    resolver_free(resolver);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_name_is_looked_up_anew),
        cmocka_unit_test(test_a_silent_name_server_holds_nobody_up),
        cmocka_unit_test(test_numbers_need_no_name_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
