/* Who leads what: decisions alone, played through. */
#include "cluster/placement.h"

#include "tests/support/test.h"

enum { GROUPS = 17, NODES = 3 };

/* Which nodes cannot lead, as bits by replica. */
static bool can_lead(void *ctx, uint64_t replica)
{
    return (*(unsigned *)ctx >> replica & 1) == 0;
}

static void found(struct raft_group_members *members, unsigned voters, unsigned learners)
{
    *members = (struct raft_group_members){.len = voters + learners};
    for (unsigned i = 0; i < members->len; i++) {
        members->list[i] =
            (struct raft_group_member){.replica = i + 1, .role = i < voters ? RAFT_GROUP_VOTER : RAFT_GROUP_LEARNER};
    }
}

static size_t count(const uint64_t *leaders, uint64_t replica)
{
    size_t led = 0;
    for (size_t g = 0; g < GROUPS; g++) {
        led += leaders[g] == replica;
    }
    return led;
}

static uint64_t transferee(const struct raft_group_members *members, const uint64_t *leaders, uint64_t self,
                           unsigned out)
{
    return placement_transferee(&(struct placement_leaders){members, leaders, GROUPS, self, can_lead, &out});
}

/* Hands over all of one node. */
static void leave(const struct raft_group_members *members, uint64_t *leaders, uint64_t replica)
{
    for (size_t g = 0; g < GROUPS; g++) {
        if (leaders[g] == replica) {
            leaders[g] = transferee(members, leaders, replica, 0);
            assert_true(leaders[g] != 0 && leaders[g] != replica);
        }
    }
}

static size_t spread(const struct raft_group_members *members, uint64_t *leaders, unsigned out)
{
    for (size_t moves = 0; moves <= GROUPS; moves++) {
        bool moved = false;
        for (size_t g = 0; g < GROUPS && !moved; g++) {
            uint64_t to =
                placement_lead(&(struct placement_leaders){members, leaders, GROUPS, leaders[g], can_lead, &out});
            leaders[g] = to != 0 ? to : leaders[g];
            moved = to != 0;
        }
        if (!moved) {
            return moves;
        }
    }
    fail();
    return 0;
}

static void test_what_is_handed_over_is_handed_to_all_alike(void **state)
{
    (void)state;
    struct raft_group_members members;
    found(&members, NODES, 1);
    for (uint64_t leaving = 1; leaving <= NODES; leaving++) {
        uint64_t leaders[GROUPS], left = leaving % NODES + 1;
        for (size_t g = 0; g < GROUPS; g++) {
            leaders[g] = g % NODES + 1;
        }
        leave(&members, leaders, leaving);
        assert_int_equal(count(leaders, leaving), 0);
        size_t one = count(leaders, left);
        assert_true(one == 8 || one == 9);
        assert_int_equal(count(leaders, 6 - leaving - left), GROUPS - one); /* and none a learner */
        assert_int_equal(spread(&members, leaders, 1U << leaving), 0);
        assert_in_range(spread(&members, leaders, 0), 5, 5);
    }
}

static void test_who_leads_fewest_is_given_most(void **state)
{
    (void)state;
    struct raft_group_members members;
    uint64_t leaders[GROUPS];
    found(&members, NODES, 0);
    for (size_t g = 0; g < GROUPS; g++) {
        leaders[g] = g < 9 ? 2 : 1;
    }
    leave(&members, leaders, 1);
    assert_int_equal(count(leaders, 2), 9);
    assert_int_equal(count(leaders, 3), 8);
}

static void test_nobody_is_given_what_it_cannot_lead(void **state)
{
    (void)state;
    struct raft_group_members members;
    uint64_t leaders[GROUPS];
    found(&members, NODES, 2);
    for (size_t g = 0; g < GROUPS; g++) {
        leaders[g] = 1;
    }
    assert_int_equal(transferee(&members, leaders, 1, 1U << 3), 2);
    assert_int_equal(transferee(&members, leaders, 1, 1U << 2 | 1U << 3), 0);
    assert_int_equal(spread(&members, leaders, 1U << 2 | 1U << 3), 0);
    assert_int_equal(count(leaders, 1), GROUPS);
    assert_int_equal(spread(&members, leaders, 1U << 3), 8);
    assert_int_equal(count(leaders, 3), 0);
}

