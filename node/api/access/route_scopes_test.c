/* A route without a fitting scope is named, wherever it is defined. */
#include "node/api/access/route_scopes.h"

#include "tests/support/test.h"

static void test_routes_without_a_fitting_scope_are_named(void **unused)
{
    static const struct op ops[] = {
        {.tag = 1, .name = "internal"},
        {.tag = 2, .name = "good", .path = "/{id}", .role = ROLE_USER, .scope = NEEDS_THIS_CHANNEL_READ},
        {.tag = 3, .name = "undeclared", .path = "/", .role = ROLE_USER},
        {.tag = 4, .name = "anonymous", .path = "/", .scope = NEEDS_SESSION},
        {.tag = 5, .name = "open", .path = "/", .role = ROLE_USER, .scope = OPEN_NO_USER_DATA},
        {.tag = 6, .name = "admin", .path = "/", .role = ROLE_ADMIN, .scope = NEEDS_UNSCOPED},
        {.tag = 7, .name = "nameless", .path = "/", .role = ROLE_USER, .scope = NEEDS_THIS_TOPIC_READ},
        {0}};
    static const struct facade_route routes[] = {{.op = {.name = "public", .path = "/"}},
                                                 {.op = {.name = "own", .path = "/", .role = ROLE_USER}},
                                                 {.op.path = NULL}};
    static const struct page_route pages[] = {{.path = "/new"}, {0}};
    static const struct kind kind = {.name = "kind", .ops = ops};
    static const struct facade tokens = {.name = "tokens", .routes = routes};
    static const struct facade keys = {.name = "keys", .routes = routes + 1, .signing_service = "sqs"};
    struct buf faults = {0};
    (void)unused;
    route_scopes_check((const struct kind *[]){&kind, NULL}, (const struct facade *[]){&tokens, &keys, NULL}, pages,
                       &faults);
    buf_add_char(&faults, 0);
    assert_string_equal((const char *)faults.ptr,
                        "kind: undeclared declares no scope: choose one in actors/op_scope.h\n"
                        "kind: anonymous has a scope that is for another role\n"
                        "kind: open has a scope that is for another role\n"
                        "kind: admin has a scope that is for another role\n"
                        "kind: nameless has a scope for one topic or channel, but its path names none\n"
                        "tokens: public declares no scope: choose one in actors/op_scope.h\n"
                        "keys: own declares no scope: choose one in actors/op_scope.h\n"
                        "page: /new declares no scope: choose one in actors/op_scope.h\n");
    buf_free(&faults);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_routes_without_a_fitting_scope_are_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
