/* Follows: whatever is followed, ended, renamed and deleted while parcels are under way, both lists agree in the end.
 */
#include "actors/people/people.h"

#include "actors/auth/username.h"
#include "actors/people/inner.h"
#include "actors/people/limits.h"
#include "node/base/walk.h"
#include "tests/support/world.h"

enum { PEOPLE = 6, HOME = 1 };

struct town {
    struct world world;
    struct id people[PEOPLE];
    char names[PEOPLE][16];
    bool follows[PEOPLE][PEOPLE];
    unsigned born;
};

static enum err run(struct town *town, const struct kind *kind, uint8_t op, struct bytes key, struct id caller,
                    const void *in)
{
    struct reply reply = {0};
    town->world.now++; /* numbers of parcels are told apart by time */
    enum err err = world_run(&town->world, kind, op, key, caller, in, &reply);
    reply_close(&reply);
    return err;
}

static void be_born(struct town *town, unsigned who)
{
    (void)snprintf(town->names[who], sizeof town->names[who], "p%u", town->born);
    town->people[who] = id_make(1000 + town->born, HOME, town->born);
    town->born++;
    world_account(&town->world, town->people[who], town->names[who]);
    for (unsigned other = 0; other < PEOPLE; other++) {
        town->follows[who][other] = town->follows[other][who] = false;
    }
}

static void rename_to_another(struct town *town, unsigned who)
{
    struct username_in in = {0};
    (void)snprintf(town->names[who], sizeof town->names[who], "n%u-%u", who, (unsigned)below(&town->world.random, 10));
    FIELD_SET(new_username_fields, &in, struct username_in, username, bytes_str(town->names[who]));
    assert_int_equal(run(town, &auth_kind, AUTH_SET_USERNAME, id_bytes(&town->people[who]), town->people[who], &in),
                     OK);
}

static enum err follow(struct town *town, unsigned who, unsigned whom, bool wanted)
{
    struct follow_in in = {0};
    FIELD_SET(follow_in_fields, &in, struct follow_in, account, town->people[whom]);
    FIELD_SET(follow_in_fields, &in, struct follow_in, username, bytes_str(town->names[whom]));
    return run(town, &people_kind, wanted ? PEOPLE_FOLLOW : PEOPLE_UNFOLLOW, id_bytes(&town->people[who]),
               town->people[who], &in);
}

static void die(struct town *town, unsigned who)
{
    struct id id = town->people[who];
    struct end_session none = {0};
    struct auth_forget forget = {0};
    FIELD_SET(auth_forget_fields, &forget, struct auth_forget, account, id);
    assert_int_equal(run(town, &auth_kind, AUTH_MARK_DELETED, id_bytes(&id), id, &forget), OK);
    (void)world_deliver(&town->world, (unsigned)below(&town->world.random, 4));
    assert_int_equal(run(town, &auth_kind, AUTH_FORGET, id_bytes(&id), id, &forget), OK);
    (void)world_deliver(&town->world, (unsigned)below(&town->world.random, 4));
    assert_int_equal(run(town, &auth_kind, AUTH_REMOVE, id_bytes(&id), id, &none), OK);
}

/* How somebody stands in another one's list. */
static void check_name(struct rows *rows, uint8_t table, struct id owner, struct id other, const char *name)
{
    struct id_pair key = id_pair(owner, other);
    struct follow follow = {0};
    struct bytes value;
    assert_int_equal(rows_get(rows, table, id_pair_bytes(&key), &value), OK);
    assert_int_equal(field_unpack(follow_fields, value, &follow), OK);
    assert_true(bytes_is(follow.username, name));
}

static void compare(struct town *town)
{
    struct rows *rows = &town->world.replicas[0].rows.rows;
    uint64_t expected = 0, following, followers;
    for (unsigned who = 0; who < PEOPLE; who++) {
        for (unsigned whom = 0; whom < PEOPLE; whom++) {
            struct id_pair mirror = id_pair(town->people[whom], town->people[who]);
            struct bytes value;
            enum err wanted = town->follows[who][whom] ? OK : ERR_NOT_FOUND;
            assert_int_equal(follow_find(rows, town->people[who], town->people[whom]), wanted);
            assert_int_equal(rows_get(rows, TABLE_FOLLOWER, id_pair_bytes(&mirror), &value), wanted);
            expected += town->follows[who][whom];
            if (town->follows[who][whom]) {
                check_name(rows, TABLE_FOLLOW, town->people[who], town->people[whom], town->names[whom]);
                check_name(rows, TABLE_FOLLOWER, town->people[whom], town->people[who], town->names[who]);
            }
        }
    }
    assert_int_equal(walk_count(rows, TABLE_FOLLOW, BYTES_NONE, &following), OK);
    assert_int_equal(walk_count(rows, TABLE_FOLLOWER, BYTES_NONE, &followers), OK);
    assert_true(following == expected && followers == expected); /* nothing is left of the dead */
}

static void test_both_lists_agree(void **state)
{
    struct town town = {0};
    (void)state;
    world_open(&town.world, test_seed(__func__));
    for (unsigned who = 0; who < PEOPLE; who++) {
        be_born(&town, who);
    }
    for (int step = 0; step < test_runs(4000); step++) {
        unsigned who = (unsigned)below(&town.world.random, PEOPLE), whom = (unsigned)below(&town.world.random, PEOPLE);
        unsigned dice = (unsigned)below(&town.world.random, 100);
        if (dice < 5) {
            rename_to_another(&town, who);
        } else if (dice < 70) {
            bool wanted = dice < 40;
            enum err err = follow(&town, who, whom, wanted);
            assert_int_equal(err, wanted && who == whom ? ERR_INVALID_FIELDS : OK);
            town.follows[who][whom] = wanted && who != whom;
        } else if (dice < 98) {
            (void)world_deliver(&town.world, 1 + (unsigned)below(&town.world.random, 5));
        } else {
            die(&town, who);
            be_born(&town, who);
        }
        if (step % 50 == 0) {
            while (world_deliver(&town.world, 10) > 0) {
            }
            compare(&town);
        }
    }
    world_close(&town.world);
}

