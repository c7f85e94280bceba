/* How many items go out, when and in which order, and which part gets which result. */
#include "node/exec/writes/coalescer.h"

#include "node/base/limits.h"
#include "tests/support/test.h"

enum { SENT_MAX = 4096 };

struct world {
    struct coalescers *coalescers;
    struct {
        struct flight *flight;
        struct buf items;
        size_t continuation_len;
    } sent[SENT_MAX];
    size_t first, len; /* the parts under way */
};

struct part {
    struct coalesced_ask ask;
    struct world *world;
    unsigned number;
    unsigned done;
    enum err err;
    bool again; /* adds itself again when it is done */
    struct part *drops;
};

static const struct coalescer_key key = {1, 2, 3, {(const uint8_t *)"actor", 5}};

static void send_it(void *ctx, const struct coalescer_key *to, struct bytes items, struct flight *flight)
{
    struct world *world = ctx;
    assert_int_equal(coalesced_check(items), OK);
    assert_true(to->partition >= 1 && to->key.len == 5);
    assert_true(world->len < SENT_MAX);
    world->sent[world->len].flight = flight;
    world->sent[world->len].continuation_len = flight->continuation.len;
    buf_add_bytes(&world->sent[world->len++].items, items);
}

static void on_done(struct coalesced_ask *ask, enum err err, struct bytes text, uint64_t index, uint64_t by)
{
    struct part *part = container_of(ask, struct part, ask);
    part->done++;
    part->err = err;
    assert_int_equal(by, 7);
    if (err == OK) {
        assert_true(bytes_eq(text, ask->item)); /* its own answer, and no other */
        assert_int_equal(index, 99);
    }
    if (part->drops != NULL) {
        coalescer_drop(&part->drops->ask);
    }
    if (part->again) {
        part->again = false;
        assert_int_equal(coalescer_add(part->world->coalescers, &key, ask), OK);
    }
}

static void world_open(struct world *world)
{
    *world = (struct world){0};
    world->coalescers = coalescers_new(send_it, world);
}

static void world_close(struct world *world)
{
    assert_int_equal(coalescers_len(world->coalescers), 0);
    assert_int_equal(world->first, world->len);
    coalescers_free(world->coalescers);
}

static enum err add(struct world *world, struct part *part, struct bytes item)
{
    part->world = world;
    part->ask = (struct coalesced_ask){.item = item, .done = on_done, .caller.role = ROLE_USER};
    return coalescer_add(world->coalescers, &key, &part->ask);
}

/* Answers the oldest command; the answer for each item is the item itself. */
static size_t land(struct world *world, enum err err)
{
    struct reply reply = {0};
    struct bytes rest = buf_bytes(&world->sent[world->first].items), item;
    struct caller caller;
    size_t count = 0;
    assert_true(world->first < world->len);
    for (; coalesced_next(&rest, &caller, &item); count++) {
        coalesced_answer(&reply, OK, item);
    }
    coalescer_answered(world->coalescers, world->sent[world->first].flight, err, buf_bytes(&reply.body), 99, 7);
    buf_free(&world->sent[world->first++].items);
    reply_close(&reply);
    return count;
}

static size_t under_way(const struct world *world)
{
    return world->len - world->first;
}

static void test_turns(void **state)
{
    static struct world world;
    struct part parts[8] = {0};
    (void)state;
    world_open(&world);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(add(&world, &parts[i], BYTES_LIT("x")), OK);
    }
    assert_int_equal(under_way(&world), 0);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(under_way(&world), 1);
    for (size_t i = 3; i < 3 + LIMIT_COALESCED_FLIGHTS; i++) { /* one each turn, as long as another may be sent */
        assert_int_equal(add(&world, &parts[i], BYTES_LIT("y")), OK);
        coalescers_turn_end(world.coalescers);
    }
    assert_int_equal(under_way(&world), LIMIT_COALESCED_FLIGHTS);
    assert_int_equal(add(&world, &parts[6], BYTES_LIT("z")), OK);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(under_way(&world), LIMIT_COALESCED_FLIGHTS);
    assert_int_equal(land(&world, OK), 3);
    assert_true(parts[0].done == 1 && parts[2].done == 1 && parts[3].done == 0);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(under_way(&world), LIMIT_COALESCED_FLIGHTS);
    while (under_way(&world) > 0) {
        (void)land(&world, ERR_NO_QUORUM);
        coalescers_turn_end(world.coalescers);
    }
    assert_int_equal(parts[6].done, 1);
    assert_int_equal(parts[6].err, ERR_NO_QUORUM);
    world_close(&world);
}

