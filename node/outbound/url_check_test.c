/* Tests which URLs and origins a setting may have. */
#include "node/outbound/url_check.h"

#include "tests/support/test.h"

static void test_valid_urls_and_origins(void **state)
{
    static const char *const origins[] = {"https://a.example", "http://my_host:8080", "http://[::1]:80",
                                          "capacitor://localhost", "moz-extension://0f-a"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(origins); i++) {
        assert_null(url_fault(bytes_str(origins[i]), URL_ORIGIN | URL_ANY_SCHEME));
    }
    assert_null(url_fault(BYTES_LIT("https://ada:secret@A.example:4318/v1/traces?key=1"), 0));
    assert_null(url_fault(BYTES_LIT("HTTPS://A.example"), URL_ORIGIN | URL_ANY_CASE));
}

static void test_what_libcurl_repairs_is_no_origin(void **state)
{
    static const char *const texts[] = {"http:/host",     "http:///host",       "http://0x7f.1",    "http://host:",
                                        "http://host:08", "http://host/",       "http://ada@host",  "http://host?",
                                        "http://Host",    "http://m\u00fcller", "http://*.example", "http://h%6fst",
                                        "file://",        "http://a,http://b",  "http://a b",       ""};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        if (url_fault(bytes_str(texts[i]), URL_ORIGIN | URL_ANY_SCHEME) == NULL) {
            fail_msg("%s passes as an origin", texts[i]);
        }
    }
    assert_non_null(url_fault(BYTES_LIT("ftp://host"), 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_valid_urls_and_origins),
                                       cmocka_unit_test(test_what_libcurl_repairs_is_no_origin)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
