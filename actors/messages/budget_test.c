/* A spent budget stops the reducers of chat and communities, but only since its command version. */
#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/shared/coalesced.h"
#include "actors/spaces/spaces.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

static enum err post(struct command_context *ctx)
{
    struct buf items = {0};
    struct reply reply = {0};
    enum err err = OK;
    coalesced_add(&items, &ctx->caller, BYTES_LIT("\x80"));
    assert_int_equal(message_post_reduce(ctx, &(struct coalesced){.items = buf_bytes(&items)}, &reply), OK);
    struct bytes parts = buf_bytes(&reply.body), part;
    assert_true(coalesced_part(&parts, &err, &part));
    reply_close(&reply);
    buf_free(&items);
    return err;
}

static void expect_stop(unsigned known, uint64_t spent, bool stops)
{
    const struct id id = id_make(1, 1, 1);
    struct model_rows model;
    struct arena arena = {0};
    unsigned erased = 0;
    model_rows_init(&model);
    struct command_context ctx = {.rows = &model.rows,
                                  .arena = &arena,
                                  .partition = 1,
                                  .partitions = 1,
                                  .key = id_bytes(&id),
                                  .now_ms = 1800000000000,
                                  .order_ms = 1800000000000,
                                  .known = known,
                                  .spent = spent};
    assert_int_equal(post(&ctx) == COALESCED_DEFERRED, stops);
    assert_int_equal(spaces_kind.forget(&ctx, id, 200, &erased), OK);
    assert_int_equal(erased, stops ? 200 : 0); /* the whole limit asks for another command */
    buf_free(&ctx.touched);
    arena_close(&arena);
    model_rows_close(&model);
}

static void test_spent_budget(void **state)
{
    (void)state;
    expect_stop(BUDGET_SINCE, BUDGET_UNITS, true);
    expect_stop(BUDGET_SINCE, BUDGET_UNITS - 1, false);
    expect_stop(BUDGET_SINCE - 1, BUDGET_UNITS, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_spent_budget)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
