/* The origins of push endpoints, and the URLs that are none. */
#include "actors/push/endpoint.h"

#include "tests/support/test.h"

static void test_origins(void **state)
{
    static const char *const cases[][2] = {{"https://push.example/a/b?c=d:e@f", "https://push.example"},
                                           {"HTTPS://Push.Example:443?x", "https://push.example"},
                                           {"https://push.example:8443", "https://push.example:8443"},
                                           {"https://[2001:db8::1]/a", "https://[2001:db8::1]"},
                                           {"http://[::1]:81/a", "http://[::1]:81"},
                                           {"http://localhost:80/a", "http://localhost"},
                                           {"http://push.example/a", ""},
                                           {"https://user@push.example/a", ""},
                                           {"https://push.example:/a", ""},
                                           {"https://push.example:65536/a", ""},
                                           {"https://push.example\\a", ""},
                                           {"https://push.example/a b", ""},
                                           {"https://push.example/a\r\n", ""},
                                           {"https://:443/a", ""},
                                           {"https:///a", ""},
                                           {"https://", ""},
                                           {"ftp://push.example/a", ""},
                                           {"push.example", ""}};
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        if (!bytes_is(push_endpoint_origin(bytes_str(cases[i][0]), &arena), cases[i][1])) {
            fail_msg("%s", cases[i][0]);
        }
    }
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_origins)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