static void test_leaders_are_spread_until_none_leads_two_more_than_another(void **state)
{
    (void)state;
    struct raft_group_members members;
    uint64_t leaders[GROUPS];
    found(&members, NODES, 2);
    for (size_t g = 0; g < GROUPS; g++) {
        leaders[g] = 2;
    }
    assert_int_equal(spread(&members, leaders, 0), 11);
    for (uint64_t replica = 1; replica <= NODES; replica++) {
        assert_in_range(count(leaders, replica), 5, 6);
    }
    assert_int_equal(spread(&members, leaders, 0), 0);
}

static void test_founders_with_the_lowest_replicas_vote(void **state)
{
    (void)state;
    static const unsigned voters[] = {0, 1, 2, 3, 3, 5, 5, 5};
    for (unsigned len = 1; len < ARRAY_LEN(voters); len++) {
        struct raft_group_members members = {.len = len};
        for (unsigned i = 0; i < len; i++) {
            members.list[i].replica = (i * 5 + 3) % 7 + 1; /* in some order */
        }
        placement_found(&members);
        for (unsigned i = 0; i < len; i++) {
            assert_true(i == 0 || members.list[i - 1].replica < members.list[i].replica);
            assert_int_equal(members.list[i].role, i < voters[len] ? RAFT_GROUP_VOTER : RAFT_GROUP_LEARNER);
        }
    }
}

/* ---- roles ---- */

/* Bits by replica. */
struct health {
    unsigned down, lost, lacks_files;
};

static bool is_up(void *ctx, uint64_t replica)
{
    return (((struct health *)ctx)->down >> replica & 1) == 0;
}

static bool holds_all(void *ctx, uint64_t replica)
{
    return (((struct health *)ctx)->lacks_files >> replica & 1) == 0;
}

static bool is_lost(void *ctx, uint64_t replica)
{
    return (((struct health *)ctx)->lost >> replica & 1) != 0;
}

static unsigned voter_bits(const struct raft_group_members *members)
{
    unsigned bits = 0;
    for (unsigned i = 0; i < members->len; i++) {
        bits |= (unsigned)(members->list[i].role == RAFT_GROUP_VOTER) << members->list[i].replica;
    }
    return bits;
}

/* Replica 1 leads, and makes all changes that are due. `system` is NULL for the system group itself. Returns the number
 * of changes, none of which may take the vote of a node that is up. */
static unsigned converge(struct raft_group_members *members, const struct raft_group_members *system,
                         struct health health)
{
    struct placement placement = {.current = members,
                                  .wanted = system != NULL ? system : members,
                                  .self = 1,
                                  .follows_roles = system != NULL,
                                  .is_ready = is_up,
                                  .is_live = is_up,
                                  .holds_all = holds_all,
                                  .is_lost = is_lost,
                                  .may_add = is_up,
                                  .ctx = &health};
    struct raft_group_members next;
    unsigned changes = 0;
    while (placement_next(&placement, &next) == PLACEMENT_CHANGE) {
        assert_int_equal(voter_bits(members) & ~voter_bits(&next) & ~health.down, 0);
        assert_true(++changes < 10);
        *members = next;
    }
    return changes;
}

static void test_a_learner_that_lacks_files_gets_no_vote(void **state)
{
    (void)state;
    struct raft_group_members members;
    found(&members, 2, 1);
    assert_int_equal(converge(&members, NULL, (struct health){.lacks_files = 1U << 3}), 0);
    assert_int_equal(converge(&members, NULL, (struct health){0}), 1);
    assert_int_equal(voter_bits(&members), 1U << 1 | 1U << 2 | 1U << 3);
}

static void test_only_a_lost_voter_is_replaced_and_only_by_a_healthy_learner(void **state)
{
    (void)state;
    struct raft_group_members members;
    found(&members, 3, 1);
    assert_int_equal(converge(&members, NULL, (struct health){.down = 1U << 3}), 0); /* it restarts */
    assert_int_equal(converge(&members, NULL, (struct health){1U << 3, 1U << 3, .lacks_files = 1U << 4}), 0);
    assert_int_equal(converge(&members, NULL, (struct health){.down = 1U << 3 | 1U << 4, .lost = 1U << 3}), 0);
    assert_int_equal(converge(&members, NULL, (struct health){.down = 1U << 3, .lost = 1U << 3}), 2);
    assert_int_equal(voter_bits(&members), 1U << 1 | 1U << 2 | 1U << 4);
    assert_int_equal(converge(&members, NULL, (struct health){0}), 0); /* it is back, and stays a learner */
}

