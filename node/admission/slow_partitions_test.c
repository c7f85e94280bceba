/* Admission control in virtual time, in front of partitions that each serve in order at a fixed rate. */
#include "node/admission/slow_partitions.h"

#include <sys/param.h>

#include "node/admission/admission.h"
#include "node/admission/flood.h"
#include "tests/support/test.h"

enum { SECOND = 1000, FAILOVER_MS = 500, PARTITIONS = 2, LOADS = 3 };

struct model_partition {
    struct list serving;
    int64_t free_us, service_us, link_ms;
};

struct offered_load {
    unsigned per_s, owner, partition;
    unsigned served, refused;
    int64_t slowest_ms;
};

struct model_request {
    struct ticket ticket;
    struct bulkhead_waiter waiter;
    struct list link;
    struct offered_load *load;
    int64_t began_ms, ends_ms;
};

static struct {
    struct clock clock;
    struct worker worker;
    struct admission admission;
    struct model_partition partitions[PARTITIONS];
    struct offered_load loads[LOADS];
    unsigned open;
} world;

static struct offered_load *const healthy = &world.loads[0], *const heavy = &world.loads[1],
                                  *const light = &world.loads[2];
static struct model_partition *const impaired = &world.partitions[1];

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return world.worker.now_ms * 1000000;
}

static void finish(struct model_request *request, unsigned *counter)
{
    ++*counter;
    request->load->slowest_ms = MAX(request->load->slowest_ms, world.worker.now_ms - request->began_ms);
    admission_end(&request->ticket);
    world.open--;
    free(request);
}

static void on_admitted(struct ticket *ticket, enum err err)
{
    struct model_request *request = container_of(ticket, struct model_request, ticket);
    struct model_partition *partition = &world.partitions[request->load->partition];
    if (err == OK && admission_await(ticket, request->load->partition, true)) {
        partition->free_us = MAX(partition->free_us, world.worker.now_ms * 1000) + partition->service_us;
        request->ends_ms = partition->free_us / 1000 + partition->link_ms;
        list_add_tail(&partition->serving, &request->link);
    } else if (err != OK || !admission_join_bulkhead(ticket, &request->waiter)) {
        finish(request, &request->load->refused);
    }
}

static void on_turn(struct bulkhead_waiter *waiter, enum err err)
{
    on_admitted(&container_of(waiter, struct model_request, waiter)->ticket, err);
}

static void send_one(struct offered_load *load)
{
    struct model_request *request = mem_alloc(sizeof *request);
    *request = (struct model_request){
        .ticket.resume = on_admitted, .waiter.resume = on_turn, .load = load, .began_ms = world.worker.now_ms};
    const struct admission_work work = {QUEUE_OF_WRITES, load->owner, .body_bytes = 4000, .now_ns = boot_ns(NULL)};
    world.open++;
    enum admission_result result = admission_enter(&world.admission, &request->ticket, &work);
    if (result != ADMISSION_WAITS) {
        on_admitted(&request->ticket, result == ADMISSION_GRANTED ? OK : ERR_OVERLOADED);
    }
}

static void end_turn(void)
{
    admission_turn_end(&world.admission);
    world.worker.now_ms++;
    for (unsigned p = 0; p < PARTITIONS; p++) {
        struct list *serving = &world.partitions[p].serving, *next;
        for (struct list *link = serving->next; link != serving; link = next) {
            struct model_request *request = container_of(link, struct model_request, link);
            if (request->ends_ms > world.worker.now_ms) {
                break;
            }
            next = link->next;
            list_remove(link);
            finish(request, &request->load->served);
        }
    }
}

