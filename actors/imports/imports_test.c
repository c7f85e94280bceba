/* Random things come, change and go on two replicas: the invariants of all kinds hold after each
 * (tests/support/world.h). The plans are those of the procedure, made on the first replica's rows. */
#include <stdio.h>

#include "actors/auth/auth.h"
#include "actors/imports/inner.h"
#include "tests/support/world.h"

enum { IDS = 3, STEPS = 1200 };

struct importer {
    struct procedure procedure;
    struct world world;
    bool cut; /* the request ends after it has reserved the address */
    unsigned fates[THING_TYPES][FATE_REFUSED + 1];
};

static struct rows *rows_of(struct procedure *p, unsigned partition)
{
    assert_int_equal(partition, 1);
    return &container_of(p, struct importer, procedure)->world.replicas[0].rows.rows;
}

static const struct procedure_services services = {.rows = rows_of};

static enum fate bring(struct importer *im, const struct thing *thing)
{
    struct arena arena = {0};
    struct bring_in in = {.product = PRODUCT_BEEP};
    struct bring_state state = {0};
    struct reply reply = {0};
    struct plan plan = {.thing = *thing};
    struct buf packed = {0}, moves = {0};
    im->procedure = (struct procedure){.arena = &arena,
                                       .now_ms = im->world.now,
                                       .wall_ms = test_wall(im->world.now),
                                       .partitions = 1,
                                       .in = &in,
                                       .state = &state,
                                       .reply = &reply,
                                       .services = &services};
    field_pack(&packed, thing_fields, thing);
    MOVE_SET(&plan.move, thing, buf_bytes(&packed));
    assert_int_equal(import_plan(&im->procedure, &plan), OK);
    if (im->cut) {
        const struct side_command *side = &plan.before[0];
        assert_non_null(side->in);
        assert_int_equal(
            world_run(&im->world, &auth_kind, side->op, side->address.key, (struct id){{0}}, side->in, &reply), OK);
    } else if (plan.partition != 0) {
        struct take_in take = {0};
        struct import_out out = {0};
        struct thing_result results[2] = {0};
        struct bytes item;
        field_objects_add(&moves, import_move_fields, &plan.move); /* twice, as by two requests that meet */
        field_objects_add(&moves, import_move_fields, &plan.move);
        FIELD_SET(take_fields, &take, struct take_in, product, PRODUCT_BEEP);
        FIELD_SET(take_fields, &take, struct take_in, moves, buf_bytes(&moves));
        assert_int_equal(
            world_run(&im->world, &imports_kind, IMPORTS_TAKE, BYTES_LIT("import"), (struct id){{0}}, &take, &reply),
            OK);
        assert_int_equal(field_unpack(import_out_fields, buf_bytes(&reply.body), &out), OK);
        for (size_t i = 0; i < ARRAY_LEN(results); i++) {
            assert_true(field_objects_next(&out.results, &item));
            assert_int_equal(field_unpack(thing_result_fields, item, &results[i]), OK);
        }
        plan.fate = (enum fate)results[0].outcome;
        assert_int_equal(results[1].outcome, plan.fate == FATE_REFUSED ? FATE_REFUSED : FATE_SAME);
    }
    im->fates[thing->type][plan.fate]++;
    reply_close(&reply);
    buf_free(&packed);
    buf_free(&moves);
    arena_close(&arena);
    return plan.fate;
}

#define THING_SET(ptr, member, value) FIELD_SET(thing_fields, ptr, struct thing, member, value)

static struct bytes any_id(struct random *random)
{
    static const char *const ids[IDS] = {"00000000-0000-4000-8000-000000000001", "00000000-0000-4000-8000-000000000002",
                                         "00000000-0000-4000-8000-000000000003"};
    return bytes_str(ids[below(random, IDS)]);
}

