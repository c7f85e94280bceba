/* The layout's rules, on random histories of 6 to 64 nodes and on single cases. */
#include "cluster/layout.h"

#include "tests/support/test.h"

/* A cluster whose groups follow each layout at once. */
struct world {
    struct layout_input in;
    struct layout layout;
    uint64_t next_replica;
    unsigned moved, needed; /* replicas made since the first sets; and by how many the nodes' shares have grown */
};

static unsigned count(uint64_t mask)
{
    return (unsigned)__builtin_popcountll(mask);
}

/* zone < 0: one of its own. */
static void add_node(struct world *world, int zone)
{
    struct layout_input_node *node = &world->in.nodes[world->in.nodes_len++];
    *node = (struct layout_input_node){.replica = ++world->next_replica};
    (void)snprintf(node->zone, sizeof node->zone, "z%d", zone < 0 ? 100 + (int)node->replica : zone);
}

static uint64_t without_bit(uint64_t mask, unsigned index)
{
    uint64_t low = (UINT64_C(1) << index) - 1;
    return (mask & low) | (mask >> 1 & ~low);
}

static void remove_node(struct world *world, unsigned index)
{
    struct layout_input *in = &world->in;
    memmove(&in->nodes[index], &in->nodes[index + 1], (--in->nodes_len - index) * sizeof in->nodes[0]);
    for (unsigned p = 1; p <= in->partitions; p++) {
        in->voters[p] = without_bit(in->voters[p], index);
    }
}

static unsigned share_of(const uint64_t *masks, unsigned partitions, unsigned node)
{
    unsigned share = 0;
    for (unsigned p = 1; p <= partitions; p++) {
        share += masks[p] >> node & 1;
    }
    return share;
}

static uint64_t seats_of(const struct layout *layout, unsigned set)
{
    uint64_t seats = 0;
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        seats |= (uint64_t)(layout->nodes[i].set == set) << i;
    }
    return seats;
}

/* Computes the next layout, and checks that it is a fixpoint. The groups do not follow yet. */
static bool plan(struct world *world)
{
    struct layout next, again;
    bool differs = layout_next(&world->layout, &world->in, &next);
    assert_int_equal(next.epoch, world->layout.epoch + differs);
    assert_false(layout_next(&next, &world->in, &again));
    world->layout = next;
    return differs;
}

/* Returns the number of new replicas. */
static unsigned follow(struct world *world)
{
    struct layout_input *in = &world->in;
    unsigned moved = 0;
    for (unsigned i = 0; i < in->nodes_len; i++) {
        unsigned had = share_of(in->voters, in->partitions, i),
                 has = share_of(world->layout.holders, in->partitions, i);
        world->needed += has > had ? has - had : 0;
    }
    for (unsigned p = 1; p <= in->partitions; p++) {
        moved += count(world->layout.holders[p] & ~in->voters[p]);
        in->voters[p] = world->layout.holders[p];
    }
    world->moved += moved;
    return moved;
}

static unsigned step(struct world *world)
{
    (void)plan(world);
    unsigned moved = follow(world);
    assert_false(plan(world));
    return moved;
}

/* zones 0: each node has its own. */
static void found(struct world *world, unsigned nodes, unsigned zones, unsigned copies, unsigned partitions)
{
    *world = (struct world){.in = {.copies = copies, .partitions = partitions}};
    for (unsigned i = 0; i < nodes; i++) {
        add_node(world, zones == 0 ? -1 : (int)(i % zones));
    }
    (void)step(world);
    world->moved = world->needed = 0;
}

/* ---- the rules ---- */

static uint64_t nodes_with(const struct world *world, enum layout_health health)
{
    uint64_t mask = 0;
    for (unsigned i = 0; i < world->in.nodes_len; i++) {
        const struct layout_input_node *node = &world->in.nodes[i];
        mask |= (uint64_t)(!node->is_gateway && !node->is_leaving && node->health == health) << i;
    }
    return mask;
}

static uint64_t zone_of(const struct layout *layout, unsigned node)
{
    uint64_t mask = 0;
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        mask |= (uint64_t)(strcmp(layout->nodes[i].zone, layout->nodes[node].zone) == 0) << i;
    }
    return mask;
}