/* Afterwards the loads have the figures of this time alone. Returns how many requests have moved to a bulkhead. */
static uint64_t run(unsigned seconds)
{
    uint64_t before = queue_stats_of(QUEUE_OF_WRITES)->isolated;
    for (struct offered_load *load = world.loads; load < world.loads + LOADS; load++) {
        load->slowest_ms = load->served = load->refused = 0;
    }
    for (unsigned ms = 0; ms < seconds * SECOND; ms++) {
        for (struct offered_load *load = world.loads; load < world.loads + LOADS; load++) {
            for (unsigned due = (ms + 1) * load->per_s / SECOND - ms * load->per_s / SECOND; due > 0; due--) {
                send_one(load);
            }
        }
        end_turn();
    }
    return queue_stats_of(QUEUE_OF_WRITES)->isolated - before;
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.clock.boot_ns = boot_ns;
    world.worker.clock = &world.clock;
    world.worker.now_ms = 1000000;
    world.worker.stopping = true; /* it has no loop to wake */
    for (unsigned p = 0; p < PARTITIONS; p++) {
        world.partitions[p].service_us = 1000;
        list_init(&world.partitions[p].serving);
    }
    admission_init(&world.admission, &world.worker);
    memory_set_budget((size_t)4000 << 20);
    *healthy = (struct offered_load){.per_s = 300, .owner = 1};
    *heavy = (struct offered_load){.per_s = 300, .owner = 1, .partition = 1};
    *light = (struct offered_load){.per_s = 5, .owner = 2, .partition = 1};
    assert_int_equal(run(1), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    while (world.open > 0) {
        end_turn();
    }
    assert_int_equal(world.admission.waiting, 0);
    admission_close(&world.admission);
    for (enum memory_pool pool = 0; pool < MEMORY_POOLS; pool++) {
        assert_int_equal(memory_pool_used(pool), 0);
    }
    return 0;
}

static void run_unharmed(unsigned seconds)
{
    assert_true(run(seconds) > 0);
    assert_int_equal(healthy->refused, 0);
    assert_in_range(healthy->slowest_ms, 1, 2 * SLOW_WAIT_MS_MIN);
}

static void test_overloaded_partition_keeps_bounds_and_fairness(void **state)
{
    (void)state;
    heavy->per_s = 3000;
    (void)run(1); /* its queue takes a moment to grow */
    run_unharmed(7);
    run_unharmed(5);
    assert_in_range(heavy->served, 4750, 5000);
    assert_in_range(heavy->slowest_ms, 0, SECOND);
    assert_int_equal(light->refused, 0);
    assert_in_range(light->slowest_ms, 1, QUEUE_TARGET_MS);
    heavy->per_s = 300;
    run_unharmed(5);
    assert_int_equal(run(1), 0);
}

static void test_distant_partition_is_served_in_full(void **state)
{
    (void)state;
    impaired->link_ms = 300;
    run_unharmed(10);
    assert_int_equal(heavy->refused, 0);
    run_unharmed(5);
    assert_int_equal(heavy->refused, 0);
    assert_in_range(heavy->slowest_ms, 300, 310);
}

static void test_failover_refuses_nothing_and_takes_no_longer(void **state)
{
    (void)state;
    impaired->free_us = (world.worker.now_ms + FAILOVER_MS) * 1000;
    run_unharmed(5);
    assert_int_equal(heavy->refused + light->refused, 0);
    assert_in_range(heavy->slowest_ms, FAILOVER_MS - 10, FAILOVER_MS);
}

static void test_no_wait_for_a_dead_partition_is_endless(void **state)
{
    (void)state;
    impaired->free_us = (world.worker.now_ms + 60000) * 1000;
    run_unharmed(20);
    assert_true(heavy->refused > 0);
    assert_in_range(heavy->slowest_ms, 0, 10 * SECOND);
}

static void test_equally_overloaded_partitions_share_one_window(void **state)
{
    (void)state;
    healthy->per_s = heavy->per_s = 3000;
    light->per_s = 0;
    world.partitions[0].link_ms = impaired->link_ms = 30;
    (void)run(5);
    assert_int_equal(run(5), 0);
    assert_true(healthy->refused > 0 && heavy->refused > 0);
}

static void test_work_that_has_sent_a_command_is_not_queued(void **state)
{
    const struct admission_work work = {.lane = QUEUE_OF_WRITES, .now_ns = boot_ns(NULL)};
    struct ticket ticket = {0};
    (void)state;
    heavy->per_s = 3000;
    assert_true(run(2) > 0);
    for (unsigned is_command = 0; is_command < 2; is_command++) {
        assert_int_equal(admission_enter(&world.admission, &ticket, &work), ADMISSION_GRANTED);
        assert_true(admission_await(&ticket, healthy->partition, is_command));
        assert_int_equal(admission_await(&ticket, heavy->partition, true), is_command);
        admission_end(&ticket);
    }
}

/* Pauses the worker while its window is full. Returns how many requests then move to a bulkhead. */
static uint64_t pause_worker(unsigned millicores)
{
    enum { PAUSE_MS = 95 };
    flood_set_worker_millicores(millicores);
    for (unsigned i = 0; i < WINDOW_MAX / 4; i++) {
        send_one(heavy);
    }
    world.worker.alarm_due_ms = world.worker.now_ms;
    world.worker.now_ms += PAUSE_MS;
    uint64_t before = queue_stats_of(QUEUE_OF_WRITES)->isolated;
    end_turn();
    flood_set_worker_millicores(0);
    return queue_stats_of(QUEUE_OF_WRITES)->isolated - before;
}

static void test_throttling_makes_no_partition_slow(void **state)
{
    (void)state;
    assert_int_equal(pause_worker(50), 0);
}

static void test_late_timers_explain_nothing_without_a_quota(void **state)
{
    (void)state;
    assert_true(pause_worker(0) > 0);
}

static void test_long_turns_explain_long_waits(void **state)
{
    static struct slow_partitions slow;
    (void)state;
    slow_partitions_add_wait(&slow, 0, 1, true, SECOND);
    slow_partitions_add_turn(&slow, 80, SECOND);
    slow_partitions_check(&slow, 1, 959, SECOND);
    assert_false(slow_partitions_has(&slow, 1, SECOND));
    slow_partitions_check(&slow, 1, 960, SECOND);
    assert_true(slow_partitions_has(&slow, 1, SECOND));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_overloaded_partition_keeps_bounds_and_fairness, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_distant_partition_is_served_in_full, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failover_refuses_nothing_and_takes_no_longer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_wait_for_a_dead_partition_is_endless, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_equally_overloaded_partitions_share_one_window, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_work_that_has_sent_a_command_is_not_queued, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_throttling_makes_no_partition_slow, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_late_timers_explain_nothing_without_a_quota, set_up, tear_down),
        cmocka_unit_test(test_long_turns_explain_long_waits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