static void bring_any(struct importer *im, int type, bool gone)
{
    struct random *random = &im->world.random;
    struct thing thing = {0};
    struct buf members = {0};
    char text[64];
    uint32_t count = 1 + (uint32_t)below(random, 3);
    (void)snprintf(text, sizeof text, "%d @$%s", (int)below(random, 2), (const char *)any_id(random).ptr);
    field_strings_begin(&members, count);
    for (uint32_t i = 0; i < count; i++) {
        field_strings_add(&members, any_id(random));
    }
    THING_SET(&thing, type, type);
    THING_SET(&thing, id, any_id(random));
    THING_SET(&thing, gone, gone);
    THING_SET(&thing, owner, any_id(random));
    THING_SET(&thing, other, any_id(random));
    THING_SET(&thing, place, any_id(random));
    THING_SET(&thing, members, buf_bytes(&members));
    THING_SET(&thing, created_at, test_wall(im->world.now - (int64_t)below(random, 500000)));
    THING_SET(&thing, username, thing.id);
    THING_SET(&thing, name, bytes_str(text));
    THING_SET(&thing, text, bytes_str(text));
    THING_SET(&thing, public, below(random, 2) == 0);
    THING_SET(&thing, pinned, below(random, 2) == 0);
    THING_SET(&thing, hidden, below(random, 2) == 0);
    THING_SET(&thing, rights, (int64_t)below(random, 0x1000));
    if (type != THING_FOLDER && below(random, 2) == 0) {
        THING_SET(&thing, parent, any_id(random));
    }
    enum fate fate = bring(im, &thing);
    assert_int_equal(bring(im, &thing), fate == FATE_REFUSED ? FATE_REFUSED : FATE_SAME);
    buf_free(&members);
}

static void test_any_things_keep_all_kinds_whole(void **state)
{
    (void)state;
    struct importer im = {0};
    world_open(&im.world, 20);
    for (int type = 0; type < THING_TYPES; type++) { /* in order at first, so that things find what they need */
        for (int i = 0; i < 4 * IDS; i++) {
            bring_any(&im, type, false);
        }
    }
    for (int i = 0; i < STEPS; i++) {
        bring_any(&im, (int)below(&im.world.random, THING_TYPES), below(&im.world.random, i < STEPS / 2 ? 40 : 4) == 0);
        (void)world_deliver(&im.world, 4);
    }
    for (int type = 0; type < THING_TYPES; type++) {
        assert_true(im.fates[type][FATE_NEW] > 0);
        assert_true((im.fates[type][FATE_CHANGED] > 0) == (type != THING_CONVERSATION));
        assert_true((im.fates[type][FATE_REMOVED] > 0) == (type != THING_ACCOUNT));
    }
    world_close(&im.world);
}

static void test_a_reservation_serves_only_its_own_account(void **state)
{
    (void)state;
    struct importer im = {.cut = true};
    struct thing thing = {0};
    world_open(&im.world, 20);
    THING_SET(&thing, type, THING_ACCOUNT);
    THING_SET(&thing, id, BYTES_LIT("1"));
    THING_SET(&thing, username, BYTES_LIT("ada"));
    THING_SET(&thing, email, BYTES_LIT("ada@example.org"));
    (void)bring(&im, &thing);
    im.cut = false;
    im.world.now += 1000;
    THING_SET(&thing, id, BYTES_LIT("2"));
    assert_int_equal(bring(&im, &thing), FATE_REFUSED);
    THING_SET(&thing, id, BYTES_LIT("1"));
    assert_int_equal(bring(&im, &thing), FATE_NEW);
    world_close(&im.world);
}

/* The expected texts are those of release 0.1.0, whose replicas store them too. */
static void test_stored_notes_are_frozen(void **state)
{
    (void)state;
    struct bytes conflict = import_note_stored(ERR_CONFLICT, NULL, THING_POST);
    assert_true(bytes_is(conflict, "The request conflicts with the present state"));
    assert_true(bytes_is(import_note_shown(conflict), err_title(ERR_CONFLICT)));
    assert_true(bytes_is(import_note_stored(ERR_FORBIDDEN, NULL, THING_ROLE), "Not allowed"));
    assert_true(bytes_is(import_note_stored(ERR_INVALID_FIELDS, "/username", THING_FOLLOW), "Nobody follows himself"));
    assert_true(
        bytes_is(import_note_stored(ERR_INVALID_FIELDS, "/username", THING_FRIEND), "This needs somebody else"));
    assert_true(bytes_is(import_note_stored(ERR_INVALID_FIELDS, NULL, THING_POST), "Some fields are not valid"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_any_things_keep_all_kinds_whole),
                                       cmocka_unit_test(test_a_reservation_serves_only_its_own_account),
                                       cmocka_unit_test(test_stored_notes_are_frozen)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
