/* Placement by room, bytes and load, on single cases and random histories. Sizes are in any unit. */
#include "cluster/layout_balance.h"

#include <sys/param.h>

#include "cluster/layout.h"
#include "cluster/layout_masks.h"
#include "cluster/layout_room.h"
#include "cluster/placement.h"
#include "tests/support/test.h"

enum { ROUNDS_MAX = 200, HOT = 6000 };

struct model {
    struct layout_input in;
    struct layout layout;
    uint64_t capacity[LAYOUT_NODES_MAX];
    unsigned lacking; /* copies that wait for room */
};

static uint64_t held_by(const struct model *model, unsigned node)
{
    uint64_t held = 0;
    for (unsigned p = 1; p <= model->in.partitions; p++) {
        held += (model->in.voters[p] & bit(node)) != 0 ? layout_bytes(model->in.sizes[p]) : 0;
    }
    return held;
}

static void report_rooms(struct model *model)
{
    for (unsigned i = 0; i < model->in.nodes_len; i++) {
        struct layout_input_node *node = &model->in.nodes[i];
        assert_true(held_by(model, i) <= model->capacity[i]);
        node->room_bytes = node->room.rows = node->room.files = model->capacity[i] - held_by(model, i);
    }
}

/* The groups make all admitted copies at the same time, and only then give up others. Returns the copies made. */
static unsigned follow(struct model *model)
{
    struct layout_input *in = &model->in;
    struct layout_shortage shortage;
    uint64_t staying = 0, up = 0;
    unsigned made = 0;
    layout_find_shortage(&model->layout, in, &shortage);
    for (unsigned i = 0; i < in->nodes_len; i++) {
        staying |= in->nodes[i].is_leaving ? 0 : bit(i);
        up |= in->nodes[i].health == LAYOUT_UP ? bit(i) : 0;
    }
    model->lacking = 0;
    for (unsigned p = 1; p <= in->partitions; p++) {
        uint64_t admitted = (model->layout.sets > 0 ? model->layout.holders[p] : staying) & up & ~shortage.blocked[p];
        made += count(admitted & ~in->voters[p]);
        in->voters[p] |= admitted;
        model->lacking += shortage.copies[p];
    }
    report_rooms(model);
    for (unsigned p = 1; p <= in->partitions; p++) {
        uint64_t holders = model->layout.sets > 0 ? model->layout.holders[p] : staying;
        while (count(in->voters[p]) > count(holders)) {
            in->voters[p] &= ~bit(first(in->voters[p] & ~holders));
        }
    }
    return made;
}

/* Runs to a fixed point, and returns the copies made. */
static unsigned settle(struct model *model)
{
    unsigned made = 0;
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        const struct layout previous = model->layout;
        report_rooms(model);
        bool differs = layout_next(&previous, &model->in, &model->layout);
        unsigned now = follow(model);
        if (!differs && now == 0) {
            return made;
        }
        made += now;
    }
    fail_msg("%s", "no fixed point");
    return made;
}

static void add_nodes(struct model *model, unsigned nodes, uint64_t capacity)
{
    for (unsigned i = 0; i < nodes; i++) {
        unsigned index = model->in.nodes_len++;
        model->in.nodes[index] = (struct layout_input_node){.replica = index + 1, .reports_room = true};
        model->capacity[index] = capacity;
    }
}

/* Six nodes, of which the first three are set 1. Its partitions have the size `first_size`. */
static void bootstrap(struct model *model, unsigned partitions, uint64_t capacity, uint64_t first_size, uint64_t size)
{
    *model = (struct model){.in = {.copies = 3, .partitions = partitions, .may_balance = true}};
    add_nodes(model, 6, capacity);
    (void)settle(model);
    for (unsigned p = 1; p <= partitions; p++) {
        assert_int_equal(model->layout.holders[p], p % 2 == 1 ? 007 : 070);
        model->in.sizes[p].rows = p % 2 == 1 ? first_size : size;
    }
}

static void set_load(struct model *model, unsigned partition, uint32_t load)
{
    for (unsigned period = 0; period < LAYOUT_LOAD_PERIODS; period++) {
        model->in.loads[partition][period] = load;
    }
}

/* ---- room ---- */