static void test_bounds(void **state)
{
    static struct world world;
    static struct part parts[LIMIT_COALESCED_WAITING + 1];
    static uint8_t large[LIMIT_COALESCED_ITEM_BYTES + 1];
    (void)state;
    memset(parts, 0, sizeof parts);
    world_open(&world);
    assert_int_equal(add(&world, &parts[0], bytes_of(large, sizeof large)), ERR_TOO_LARGE);
    for (size_t i = 0; i < LIMIT_COALESCED_WAITING; i++) {
        assert_int_equal(add(&world, &parts[i], BYTES_LIT("x")), OK);
    }
    assert_int_equal(add(&world, &parts[LIMIT_COALESCED_WAITING], BYTES_LIT("x")), ERR_OVERLOADED);
    for (size_t left = LIMIT_COALESCED_WAITING; left > 0;) {
        coalescers_turn_end(world.coalescers);
        size_t landed = land(&world, OK);
        assert_int_equal(landed, LIMIT_COALESCED_ITEMS);
        left -= landed;
    }
    coalescers_turn_end(world.coalescers);
    /* A large item goes alone; small ones go together as far as they fit. */
    assert_int_equal(add(&world, &parts[0], bytes_of(large, LIMIT_COALESCED_ITEM_BYTES)), OK);
    for (size_t i = 1; i < 4; i++) {
        assert_int_equal(add(&world, &parts[i], bytes_of(large, LIMIT_COALESCED_BYTES / 2 - 100)), OK);
    }
    coalescers_turn_end(world.coalescers);
    assert_int_equal(land(&world, OK), 1);
    assert_int_equal(land(&world, OK), 2);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(land(&world, OK), 1);
    coalescers_turn_end(world.coalescers);
    world_close(&world);
}

static void test_drop(void **state)
{
    static struct world world;
    struct part parts[5] = {0};
    (void)state;
    world_open(&world);
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(add(&world, &parts[i], BYTES_LIT("x")), OK);
    }
    coalescer_drop(&parts[0].ask); /* it still waits, so it is not sent */
    coalescers_turn_end(world.coalescers);
    coalescer_drop(&parts[2].ask); /* under way: nobody gets its result */
    parts[1].drops = &parts[3];    /* while the other parts get their results */
    parts[1].again = true;
    assert_int_equal(land(&world, OK), 4);
    assert_true(parts[0].done == 0 && parts[1].done == 1 && parts[2].done == 0 && parts[3].done == 0 &&
                parts[4].done == 1);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(land(&world, OK), 1);
    assert_int_equal(parts[1].done, 2);
    /* All parts that waited are gone. */
    assert_int_equal(add(&world, &parts[0], BYTES_LIT("x")), OK);
    coalescer_drop(&parts[0].ask);
    coalescers_turn_end(world.coalescers);
    world_close(&world);
}

/* If the answer is too short, the parts without an answer get an error. */
static void test_short_answer(void **state)
{
    static struct world world;
    struct part parts[2] = {0};
    struct reply reply = {0};
    (void)state;
    world_open(&world);
    assert_int_equal(add(&world, &parts[0], BYTES_LIT("x")), OK);
    assert_int_equal(add(&world, &parts[1], BYTES_LIT("x")), OK);
    coalescers_turn_end(world.coalescers);
    coalesced_answer(&reply, OK, BYTES_LIT("x"));
    coalescer_answered(world.coalescers, world.sent[0].flight, OK, buf_bytes(&reply.body), 99, 7);
    buf_free(&world.sent[world.first++].items);
    assert_true(parts[0].err == OK && parts[1].err == ERR_INTERNAL && parts[1].done == 1);
    coalescers_turn_end(world.coalescers);
    reply_close(&reply);
    world_close(&world);
}

/* Many actors, and random actions. Each part is done once, unless it was dropped, in the order in which the parts were
 * added. */
static void test_random(void **state)
{
    enum { PARTS = 500, STEPS = 20000 };
    static struct world world;
    static struct part parts[PARTS];
    struct random random;
    bool busy[PARTS] = {false};
    unsigned expected[PARTS] = {0};
    (void)state;
    random_init_seed(&random, test_seed("coalescer"));
    world_open(&world);
    memset(parts, 0, sizeof parts);
    for (size_t step = 0; step < STEPS || under_way(&world) > 0; step++) {
        size_t p = below(&random, PARTS);
        uint64_t what = step < STEPS ? below(&random, 8) : 7;
        if (what < 4 && !busy[p]) {
            struct coalescer_key to = {1 + (unsigned)(p % 3), 2, (uint8_t)(1 + p % 2), BYTES_LIT("actor")};
            unsigned done = parts[p].done;
            parts[p].ask = (struct coalesced_ask){.item = bytes_of(&parts[p].number, 4), .done = on_done};
            parts[p].done = done;
            parts[p].number = (unsigned)p;
            assert_int_equal(coalescer_add(world.coalescers, &to, &parts[p].ask), OK);
            busy[p] = true;
            expected[p]++;
        } else if (what == 4 && busy[p] && parts[p].done < expected[p]) {
            coalescer_drop(&parts[p].ask);
            expected[p] = parts[p].done;
            busy[p] = false;
        } else if (what == 5 || what == 7) {
            coalescers_turn_end(world.coalescers);
        }
        if (what >= 6 && under_way(&world) > 0) {
            (void)land(&world, below(&random, 10) == 0 ? ERR_TIMEOUT : OK);
            for (size_t i = 0; i < PARTS; i++) {
                busy[i] = busy[i] && parts[i].done < expected[i];
            }
        }
        if (world.len > SENT_MAX / 2) { /* the parts at the front are answered; a turn sends few */
            memmove(world.sent, world.sent + world.first, under_way(&world) * sizeof world.sent[0]);
            world.len -= world.first;
            world.first = 0;
            memset(world.sent + world.len, 0, (SENT_MAX - world.len) * sizeof world.sent[0]);
        }
    }
    coalescers_turn_end(world.coalescers);
    while (under_way(&world) > 0) {
        (void)land(&world, OK);
        coalescers_turn_end(world.coalescers);
    }
    for (size_t i = 0; i < PARTS; i++) {
        assert_int_equal(parts[i].done, expected[i]);
    }
    world_close(&world);
}

