/* Nodes that are older than the window are told apart by their hellos, and refused. */
#include "actors/versions.h"
#include "actors/window.h"
#include "node/membership/welcome.h"
#include "tests/support/test.h"

/* The nine fields of that commit's hello: node, cluster, run, workers, worker, address, software, partitions, and
 * has_leader. */
static const char first_layout_hello[] = "\x89"
                                         "\x01\xc4\x10\x01\xa2\xb4\x29\x4a\xbe\x80\x00\xbc\x7f\xd5\xc8\x3e\xa9\x59\x9c"
                                         "\x02\xc4\x10\x01\xa2\xb4\x29\x4a\xf1\x80\x00\xa8\xb4\xae\xbc\xf1\x06\x52\x94"
                                         "\x03\x07\x04\x01\x05\x00"
                                         "\x06\xa7h1:9080"
                                         "\x07\xa5"
                                         "0.1.0"
                                         "\x08\x10\x09\xc3";

static void test_first_layout_peer_is_refused(void **state)
{
    struct link_hello hello;
    char why[LINK_REASON_BYTES] = "";
    (void)state;
    assert_true(link_hello_unpack(BYTES_LIT(first_layout_hello), &hello));
    assert_int_equal(welcome_check_release(&hello, why), ERR_FORBIDDEN);
    assert_non_null(strstr(why, "commit 173472af"));
    assert_non_null(strstr(why, "`belfry migrate` on each"));
}

static void test_only_the_last_release_and_later_ones_are_accepted(void **state)
{
    (void)state;
    for (unsigned version = 1; version <= version_own() + 1; version++) {
        char why[LINK_REASON_BYTES] = "";
        enum err err = welcome_check_release(&(struct link_hello){.version = version}, why);
        assert_int_equal(err, version < WINDOW_VERSION ? ERR_FORBIDDEN : OK);
        if (err != OK) {
            assert_non_null(strstr(why, version_first_release(version)));
            assert_non_null(strstr(why, version_first_release(WINDOW_VERSION)));
            assert_non_null(strstr(why, "first, or upgrade all nodes at once"));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_first_layout_peer_is_refused),
                                       cmocka_unit_test(test_only_the_last_release_and_later_ones_are_accepted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