static void test_a_node_lends_its_room_once_and_files_count(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 16, 1050, 1, 1);
    for (unsigned p = 1; p <= 16; p++) {
        model.in.sizes[p].files = 99;
    }
    model.in.nodes[0].health = LAYOUT_AWAY;
    assert_int_equal(settle(&model), 3);
    assert_int_equal(model.lacking, 5);
    model.capacity[5] = 2000;
    assert_int_equal(settle(&model), 5);
    assert_int_equal(model.lacking, 0);
}

static void test_free_pages_take_no_files_and_a_quota_limits_only_rows(void **unused)
{
    (void)unused;
    struct model model;
    struct layout_budget budget;
    bootstrap(&model, 2, 1000, 10, 10);
    model.in.sizes[1].files = 100;
    model.in.nodes[3].room.files = 99;
    model.in.nodes[4].room.rows = 9;
    model.in.nodes[5].room.rows = 10;
    layout_budget_init(&budget, &model.in);
    assert_int_equal(layout_budget_fitting(&budget, 1, 070, LAYOUT_FIT_TIGHT), bit(5));
}

static void test_a_copy_under_way_needs_no_headroom_and_ends_without_room(void **unused)
{
    (void)unused;
    struct model model;
    struct layout begun, next;
    bootstrap(&model, 2, 1000, 100, 100);
    model.in.nodes[0].health = LAYOUT_AWAY;
    assert_true(layout_next(&model.layout, &model.in, &begun));
    model.in.learners[1] = begun.holders[1] & 070;
    model.in.nodes[first(model.in.learners[1])].room.rows = 100;
    assert_false(layout_next(&begun, &model.in, &next));
    model.in.nodes[first(model.in.learners[1])].room.rows = 99;
    assert_true(layout_next(&begun, &model.in, &next));
    assert_int_equal(next.holders[1] & (model.in.learners[1] | bit(0)), 0);
}

static void test_rows_received_for_one_copy_are_no_room_for_another(void **unused)
{
    (void)unused;
    struct model model;
    struct layout next;
    bootstrap(&model, 2, 150, 100, 101);
    model.capacity[3] = 250;
    model.in.voters[1] = 013;
    model.in.learners[1] = bit(2);
    model.in.voters[2] = 030;
    model.in.learners[2] = bit(5);
    model.capacity[5] = 100; /* too small, so all missing copies are packed */
    report_rooms(&model);

    model.in.nodes[2].received_bytes = 100;
    (void)layout_next(&model.layout, &model.in, &next);
    assert_int_equal(next.holders[1], 007);
    assert_int_equal(next.holders[2], 070);

    model.in.nodes[2].received_bytes = 0;
    (void)layout_next(&model.layout, &model.in, &next);
    assert_int_equal(next.holders[1], 013);
    assert_int_equal(next.holders[2], 034);
}

static void test_a_set_is_dissolved_only_if_its_data_fits(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 16, 810, 100, 100);
    model.in.nodes[0].is_leaving = true;
    assert_int_equal(settle(&model), 0);
    assert_int_equal(model.layout.holders[1], 007);
    assert_int_equal(model.lacking, 8);

    struct model replaced = model;
    add_nodes(&replaced, 1, 810);
    assert_int_equal(settle(&replaced), 8);
    assert_int_equal(held_by(&replaced, 0), 0);

    for (unsigned p = 1; p <= 16; p++) {
        model.in.sizes[p].rows = 40;
    }
    (void)settle(&model);
    assert_int_equal(model.layout.sets, 0);
    assert_int_equal(model.lacking, 0);
}

static void test_small_new_nodes_get_a_small_share(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 18, 1200, 100, 100);
    add_nodes(&model, 3, 300);
    (void)settle(&model);
    assert_int_equal(model.lacking, 0);
    for (unsigned i = 0; i < 9; i++) {
        assert_in_range(held_by(&model, i), i < 6 ? 700 : 200, i < 6 ? 900 : 200);
    }
}

static void test_other_nodes_take_what_a_small_spare_cannot(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 16, 2000, 100, 100);
    model.in.may_balance = false;
    add_nodes(&model, 1, 250);
    model.in.nodes[0].health = LAYOUT_AWAY;
    assert_int_equal(settle(&model), 8);
    assert_int_equal(held_by(&model, 6), 200);
}

/* ---- bytes and load ---- */

static void test_a_full_set_gives_without_taking(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 8, 400, 100, 4);
    (void)settle(&model);
    assert_in_range(held_by(&model, 0), 200, 216);
}

