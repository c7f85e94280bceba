/* The kinds of this binary fit together; and those that do not are named. */
#include "actors/kind_check.h"
#include "tests/support/test.h"

static void test_the_kinds_that_are_there_fit(void **unused)
{
    struct buf faults = {0};
    (void)unused;
    kinds_check(kinds, &faults);
    buf_add_char(&faults, 0);
    assert_string_equal((const char *)faults.ptr, "");
    buf_free(&faults);
}

/* ---- kinds that do not ---- */

enum { OWN_STEPS = 1, GET = 2 };

static enum err nothing(struct procedure *p)
{
    return procedure_done(p);
}
static enum err take(struct command_context *ctx, struct id account, struct bytes data)
{
    (void)ctx;
    (void)account;
    (void)data;
    return OK;
}
static const struct step steps[] = {{"nothing", nothing}, {0}};
static const struct op ops_a[] = {
    {OWN_STEPS, OP_PROCEDURE, .name = "own", .steps = steps},
    {GET, OP_PROCEDURE, 0, ROLE_USER, 200, "get_a", METHOD_GET, "/v1/a", "It", .steps = steps},
    {0}};
static const struct table tables_a[] = {{TABLE_FIRST, "ones", true, .bound = "only tests write it"},
                                        {TABLE_FIRST + 2, "twos", true, .bound = "only tests write it"},
                                        {0}};
static const struct event_type events_a[] = {{EVENT_FIRST, "a.made"}, {0}};
static const struct parcel_type parcels_a[] = {{PARCEL_FIRST, "letter", take}, {0}};
static const struct alarm alarms_a[] = {{"ring", OWN_STEPS}, {0}};
static const struct kind a = {.id = 1,
                              .name = "a",
                              .tables = tables_a,
                              .ops = ops_a,
                              .events = events_a,
                              .parcels = parcels_a,
                              .alarms = alarms_a};

static const struct op no_ops[] = {{0}};
static const struct table no_tables[] = {{0}};

/* Beside a. */
static void expect(const struct kind *b, const char *faults)
{
    const struct kind *const list[] = {&a, b, NULL};
    struct buf out = {0};
    kinds_check(list, &out);
    buf_add_char(&out, 0);
    assert_string_equal((const char *)out.ptr, faults);
    buf_free(&out);
}

static void test_claims_of_the_same_number_are_named(void **unused)
{
    static const struct table same[] = {{TABLE_FIRST + 2, "threes", false, .bound = "only tests write it"}, {0}};
    static const struct event_type made[] = {{EVENT_FIRST, "b.made"}, {0}};
    static const struct parcel_type letter[] = {{PARCEL_FIRST, "card", take}, {0}};
    static const struct op twice[] = {
        {7, OP_PROCEDURE, .name = "one", .steps = steps}, {7, OP_PROCEDURE, .name = "other", .steps = steps}, {0}};
    (void)unused;
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = no_ops}, "");
    expect(&(struct kind){.id = 1, .name = "b", .tables = no_tables, .ops = no_ops},
           "kind 1 is claimed by both a.id and b.id\nthe next free kind is 2\n");
    expect(&(struct kind){.id = 2, .name = "b", .tables = same, .ops = no_ops},
           "table 12 is claimed by both a.twos and b.threes\nthe next free table is 13\n");
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = no_ops, .events = made},
           "event 1 is claimed by both a.a.made and b.b.made\nthe next free event is 2\n");
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = no_ops, .parcels = letter},
           "outbox message 200 is claimed by both a.letter and b.card\nthe next free outbox message is 201\n");
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = twice},
           "operation 7 is claimed by both b.one and b.other\nthe next free operation is 8\n");
}

static void test_numbers_out_of_range_are_named(void **unused)
{
    static const struct table of_the_node[] = {{TABLE_FIRST - 1, "mine", false, .bound = "only tests write it"}, {0}};
    static const struct event_type high[] = {{EVENT_LAST + 1, "b.made"}, {0}};
    (void)unused;
    expect(&(struct kind){.id = 2, .name = "b", .tables = of_the_node, .ops = no_ops},
           "table 9, claimed by b.mine, is not from 10 to 250\nthe next free table is 13\n");
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = no_ops, .events = high},
           "event 200, claimed by b.b.made, is not from 1 to 199\nthe next free event is 2\n");
}

static void test_operations_that_cannot_run_are_named(void **unused)
{
    static const struct op bad[] = {
        {1, OP_COMMAND, .name = "empty"},
        {2, OP_PROCEDURE, 0, ROLE_USER, 200, "get_b", METHOD_GET, "/v1/a", "It", .steps = steps},
        {3, OP_PROCEDURE, 0, ROLE_USER, 200, "get_a", METHOD_GET, "/v1/b", "It", .steps = steps},
        {0}};
    static const struct alarm wrong[] = {{"ring", 9}, {0}};
    (void)unused;
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = bad, .alarms = wrong},
           "/v1/a is claimed by both a.get_a and b.get_b\na and b both have a public operation get_a\n"
           "b.empty has no reducer\nb.ring runs operation 9, which is no internal procedure\n");
}

static enum err forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    (void)ctx;
    (void)account;
    (void)limit;
    *out_erased = 0;
    return OK;
}

static void test_a_kind_that_exports_nothing_says_so(void **unused)
{
    (void)unused;
    expect(&(struct kind){.id = 2, .name = "b", .tables = no_tables, .ops = no_ops, .forget = forget},
           "b erases what it holds about an account, and does not say what of it is exported\n");
    expect(
        &(struct kind){
            .id = 2, .name = "b", .tables = no_tables, .ops = no_ops, .forget = forget, .exports = no_exports},
        "");
}

static enum err measure_nothing(struct row_usage *row)
{
    (void)row;
    return OK;
}

static void expect_table(struct table table, const char *faults)
{
    table.id = TABLE_LAST;
    table.name = "trial";
    const struct table tables[] = {table, {0}};
    expect(&(struct kind){.id = 2, .name = "b", .tables = tables, .ops = no_ops}, faults);
}

static void test_a_table_declares_its_payer_or_bound(void **unused)
{
    const char *not_one = "table b.trial must declare exactly one of payer, paid_through, follows and bound\n";
    const char *dead_end = "table b.trial does not lead to a payer or bound in its kind\n";
    const struct table_delegation acts = {0};
    (void)unused;
    expect_table((struct table){.bound = "one row"}, "");
    expect_table((struct table){0}, not_one);
    expect_table((struct table){.bound = "one row", .follows = TABLE_FIRST}, not_one);
    expect_table((struct table){.follows = TABLE_FIRST}, dead_end);
    expect_table((struct table){.follows = TABLE_LAST}, dead_end);
    expect_table((struct table){.paid_through = TABLE_LAST}, dead_end);
    expect_table((struct table){.payer = {1U << USAGE_FILES, measure_nothing}},
                 "table b.trial has a payer, but no command declares growth in its categories\n");
    expect_table((struct table){.bound = "one row", .parent = {KEY_PARENT(TOPIC, 0)}, .acts = &acts},
                 "table b.trial acts for a topic's owner, so it needs an erase function\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_kinds_that_are_there_fit),
                                       cmocka_unit_test(test_claims_of_the_same_number_are_named),
                                       cmocka_unit_test(test_a_table_declares_its_payer_or_bound),
                                       cmocka_unit_test(test_numbers_out_of_range_are_named),
                                       cmocka_unit_test(test_a_kind_that_exports_nothing_says_so),
                                       cmocka_unit_test(test_operations_that_cannot_run_are_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
