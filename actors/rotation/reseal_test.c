/* A webhook that changes between a batch's read and its command. */
#include "actors/events/events.h"
#include "actors/rotation/inner.h"
#include "actors/services/secrets.h"
#include "actors/shared/webhook.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

struct world {
    struct procedure procedure;
    struct model_rows model;
    struct arena arena;
    struct command_context ctx;
    struct rotation_progress progress;
    const struct webhook_ask *rival; /* applied just before each of the next `races` commands */
    unsigned races;
};

static void change(struct world *world, const struct webhook_ask *in)
{
    struct reply reply = {0};
    world->ctx.wall_ms++;
    assert_int_equal(webhook_change(&world->ctx, TABLE_EVENT_WEBHOOK, world->ctx.key, in, &reply), OK);
    reply_close(&reply);
}

static struct rows *service_rows(struct procedure *p, unsigned partition)
{
    (void)partition;
    return container_of(p, struct world, procedure)->ctx.rows;
}

static void service_read(struct procedure *p, unsigned partition)
{
    (void)p, (void)partition;
}

static void service_audit(struct procedure *p, const char *action, struct bytes user, struct bytes detail)
{
    (void)p, (void)action, (void)user;
    assert_true(bytes_eq(detail, BYTES_LIT("1")));
}

/* A sealed value is "old:" or "new:", and then the secret. */
static void service_ask(struct procedure *p, uint32_t service, void *raw)
{
    struct secret_request *request = raw;
    (void)p;
    if (service == SERVICE_SEAL) {
        buf_add_lit(request->out, "new:");
        buf_add_bytes(request->out, request->in);
        return;
    }
    struct bytes secret = request->sealed->value;
    request->succeeded = bytes_eq(bytes_cut(&secret, ':'), BYTES_LIT("new"));
    if (service == SERVICE_OPEN_SECRET) {
        buf_add_bytes(request->out, secret);
        request->succeeded = true;
    }
}

static void service_command(struct procedure *p, uint8_t kind, uint8_t op, struct address address, const void *in,
                            bool is_main)
{
    struct world *world = container_of(p, struct world, procedure);
    (void)address, (void)is_main;
    if (world->races > 0) {
        world->races--;
        change(world, world->rival);
    }
    assert_int_equal(kind_op(kind_find(kind), op)->reduce(&world->ctx, in, &p->answer), OK);
}

static void run_batch(struct world *world)
{
    static const struct procedure_services services = {.rows = service_rows,
                                                       .read = service_read,
                                                       .audit = service_audit,
                                                       .ask = service_ask,
                                                       .command = service_command};
    struct rotation_batch *batch = arena_zalloc(&world->arena, sizeof *batch);
    struct procedure *p = &world->procedure;
    *p = (struct procedure){.arena = &world->arena,
                            .in = &world->progress,
                            .state = batch,
                            .services = &services,
                            .steps = rotation_reseal_steps};
    for (const struct step *step; (step = procedure_next_step(p)) != NULL;) {
        p->next++;
        assert_int_equal(step->run(p), OK);
    }
    reply_close(&p->answer);
    world->progress = batch->next;
}

static struct webhook_ask put_of(const char *sealed)
{
    return (struct webhook_ask){
        .verb = WEBHOOK_PUT, .url = BYTES_LIT("http://localhost"), .sealed = bytes_str(sealed), .changes_secret = true};
}

static void expect_after_pass(struct webhook_ask rival, unsigned races, const char *sealed)
{
    struct world world = {.rival = &rival, .races = races};
    const struct webhook_ask first = put_of("old:A");
    struct webhook webhook;
    model_rows_init(&world.model);
    world.ctx = (struct command_context){.rows = &world.model.rows, .arena = &world.arena, .key = BYTES_LIT("ada")};
    change(&world, &first);
    while (!world.progress.cursor.is_done) {
        run_batch(&world);
    }
    assert_int_equal(webhook_find(world.ctx.rows, TABLE_EVENT_WEBHOOK, world.ctx.key, &webhook), OK);
    assert_true(bytes_eq(webhook.sealed, bytes_str(sealed)));
    arena_close(&world.arena);
    model_rows_close(&world.model);
}

static void test_a_new_secret_is_kept(void **state)
{
    (void)state;
    expect_after_pass(put_of("new:B"), 1, "new:B");
    expect_after_pass(put_of("old:B"), 1, "old:B"); /* until the next pass */
}

static void test_a_delivery_does_not_keep_the_old_value(void **state)
{
    const struct webhook_ask note = {.verb = WEBHOOK_NOTE, .failure = BYTES_LIT("timeout")};
    (void)state;
    expect_after_pass(note, 1, "new:A");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_new_secret_is_kept),
                                       cmocka_unit_test(test_a_delivery_does_not_keep_the_old_value)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