/* If the zones have enough nodes to give each set `copies` different ones, each set has that. */
static void check_zones(const struct layout *layout, uint64_t usable)
{
    unsigned supply = 0;
    bool is_crowded = false;
    for (uint64_t left = usable; left != 0;) {
        uint64_t zone = zone_of(layout, (unsigned)__builtin_ctzll(left)) & usable;
        unsigned least = LAYOUT_NODES_MAX, most = 0;
        for (unsigned set = 1; set <= layout->sets; set++) {
            unsigned there = count(seats_of(layout, set) & zone);
            least = there < least ? there : least;
            most = there > most ? there : most;
        }
        assert_true(most <= least + 1);
        is_crowded = is_crowded || most > 1;
        supply += count(zone) < layout->sets ? count(zone) : layout->sets;
        left &= ~zone;
    }
    assert_false(is_crowded && supply >= layout->sets * layout->copies);
}

static void check_rules(const struct world *world)
{
    const struct layout *layout = &world->layout;
    uint64_t up = nodes_with(world, LAYOUT_UP), away = nodes_with(world, LAYOUT_AWAY), seated = 0;
    uint64_t usable = up | away | nodes_with(world, LAYOUT_UNSURE);
    unsigned lens[LAYOUT_SETS_MAX + 1] = {0}, possible = count(usable) / layout->copies;
    bool is_frozen = 3 * count(usable & ~up) > count(usable);
    assert_in_range(layout->sets, 1, possible);
    for (unsigned p = 1; p <= layout->partitions; p++) {
        uint64_t seats = seats_of(layout, layout->set_of[p]), holders = layout->holders[p];
        assert_in_range(layout->set_of[p], 1, layout->sets);
        assert_int_equal(count(holders), layout->copies);
        assert_int_equal(holders & ~usable, 0);
        assert_int_equal(seats & up & ~holders, 0);
        assert_true(is_frozen || (holders & away) == 0 || (up & ~holders) == 0);
        lens[layout->set_of[p]]++;
    }
    for (unsigned set = 1; set <= layout->sets; set++) {
        assert_int_equal(count(seats_of(layout, set)), layout->copies);
        assert_in_range(lens[set], layout->partitions / layout->sets, (layout->partitions - 1) / layout->sets + 1);
        seated |= seats_of(layout, set);
    }
    assert_true(is_frozen || (seated & away) == 0 || (up & ~seated) == 0);
    if (up == usable) {
        assert_int_equal(layout->sets, possible < layout->partitions ? possible : layout->partitions);
        check_zones(layout, usable);
    }
}

/* ---- random histories ---- */

static unsigned count_usable(const struct world *world)
{
    return count(nodes_with(world, LAYOUT_UP) | nodes_with(world, LAYOUT_UNSURE) | nodes_with(world, LAYOUT_AWAY));
}

static void change_at_random(struct world *world, struct random *random, unsigned zones)
{
    unsigned index = (unsigned)below(random, world->in.nodes_len), what = (unsigned)below(random, 10);
    if (what < 3 && world->in.nodes_len < LAYOUT_NODES_MAX) {
        add_node(world, zones == 0 ? -1 : (int)below(random, zones));
        world->in.nodes[world->in.nodes_len - 1].is_gateway = below(random, 8) == 0;
    } else if (what == 3 && count_usable(world) > LAYOUT_NODES_MIN) {
        world->in.nodes[index].is_leaving = true;
    } else if (what == 4 && count_usable(world) > LAYOUT_NODES_MIN) {
        remove_node(world, index);
    } else if (what == 5 || what == 6) {
        world->in.nodes[index].health = what == 5 ? LAYOUT_UNSURE : LAYOUT_AWAY;
    } else if (what == 7) {
        for (unsigned i = 0; i < world->in.nodes_len; i++) {
            world->in.nodes[i].health = LAYOUT_UP;
        }
    }
}