static void test_many_small_partitions_are_evened_out_too(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 128, 20000, 150, 100);
    (void)settle(&model);
    assert_true(10 * held_by(&model, 0) <= 12 * held_by(&model, 3));
}

static void test_hot_partitions_part_and_bytes_stay_even(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 8, 1000, 100, 100);
    set_load(&model, 1, HOT);
    assert_int_equal(settle(&model), 0); /* a single one would only wander */
    set_load(&model, 3, HOT);
    assert_int_equal(settle(&model), 6);
    assert_int_not_equal(model.layout.set_of[1], model.layout.set_of[3]);
    assert_int_equal(held_by(&model, 0), 400);
}

static void test_a_load_that_is_brief_or_light_moves_nothing(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 8, 1000, 1, 1);
    set_load(&model, 1, HOT);
    set_load(&model, 3, HOT);
    model.in.loads[3][4] = 0;
    assert_int_equal(settle(&model), 0);
    set_load(&model, 1, 500);
    set_load(&model, 3, 500);
    assert_int_equal(settle(&model), 0);

    bootstrap(&model, 8, bit(42), bit(37), bit(37));
    set_load(&model, 1, HOT);
    set_load(&model, 3, HOT);
    assert_int_equal(settle(&model), 0); /* light for partitions of 128 GiB */
}

static void grow_at_random(struct model *model, struct random *random, unsigned partition)
{
    uint64_t room = 400;
    for (uint64_t nodes = model->in.voters[partition]; nodes != 0; nodes = rest(nodes)) {
        room = MIN(room, model->capacity[first(nodes)] - held_by(model, first(nodes)));
    }
    struct layout_size *size = &model->in.sizes[partition];
    *(below(random, 4) == 0 ? &size->files : &size->rows) += below(random, room + 1);
}

static void change_at_random(struct model *model, struct random *random)
{
    struct layout_input_node *node = &model->in.nodes[3 + below(random, model->in.nodes_len - 3)];
    unsigned partition = 1 + (unsigned)below(random, MAX(model->in.partitions, 1));
    uint64_t what = below(random, 40);
    if (what < 4 && model->in.nodes_len < 16) {
        add_nodes(model, 1, 100 + below(random, 2000));
        model->in.nodes[model->in.nodes_len - 1].zone[0] = (char)('a' + below(random, 3));
    } else if (what == 4) {
        node->is_leaving = true;
    } else if (what == 5) {
        model->in.copies = below(random, 3) == 0 ? 5 : 3;
    } else if (what < 14) {
        node->health = what == 6 ? LAYOUT_AWAY : LAYOUT_UP;
    } else if (what < 24) {
        set_load(model, partition, (uint32_t)below(random, HOT));
    } else if (what < 27) {
        model->in.sizes[partition] = (struct layout_size){0};
    } else {
        grow_at_random(model, random, partition);
    }
}

static void test_random_histories_exceed_no_room_and_come_to_rest(void **unused)
{
    (void)unused;
    struct random random;
    struct model model;
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < test_runs(40); run++) {
        bootstrap(&model, 2 + (unsigned)below(&random, 16), 500 + below(&random, 2000), 1, 1);
        for (int event = 0; event < 60; event++) {
            change_at_random(&model, &random);
            (void)settle(&model);
            for (unsigned p = 1; p <= model.in.partitions; p++) {
                assert_true(count(model.in.voters[p]) >= 3);
            }
        }
    }
}

/* One node has all data. The others are sized for a hidden layout, with a sixth to spare. Packing is a heuristic, so
 * the seed is fixed. */
static void test_a_restore_spreads_over_disks_that_barely_suffice(void **unused)
{
    (void)unused;
    struct random random;
    random_init_seed(&random, 1);
    for (int run = 0; run < 200; run++) {
        struct model model = {.in = {.copies = 3, .partitions = 4 + (unsigned)below(&random, 13)}};
        unsigned sets = 2 + (unsigned)below(&random, 2), restored = (unsigned)below(&random, 6);
        uint64_t shares[3] = {0};
        for (unsigned p = 1; p <= model.in.partitions; p++) {
            model.in.sizes[p].rows = UINT64_C(100) << below(&random, 7);
            model.in.voters[p] = bit(restored);
            shares[below(&random, sets)] += model.in.sizes[p].rows;
        }
        for (unsigned i = 0; i < 3 * sets; i++) {
            add_nodes(&model, 1, (i == restored ? held_by(&model, i) : shares[i % sets]) * 7 / 6);
        }
        (void)settle(&model);
        for (unsigned p = 1; p <= model.in.partitions; p++) {
            assert_int_equal(count(model.in.voters[p]), 3);
        }
    }
}