/* What two people do to each other, in any order: each sees its side of it, and who is blocked sees nothing. */
static void test_pairs(void **state)
{
    enum { FIRST, SECOND };
    struct town town = {0};
    bool asked[2] = {false}, blocks[2] = {false};
    (void)state;
    world_open(&town.world, test_seed(__func__));
    be_born(&town, FIRST);
    be_born(&town, SECOND);
    for (int step = 0; step < test_runs(2000); step++) {
        unsigned who = (unsigned)below(&town.world.random, 2), other = 1 - who;
        struct pair_in in = {0};
        enum pair_action action = (enum pair_action)below(&town.world.random, 5);
        FIELD_SET(pair_in_fields, &in, struct pair_in, other, town.people[other]);
        FIELD_SET(pair_in_fields, &in, struct pair_in, action, (int64_t)action);
        FIELD_SET(pair_in_fields, &in, struct pair_in, username, bytes_str(town.names[who]));
        FIELD_SET(pair_in_fields, &in, struct pair_in, other_username, bytes_str(town.names[other]));
        bool refused = blocks[who] && (action == PAIR_ASK || action == PAIR_TALK);
        assert_int_equal(run(&town, &people_kind, PEOPLE_PAIR, BYTES_LIT("pair"), town.people[who], &in),
                         refused ? ERR_CONFLICT : OK);
        if (action == PAIR_ASK && !refused) {
            asked[who] = true;
        } else if (action != PAIR_ASK && action != PAIR_TALK) {
            asked[FIRST] = asked[SECOND] = false;
            blocks[who] = action == PAIR_BLOCK || (action == PAIR_PART && blocks[who]);
        }
        if (below(&town.world.random, 4) == 0) {
            rename_to_another(&town, who);
        }
        while (world_deliver(&town.world, 10) > 0) {
        }
        for (unsigned side = FIRST; side <= SECOND; side++) {
            struct id_pair key = id_pair(town.people[side], town.people[1 - side]);
            struct contact contact = {.state = CONTACT_NONE};
            struct bytes value;
            bool arrives = asked[1 - side] && !blocks[1 - side];
            if (rows_get(&town.world.replicas[0].rows.rows, TABLE_CONTACT, id_pair_bytes(&key), &value) == OK) {
                assert_int_equal(field_unpack(contact_fields, value, &contact), OK);
                assert_true(bytes_is(contact.username, town.names[1 - side]));
            }
            assert_int_equal(contact.state, blocks[side]             ? CONTACT_BLOCKED
                                            : asked[side] && arrives ? CONTACT_FRIEND
                                            : asked[side]            ? CONTACT_ASKED
                                            : arrives                ? CONTACT_ASKS_YOU
                                                                     : CONTACT_NONE);
        }
    }
    world_close(&town.world);
}

/* Damage takes rows of one side: what is left still fits together. */
static void test_repair_counts_again(void **state)
{
    struct town town = {0};
    (void)state;
    world_open(&town.world, test_seed(__func__));
    for (unsigned who = 0; who < PEOPLE; who++) {
        be_born(&town, who);
    }
    for (unsigned round = 0; round < 50; round++) {
        unsigned who = (unsigned)below(&town.world.random, PEOPLE);
        (void)follow(&town, who, (who + 1) % PEOPLE, true);
        (void)world_deliver(&town.world, 3);
        world_lose_rows(&town.world);
    }
    world_close(&town.world);
}

static void test_there_is_a_most(void **state)
{
    struct town town = {0};
    struct follow_counts counts = {0};
    struct buf packed = {0};
    (void)state;
    world_open(&town.world, test_seed(__func__));
    be_born(&town, 0);
    struct id me = town.people[0];
    struct arena arena = {0};
    struct command_context ctx = {
        .rows = &town.world.replicas[0].rows.rows, .arena = &arena, .key = id_bytes(&me), .caller.account = me};
    FIELD_SET(follow_counts_fields, &counts, struct follow_counts, following, LIMIT_FOLLOWS);
    field_pack(&packed, follow_counts_fields, &counts);
    assert_int_equal(rows_put(ctx.rows, TABLE_FOLLOW_COUNTS, id_bytes(&me), buf_bytes(&packed)), OK);
    struct follow_in in = {.account = id_make(1, HOME, 77)};
    struct reply reply = {0};
    assert_int_equal(kind_op(&people_kind, PEOPLE_FOLLOW)->reduce(&ctx, &in, &reply), ERR_LIMIT_REACHED);
    assert_string_equal(ctx.limit_detail, "An account can follow at most 5000 users");
    arena_close(&arena);
    assert_int_equal(rows_del(ctx.rows, TABLE_FOLLOW_COUNTS, id_bytes(&me)), OK);
    buf_free(&packed);
    world_close(&town.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_both_lists_agree), cmocka_unit_test(test_pairs),
                                       cmocka_unit_test(test_repair_counts_again),
                                       cmocka_unit_test(test_there_is_a_most)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