static void test_random_histories_keep_the_rules(void **state)
{
    (void)state;
    static const unsigned partitions[] = {1, 5, 16, 48};
    struct random random;
    struct world world;
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < test_runs(2); run++) {
        for (unsigned nodes = LAYOUT_NODES_MIN; nodes <= LAYOUT_NODES_MAX; nodes++) {
            unsigned zones = (unsigned)below(&random, 7);
            found(&world, nodes, zones, below(&random, 3) == 0 ? 5 : 3, partitions[below(&random, 4)]);
            check_rules(&world);
            for (int event = 0; event < 12; event++) {
                change_at_random(&world, &random, zones);
                if (below(&random, 20) == 0) {
                    world.in.copies = world.in.copies == 3 ? 5 : 3;
                }
                (void)plan(&world);
                check_rules(&world);
                if (below(&random, 3) != 0) { /* else the next change meets unfinished moves */
                    (void)step(&world);
                }
            }
        }
    }
}

/* A node whose share grows needs that many new replicas, whatever else happens. The node that fails is in the zone of
 * the one that has joined: a spare of another zone can force a second swap, to keep the zones spread. */
static void test_little_more_moves_than_is_needed(void **state)
{
    (void)state;
    static const unsigned zone_counts[] = {0, 1, 3};
    struct world world;
    for (unsigned z = 0; z < ARRAY_LEN(zone_counts); z++) {
        unsigned zones = zone_counts[z];
        for (unsigned nodes = LAYOUT_NODES_MIN; nodes < LAYOUT_NODES_MAX; nodes++) {
            found(&world, nodes, zones, nodes % 4 == 0 ? 5 : 3, 48);
            unsigned victim = zones <= 1 ? nodes / 2 : nodes % zones;
            for (unsigned event = 0; event < 4; event++) {
                world.moved = world.needed = 0;
                if (event == 0) {
                    add_node(&world, zones == 0 ? -1 : (int)(nodes % zones));
                } else if (event == 3) {
                    remove_node(&world, victim);
                } else {
                    world.in.nodes[victim].health = event == 1 ? LAYOUT_AWAY : LAYOUT_UP;
                }
                (void)step(&world);
                check_rules(&world);
                if (10 * world.moved > 12 * world.needed) {
                    fail_msg("%u nodes, %u zones, event %u: %u moves, %u needed", nodes, zones, event, world.moved,
                             world.needed);
                }
            }
        }
    }
}

/* ---- cases ---- */

static void test_sets_begin_with_the_sixth_live_node_and_end_with_five(void **state)
{
    (void)state;
    struct world world;
    found(&world, 5, 1, 3, 16);
    add_node(&world, 0);
    world.in.nodes[5].is_gateway = true;
    add_node(&world, 0);
    world.in.nodes[0].health = LAYOUT_AWAY;
    (void)step(&world);
    assert_false(world.layout.has_sharded);
    world.in.nodes[0].health = LAYOUT_UP;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 2);
    world.in.nodes[0].health = LAYOUT_AWAY;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 2);
    world.in.nodes[0].is_leaving = true;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 0);
    assert_true(world.layout.has_sharded);
}

static void test_copies_decide_the_sets(void **state)
{
    (void)state;
    struct world world;
    found(&world, 9, 3, LAYOUT_COPIES_ALL, 16);
    assert_false(world.layout.has_sharded);
    world.in.copies = 5;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 1);
    world.in.copies = 3;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 3);
    world.in.copies = LAYOUT_COPIES_ALL;
    (void)step(&world);
    assert_int_equal(world.layout.sets, 0);
}

static void test_a_node_that_returns_before_its_replacement_is_filled_keeps_its_place(void **state)
{
    (void)state;
    struct world world;
    found(&world, 7, 1, 3, 16);
    unsigned lost = (unsigned)__builtin_ctzll(world.layout.holders[1]);
    world.in.nodes[lost].health = LAYOUT_UNSURE;
    assert_false(plan(&world));
    world.in.nodes[lost].health = LAYOUT_AWAY;
    assert_true(plan(&world));
    assert_int_equal(world.layout.nodes[lost].set, 0);
    world.in.nodes[lost].health = LAYOUT_UNSURE; /* as a leader that has just started sees it */
    assert_false(plan(&world));
    world.in.nodes[lost].health = LAYOUT_UP;
    assert_int_equal(step(&world), 0);

    world.in.nodes[lost].health = LAYOUT_AWAY;
    assert_int_equal(step(&world), 8);
    world.in.nodes[lost].health = LAYOUT_UP;
    assert_int_equal(step(&world), 0);
    assert_int_equal(world.layout.nodes[lost].set, 0);
}