static void test_a_full_node_counts_towards_a_set(void **unused)
{
    (void)unused;
    struct model model;
    bootstrap(&model, 6, 1000, 100, 100);
    model.in.nodes[0].health = LAYOUT_UNSURE;
    add_nodes(&model, 3, 1000);
    (void)settle(&model);
    assert_int_equal(model.layout.sets, 2);
    model.in.nodes[0].is_only_full = true;
    (void)settle(&model);
    assert_int_equal(model.layout.sets, 3);
    assert_int_equal(held_by(&model, 0), 200);
}

/* ---- leaderships ---- */

enum { GROUPS = 17 };

static bool can_lead(void *ctx, uint64_t replica)
{
    (void)ctx;
    return replica != 0;
}

/* Three nodes begin with every third group. Returns the hand-overs up to a fixed point. */
static unsigned spread_leaders(const uint32_t *loads, uint64_t *leaders)
{
    struct raft_group_members members = {.len = 3, .list = {{.replica = 1}, {.replica = 2}, {.replica = 3}}};
    unsigned moves = 0;
    placement_found(&members);
    for (size_t g = 0; g < GROUPS; g++) {
        leaders[g] = 1 + g % 3;
    }
    for (size_t g = 0, idle = 0; idle < GROUPS; g = (g + 1) % GROUPS) {
        uint64_t to = placement_lead(
            &(struct placement_leaders){&members, leaders, GROUPS, leaders[g], can_lead, NULL, loads, g, true});
        idle = to == 0 ? idle + 1 : 0;
        if (to != 0) {
            leaders[g] = to;
            assert_true(++moves < ROUNDS_MAX);
        }
    }
    return moves;
}

static void test_leaderships_follow_the_load_and_come_to_rest(void **unused)
{
    (void)unused;
    struct random random;
    uint64_t leaders[GROUPS];
    uint32_t loads[GROUPS] = {[3] = HOT};
    assert_int_equal(spread_leaders(loads, leaders), 0);
    loads[6] = loads[9] = HOT;
    (void)spread_leaders(loads, leaders);
    assert_int_equal(leaders[3] * leaders[6] * leaders[9], 1 * 2 * 3);
    for (size_t g = 0; g < GROUPS; g++) {
        loads[g] = g == 2 ? 0 : HOT; /* the nodes lead 6, 6 and 4 of them */
    }
    assert_int_equal(spread_leaders(loads, leaders), 0);
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < test_runs(200); run++) {
        loads[below(&random, GROUPS)] = (uint32_t)bit((unsigned)below(&random, 18));
        (void)spread_leaders(loads, leaders);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_node_lends_its_room_once_and_files_count),
        cmocka_unit_test(test_free_pages_take_no_files_and_a_quota_limits_only_rows),
        cmocka_unit_test(test_a_copy_under_way_needs_no_headroom_and_ends_without_room),
        cmocka_unit_test(test_rows_received_for_one_copy_are_no_room_for_another),
        cmocka_unit_test(test_a_set_is_dissolved_only_if_its_data_fits),
        cmocka_unit_test(test_small_new_nodes_get_a_small_share),
        cmocka_unit_test(test_other_nodes_take_what_a_small_spare_cannot),
        cmocka_unit_test(test_a_full_set_gives_without_taking),
        cmocka_unit_test(test_many_small_partitions_are_evened_out_too),
        cmocka_unit_test(test_hot_partitions_part_and_bytes_stay_even),
        cmocka_unit_test(test_a_load_that_is_brief_or_light_moves_nothing),
        cmocka_unit_test(test_random_histories_exceed_no_room_and_come_to_rest),
        cmocka_unit_test(test_a_restore_spreads_over_disks_that_barely_suffice),
        cmocka_unit_test(test_a_full_node_counts_towards_a_set),
        cmocka_unit_test(test_leaderships_follow_the_load_and_come_to_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
