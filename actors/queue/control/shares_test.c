/* Partitions deliver and finish at random, and learn of new shares late and in any order. */
#include "actors/queue/control/shares.h"

#include "tests/support/test.h"

enum { SHARDS_MAX = 6 };

struct shards {
    size_t len;
    uint64_t limit, delivered[SHARDS_MAX];
    struct share_claim now[SHARDS_MAX], seen[SHARDS_MAX];
};

static uint64_t total_used(const struct shards *shards)
{
    uint64_t used = 0;
    for (size_t i = 0; i < shards->len; i++) {
        used += shards->now[i].used;
    }
    return used;
}

static void deliver(struct shards *shards, size_t i)
{
    struct share_claim *shard = &shards->now[i];
    while (shard->used < shard->share && shard->backlog > 0) {
        shard->used++;
        shard->backlog--;
        shards->delivered[i]++;
        assert_true(total_used(shards) <= shards->limit);
    }
}

static void work(struct shards *shards, struct random *random)
{
    size_t i = below(random, shards->len);
    shards->now[i].used -= below(random, shards->now[i].used + 1);
    shards->now[i].backlog += below(random, 4) == 0 ? below(random, 20) : 0;
    deliver(shards, below(random, shards->len));
}

/* With `random`, work goes on while the partitions are read and told. */
static void divide(struct shards *shards, unsigned turn, struct random *random)
{
    for (size_t i = 0; i < shards->len; i++) {
        shards->seen[i] = shards->now[i];
        if (random != NULL) {
            work(shards, random);
        }
    }
    (void)shares_divide(shards->seen, shards->len, shards->limit, turn);
    for (size_t n = 0, first = random != NULL ? below(random, shards->len) : 0; n < shards->len; n++) {
        size_t i = (first + n) % shards->len;
        shards->now[i].share = shards->seen[i].next;
        if (random != NULL) {
            work(shards, random);
        }
    }
}

static void test_no_delivery_exceeds_the_limit(void **state)
{
    (void)state;
    struct random random;
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < test_runs(300); run++) {
        struct shards shards = {.len = 2 + below(&random, SHARDS_MAX - 1), .limit = 1 + below(&random, 12)};
        for (size_t i = 0; i < shards.len; i++) {
            shards.now[i].used = below(&random, 10); /* from before the limit was set */
        }
        for (unsigned round = 0; round < 60; round++) {
            divide(&shards, round / 4, &random);
        }
    }
}

static void test_one_busy_partition_gets_the_whole_limit_and_then_rests(void **state)
{
    (void)state;
    struct shards shards = {.len = 4, .limit = 10};
    divide(&shards, 0, NULL);
    assert_true(shards.now[0].share == 3 && shards.now[3].share == 2);
    shards.now[2].backlog = 100;
    for (unsigned round = 0; round < 6; round++) {
        divide(&shards, round, NULL);
        deliver(&shards, 2);
        assert_true(round == 0 || shards.now[2].used == 10);
    }
    shards.now[2].used = shards.now[2].backlog = 0;
    divide(&shards, 1, NULL);
    assert_int_equal(shards.now[2].share, 10);
}

static void test_a_limit_of_one_serves_every_partition(void **state)
{
    (void)state;
    struct shards shards = {.len = 4, .limit = 1};
    for (unsigned round = 0; round < 12; round++) {
        divide(&shards, round / 3, NULL);
        for (size_t i = 0; i < shards.len; i++) {
            shards.now[i].backlog = 100;
            deliver(&shards, i);
            shards.now[i].used = 0;
        }
    }
    for (size_t i = 0; i < shards.len; i++) {
        assert_true(shards.delivered[i] > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_delivery_exceeds_the_limit),
                                       cmocka_unit_test(test_one_busy_partition_gets_the_whole_limit_and_then_rests),
                                       cmocka_unit_test(test_a_limit_of_one_serves_every_partition)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