static void test_a_lost_zone_is_replaced_but_not_more_than_a_third(void **state)
{
    (void)state;
    struct world world;
    found(&world, 9, 3, 3, 18);
    for (unsigned i = 0; i < 9; i += 3) {
        world.in.nodes[i].health = LAYOUT_AWAY;
    }
    world.in.nodes[1].health = LAYOUT_UNSURE;
    assert_int_equal(step(&world), 0);
    world.in.nodes[1].health = LAYOUT_UP;
    assert_int_equal(step(&world), 18);
    for (unsigned i = 0; i < 9; i++) {
        unsigned share = share_of(world.layout.holders, 18, i);
        assert_true(i % 3 == 0 ? share == 0 : share >= 8 && share <= 10);
    }
    world.in.nodes[1].health = LAYOUT_AWAY;
    assert_int_equal(count(seats_of(&world.layout, 0)), 0);
    (void)plan(&world);
    for (unsigned p = 1; p <= 18; p++) { /* no live node gets anything new */
        assert_int_equal(world.layout.holders[p] & ~world.in.voters[p] & nodes_with(&world, LAYOUT_UP), 0);
    }
}

static void test_a_new_zone_gets_a_node_in_every_set(void **state)
{
    (void)state;
    struct world world;
    found(&world, 6, 2, 3, 16);
    for (int i = 0; i < 3; i++) {
        add_node(&world, 2);
    }
    (void)step(&world);
    for (unsigned p = 1; p <= 16; p++) {
        assert_int_equal(count(world.layout.holders[p] >> 6), 1);
    }
}

static void report_rooms(struct world *world, uint64_t disk_bytes)
{
    for (unsigned i = 0; i < world->in.nodes_len && disk_bytes > 0; i++) {
        struct layout_input_node *node = &world->in.nodes[i];
        node->reports_room = true;
        node->room_bytes = disk_bytes;
        for (unsigned p = 1; p <= world->in.partitions; p++) {
            node->room_bytes -= (world->in.voters[p] >> i & 1) * world->in.sizes[p].rows;
        }
        node->room.rows = node->room_bytes;
    }
}

/* The partitions of the first set have `bytes` each, and the others 100. Returns how many rounds of moves follow. */
static unsigned balance(struct world *world, uint64_t bytes, uint64_t disk_bytes)
{
    unsigned rounds = 0;
    found(world, 6, 1, 3, 16);
    world->in.may_balance = true;
    for (unsigned p = 1; p <= 16; p++) {
        world->in.sizes[p].rows = world->layout.set_of[p] == 1 ? bytes : 100;
    }
    for (report_rooms(world, disk_bytes); plan(world); rounds++) {
        assert_true(rounds < 16);
        assert_int_equal(follow(world), 6);
        report_rooms(world, disk_bytes);
        check_rules(world);
    }
    return rounds;
}

static void test_partitions_trade_places_only_for_a_large_difference_in_size(void **state)
{
    (void)state;
    struct world world;
    assert_int_equal(balance(&world, 119, 4000), 0);
    assert_int_equal(balance(&world, 300, 400000), 0); /* the disks are nearly empty */
    assert_int_equal(balance(&world, 300, 0), 0);
    assert_int_equal(balance(&world, 300, 4000), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_histories_keep_the_rules),
        cmocka_unit_test(test_little_more_moves_than_is_needed),
        cmocka_unit_test(test_sets_begin_with_the_sixth_live_node_and_end_with_five),
        cmocka_unit_test(test_copies_decide_the_sets),
        cmocka_unit_test(test_a_node_that_returns_before_its_replacement_is_filled_keeps_its_place),
        cmocka_unit_test(test_a_lost_zone_is_replaced_but_not_more_than_a_third),
        cmocka_unit_test(test_a_new_zone_gets_a_node_in_every_set),
        cmocka_unit_test(test_partitions_trade_places_only_for_a_large_difference_in_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
