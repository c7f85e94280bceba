/* Each kind of response that OTLP/HTTP allows, and the pauses between retries. */
#include "node/codec/formats/otlp_response.h"

#include "tests/support/test.h"

static void test_only_four_statuses_are_retried(void **state)
{
    (void)state;
    assert_int_equal(otlp_judge(0, BYTES_NONE, 10).verdict, OTLP_RETRY);
    for (unsigned status = 200; status < 600; status++) {
        struct otlp_outcome outcome = otlp_judge(status, BYTES_NONE, 10);
        bool retry = status == 429 || (status >= 502 && status <= 504);
        assert_int_equal(outcome.verdict, status < 300 ? OTLP_ACCEPTED : retry ? OTLP_RETRY : OTLP_REFUSED);
        assert_int_equal(outcome.rejected, status < 300 || retry ? 0 : 10);
    }
}

static void test_bodies_are_understood(void **state)
{
    static const struct {
        unsigned status;
        const char *body;
        enum otlp_verdict verdict;
        unsigned rejected;
        const char *why;
    } cases[] = {
        {200, "{}", OTLP_ACCEPTED, 0, ""},
        {200, "{\"partialSuccess\":{}}", OTLP_ACCEPTED, 0, ""},
        {202, "OK", OTLP_ACCEPTED, 0, ""},
        {200, "{\"partialSuccess\":{\"rejectedSpans\":\"3\",\"errorMessage\":\"old\"}}", OTLP_PARTIAL, 3,
         "3 of 10 spans rejected: old"},
        {200, "{\"partial_success\":{\"rejected_spans\":4}}", OTLP_PARTIAL, 4, "4 of 10"},
        {200, "{\"partialSuccess\":{\"rejectedSpans\":\"99999999999\"}}", OTLP_PARTIAL, 10, "10 of 10"},
        {200, "{\"partialSuccess\":{\"rejectedSpans\":-1,\"errorMessage\":\"hint\"}}", OTLP_PARTIAL, 0, "hint"},
        {200, "\n<!DOCTYPE html>", OTLP_REFUSED, 10, "web page"},
        {400, "{\"code\":3,\"message\":\"bad id\"}", OTLP_REFUSED, 10, "HTTP status 400: bad id"},
        {401, "{\"message\":\"the key\"}", OTLP_REFUSED, 10, "HTTP status 401: check the credentials"},
        {404, "404 page not found", OTLP_REFUSED, 10, "/v1/traces"},
        {502, "<html>", OTLP_RETRY, 0, "HTTP status 502"}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct otlp_outcome outcome = otlp_judge(cases[i].status, bytes_str(cases[i].body), 10);
        assert_int_equal(outcome.verdict, cases[i].verdict);
        assert_int_equal(outcome.rejected, cases[i].rejected);
        assert_non_null(strstr(outcome.why, cases[i].why));
    }
}

static void test_pauses_grow_up_to_a_bound(void **state)
{
    static const int64_t pauses_ms[] = {1000, 2000, 4000, 8000, 16000, 30000, 30000};
    (void)state;
    for (unsigned i = 0; i < ARRAY_LEN(pauses_ms); i++) {
        assert_int_equal(otlp_pause_ms(i + 1, 0, 0), pauses_ms[i]);
        assert_in_range(otlp_pause_ms(i + 1, 0, UINT64_MAX), pauses_ms[i] * 3 / 4, pauses_ms[i] - 1);
    }
    assert_int_equal(otlp_pause_ms(UINT32_MAX, INT64_MIN, 0), OTLP_BACKOFF_MS_MAX);
    assert_int_equal(otlp_pause_ms(1, 1, 100), 1000);
    assert_int_equal(otlp_pause_ms(1, 90, 100), 90000);
    assert_int_equal(otlp_pause_ms(1, INT64_MAX, 0), OTLP_RETRY_FOR_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_four_statuses_are_retried),
                                       cmocka_unit_test(test_bodies_are_understood),
                                       cmocka_unit_test(test_pauses_grow_up_to_a_bound)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
