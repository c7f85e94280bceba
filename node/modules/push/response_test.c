/* Which vendor an endpoint belongs to, and who may read its reasons. push_vendors_test.py has the statuses. */
#include "node/modules/push/response.h"

#include "tests/support/test.h"

static void test_vendors_are_known_by_their_domains(void **state)
{
    static const struct {
        const char *origin;
        enum push_vendor vendor;
    } cases[] = {{"https://fcm.googleapis.com", VENDOR_FCM},
                 {"https://web.push.apple.com", VENDOR_APPLE},
                 {"https://updates.push.services.mozilla.com", VENDOR_MOZILLA},
                 {"https://wns2-par02p.notify.windows.com", VENDOR_WNS},
                 {"https://notpush.apple.com", VENDOR_OTHER},
                 {"https://fcm.googleapis.com.example.org", VENDOR_OTHER},
                 {"https://fcm.googleapis.com:8443", VENDOR_OTHER},
                 {"http://127.0.0.1:1", VENDOR_OTHER},
                 {"", VENDOR_OTHER}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_int_equal(push_vendor_of(bytes_str(cases[i].origin)), cases[i].vendor);
    }
}

static void test_plain_text_is_public_only_from_a_vendor(void **state)
{
    struct push_response response = {VENDOR_FCM, 403, BYTES_LIT(" invalid\r\n\xff\0JWT\n"), BYTES_NONE};
    struct push_judgement judgement = push_judge(&response);
    (void)state;
    assert_int_equal(judgement.verdict, PUSH_REFUSED);
    assert_string_equal(judgement.reason, "invalid JWT");
    assert_true(judgement.is_reason_public);
    response.vendor = VENDOR_OTHER;
    assert_false(push_judge(&response).is_reason_public);
    response.body = BYTES_LIT("{\"message\": \"private\"}");
    assert_false(push_judge(&response).is_reason_public);
}

static void test_a_long_reason_is_cut(void **state)
{
    char text[4 * PUSH_REASON_BYTES];
    (void)state;
    memset(text, 'a', sizeof text);
    struct push_judgement judgement =
        push_judge(&(struct push_response){VENDOR_WNS, 400, BYTES_NONE, bytes_of(text, sizeof text)});
    assert_int_equal(strlen(judgement.reason), PUSH_REASON_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_vendors_are_known_by_their_domains),
                                       cmocka_unit_test(test_plain_text_is_public_only_from_a_vendor),
                                       cmocka_unit_test(test_a_long_reason_is_cut)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