static void test_all_groups_replace_two_voters_that_are_lost_together(void **state)
{
    (void)state;
    struct raft_group_members system, data;
    struct health health = {.down = 1U << 3 | 1U << 5, .lost = 1U << 3 | 1U << 5, .lacks_files = 1U << 6};
    found(&system, 5, 4);
    data = system;
    assert_int_equal(converge(&system, NULL, health), 4);
    assert_int_equal(voter_bits(&system), 1U << 1 | 1U << 2 | 1U << 4 | 1U << 7 | 1U << 8);
    assert_int_equal(converge(&data, &system, health), 4);
    assert_int_equal(voter_bits(&data), voter_bits(&system));
}

/* Tries every choice of removed nodes and of a minority that is down, in data groups of two to five voters. */
static void test_removals_keep_a_live_majority_and_end_if_one_stays(void **state)
{
    (void)state;
    for (unsigned size = 2; size <= 5; size++) {
        unsigned all = (2U << size) - 2;
        for (unsigned choice = 0; choice < 1U << 2 * (size - 1); choice++) {
            unsigned staying = all & ~(choice << 2);
            struct health health = {.down = choice >> (size - 1) << 2};
            if (2 * __builtin_popcount(health.down) >= (int)size) {
                continue;
            }
            struct raft_group_members members, wanted = {0}, next;
            found(&members, size, 0);
            for (unsigned i = 0; i < size; i++) {
                wanted.list[wanted.len] = members.list[i];
                wanted.len += staying >> (i + 1) & 1;
            }
            struct placement placement = {.current = &members,
                                          .wanted = &wanted,
                                          .self = 1,
                                          .follows_roles = true,
                                          .is_ready = is_up,
                                          .is_live = is_up,
                                          .ctx = &health};
            for (unsigned steps = 0; placement_next(&placement, &next) == PLACEMENT_CHANGE; steps++) {
                unsigned voters = voter_bits(&next);
                assert_true(steps < 2 * size);
                assert_true(2 * __builtin_popcount(voters & ~health.down) > __builtin_popcount(voters));
                assert_true(next.len == members.len || voters == voter_bits(&members));
                members = next;
            }
            if (wanted.len >= 2 && 2 * __builtin_popcount(staying & ~health.down) > (int)wanted.len) {
                assert_int_equal(voter_bits(&members), staying);
                assert_int_equal(members.len, wanted.len);
            }
        }
    }
}

/* ---- gateways, zones and moves ---- */

static bool may_add(void *ctx, uint64_t replica)
{
    return is_up(ctx, replica);
}

/* Makes all steps that are due, starting with replica 1 as the leader. `wanted` has bits by replica; 0 stands for the
 * system group. No step may leave fewer live voters than before, or than `least`. Returns the voters. */
static unsigned play(struct raft_group_members *members, struct placement placement, unsigned wanted,
                     struct health health, unsigned least)
{
    struct raft_group_members holders = {0}, next;
    for (unsigned replica = 1; replica < 32; replica++) {
        holders.list[holders.len] = (struct raft_group_member){.replica = replica, .role = RAFT_GROUP_VOTER};
        holders.len += wanted >> replica & 1;
    }
    placement = (struct placement){.current = members,
                                   .wanted = wanted != 0 ? &holders : members,
                                   .self = 1,
                                   .follows_roles = wanted != 0,
                                   .is_ready = is_up,
                                   .is_live = is_up,
                                   .holds_all = holds_all,
                                   .is_lost = is_lost,
                                   .barred = placement.barred,
                                   .zones = placement.zones,
                                   .may_add = may_add,
                                   .ctx = &health};
    for (int steps = 0; steps < 30; steps++) {
        enum placement_step step = wanted != 0 ? placement_move(&placement, &next) : placement_next(&placement, &next);
        unsigned live = voter_bits(members) & ~health.down;
        unsigned heirs = live & (wanted != 0 ? wanted : ~(unsigned)(placement.barred << 1));
        if (step == PLACEMENT_NOTHING || (step == PLACEMENT_HAND_OVER && heirs == 0)) {
            return voter_bits(members);
        }
        if (step == PLACEMENT_HAND_OVER) {
            placement.self = (uint64_t)__builtin_ctz(heirs);
            continue;
        }
        int left = __builtin_popcount(voter_bits(&next) & ~health.down);
        assert_true(left >= __builtin_popcount(live) || left >= (int)least);
        assert_true((voter_bits(&next) >> placement.self & 1) != 0);
        *members = next;
    }
    fail();
    return 0;
}