/* Defers all items of the oldest command, the first one with this continuation. */
static void defer_all(struct world *world, struct bytes continuation)
{
    struct flight *flight = world->sent[world->first].flight;
    struct reply reply = {0};
    for (size_t i = 0; i < flight->len; i++) {
        coalesced_answer(&reply, COALESCED_DEFERRED, i == 0 ? continuation : BYTES_NONE);
    }
    coalescer_answered(world->coalescers, flight, OK, buf_bytes(&reply.body), 99, 7);
    buf_free(&world->sent[world->first++].items);
    reply_close(&reply);
}

static void test_deferred(void **state)
{
    static struct world world;
    static const uint8_t without_item[] = {RESUME_WITHOUT_ITEM, 5}, with_item[] = {RESUME_WITH_ITEM};
    struct part parts[4] = {0};
    (void)state;
    world_open(&world);
    for (size_t i = 0; i < 4; i++) {
        if (i == 3) {
            coalescers_turn_end(world.coalescers);
        }
        assert_int_equal(add(&world, &parts[i], BYTES_LIT("x")), OK);
    }
    defer_all(&world, bytes_of(without_item, sizeof without_item));
    coalescers_turn_end(world.coalescers);
    assert_int_equal(world.sent[1].items.len, coalesced_size(BYTES_NONE));
    assert_int_equal(world.sent[1].continuation_len, sizeof without_item);
    assert_int_equal(world.sent[2].continuation_len, 0);
    for (size_t i = 0; i < 3; i++) {
        assert_ptr_equal(world.sent[2].flight->asks[i], &parts[i + 1].ask);
    }
    defer_all(&world, bytes_of(with_item, sizeof with_item));
    defer_all(&world, bytes_of(with_item, sizeof with_item));
    coalescer_drop(&parts[1].ask);
    coalescers_turn_end(world.coalescers);
    assert_int_equal(land(&world, OK), 1);          /* the dropped one has begun */
    assert_int_equal(land(&world, ERR_TIMEOUT), 2); /* the timeout of a whole command defers nothing */
    coalescers_turn_end(world.coalescers);
    assert_int_equal(land(&world, OK), 1);
    coalescers_turn_end(world.coalescers);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(parts[i].done, i != 1);
    }
    world_close(&world);
}

static void test_only_begun_work_outlives_its_owner(void **state)
{
    static struct world world;
    static const uint8_t with_item[] = {RESUME_WITH_ITEM};
    (void)state;
    for (int is_sent_again = 0; is_sent_again < 2; is_sent_again++) {
        struct part parts[2] = {0};
        uint8_t item = 'x';
        world_open(&world);
        assert_int_equal(add(&world, &parts[0], bytes_of(&item, 1)), OK);
        assert_int_equal(add(&world, &parts[1], BYTES_LIT("y")), OK);
        coalescers_turn_end(world.coalescers);
        coalescer_drop(&parts[0].ask);
        coalescer_drop(&parts[1].ask);
        explicit_bzero(&item, 1);
        defer_all(&world, bytes_of(with_item, sizeof with_item));
        if (is_sent_again) {
            coalescers_turn_end(world.coalescers);
            assert_int_equal(under_way(&world), 1);
            assert_int_equal(world.sent[1].items.ptr[coalesced_size(BYTES_NONE)], 'x');
            buf_free(&world.sent[1].items);
        }
        coalescers_free(world.coalescers);
        assert_int_equal(parts[0].done + parts[1].done, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_turns),
                                       cmocka_unit_test(test_bounds),
                                       cmocka_unit_test(test_drop),
                                       cmocka_unit_test(test_short_answer),
                                       cmocka_unit_test(test_deferred),
                                       cmocka_unit_test(test_random),
                                       cmocka_unit_test(test_only_begun_work_outlives_its_owner)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
