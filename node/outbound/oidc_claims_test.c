/* For which addresses Google is authoritative. No mock issuer can have its name. */
#include "node/outbound/oidc_claims.h"

#include "tests/support/test.h"

#define GOOGLE "https://accounts.google.com"

static bool may_be_stale(const char *issuer, const char *address, const char *hosted_domain)
{
    struct person person = {0};
    json_t *token =
        json_pack("{s:s,s:s,s:b,s:s*}", "sub", "1", "email", address, "email_verified", 1, "hd", hosted_domain);
    buf_add_str(&person.issuer, issuer);
    oidc_read_person(&(struct oidc_claims){.token = token}, "", &person);
    assert_true(person.email_verified); /* so a new account gets it in any case */
    bool is_stale = person.email_may_be_stale;
    person_close(&person);
    json_decref(token);
    return is_stale;
}

static void test_googles_own_mailboxes(void **state)
{
    (void)state;
    assert_false(may_be_stale(GOOGLE, "bob@gmail.com", NULL));
    assert_false(may_be_stale(GOOGLE, "Bob@GoogleMail.com", NULL));
    assert_false(may_be_stale(GOOGLE, "bob@company.example", "company.example"));
}

static void test_other_mailboxes(void **state)
{
    (void)state;
    assert_true(may_be_stale(GOOGLE, "bob@company.example", NULL));
    assert_true(may_be_stale(GOOGLE, "bob@company.example", ""));
    assert_true(may_be_stale(GOOGLE, "bob@notgmail.com", NULL));
    assert_true(may_be_stale(GOOGLE, "bob@gmail.com.example", NULL));
    assert_true(may_be_stale(GOOGLE, "gmail.com", NULL));
    assert_false(may_be_stale("https://login.example.org", "bob@company.example", NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_googles_own_mailboxes),
                                       cmocka_unit_test(test_other_mailboxes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