static void test_a_move_promotes_before_it_demotes(void **state)
{
    (void)state;
    struct raft_group_members members;
    const struct placement plain = {0};
    found(&members, 3, 0);
    assert_int_equal(play(&members, plain, 0x70, (struct health){.lacks_files = 0x70}, 3), 0x0E);
    assert_int_equal(members.len, 6);
    assert_int_equal(play(&members, plain, 0x70, (struct health){0}, 3), 0x70);
    assert_int_equal(members.len, 3);

    found(&members, 5, 4); /* as nine nodes are founded */
    assert_int_equal(play(&members, plain, 0x1C0, (struct health){0}, 3), 0x1C0);
    assert_int_equal(members.len, 3);

    found(&members, 3, 0); /* a lost voter is replaced */
    assert_int_equal(play(&members, plain, 0x16, (struct health){.down = 0x08}, 3), 0x16);
    assert_int_equal(members.len, 3);
}

static void test_a_move_never_takes_the_second_node_of_a_set(void **state)
{
    (void)state;
    struct raft_group_members members;
    const struct placement plain = {0};
    found(&members, 3, 0); /* 2 shall go while 3 is down */
    assert_int_equal(play(&members, plain, 0x1A, (struct health){.down = 0x08}, 3), 0x1E);
    assert_int_equal(play(&members, plain, 0x1A, (struct health){0}, 3), 0x1A);
}

static void test_gateways_and_leaving_nodes_get_no_vote(void **state)
{
    (void)state;
    struct raft_group_members members;
    found(&members, 1, 2);
    assert_int_equal(play(&members, (struct placement){.barred = 0x6}, 0, (struct health){0}, 1), 0x02);
    found(&members, 5, 1); /* three voters leave, the leader among them */
    assert_int_equal(play(&members, (struct placement){.barred = 0x7}, 0, (struct health){0}, 3), 0x70);
    found(&members, 5, 0); /* the majority needs the two that leave */
    assert_int_equal(play(&members, (struct placement){.barred = 0x6}, 0, (struct health){.down = 0x30}, 3), 0x3E);
}

static void test_the_five_voters_are_spread_over_zones(void **state)
{
    (void)state;
    static const uint8_t zones[] = {0, 0, 0, 1, 1, 1, 2, 2, 2};
    struct raft_group_members members;
    found(&members, 5, 4);
    unsigned voters = play(&members, (struct placement){.zones = zones}, 0, (struct health){0}, 5);
    assert_int_equal(__builtin_popcount(voters), 5);
    for (unsigned zone = 0; zone < 3; zone++) {
        assert_in_range(__builtin_popcount(voters >> (1 + 3 * zone) & 7), 1, 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_handed_over_is_handed_to_all_alike),
        cmocka_unit_test(test_who_leads_fewest_is_given_most),
        cmocka_unit_test(test_nobody_is_given_what_it_cannot_lead),
        cmocka_unit_test(test_leaders_are_spread_until_none_leads_two_more_than_another),
        cmocka_unit_test(test_founders_with_the_lowest_replicas_vote),
        cmocka_unit_test(test_a_learner_that_lacks_files_gets_no_vote),
        cmocka_unit_test(test_only_a_lost_voter_is_replaced_and_only_by_a_healthy_learner),
        cmocka_unit_test(test_all_groups_replace_two_voters_that_are_lost_together),
        cmocka_unit_test(test_removals_keep_a_live_majority_and_end_if_one_stays),
        cmocka_unit_test(test_a_move_promotes_before_it_demotes),
        cmocka_unit_test(test_a_move_never_takes_the_second_node_of_a_set),
        cmocka_unit_test(test_gateways_and_leaving_nodes_get_no_vote),
        cmocka_unit_test(test_the_five_voters_are_spread_over_zones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
