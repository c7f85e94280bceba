/* Admission control in virtual time, in front of a server that serves in order at a fixed rate. */
#include "node/admission/admission.h"

#include "node/admission/flood.h"
#include "tests/support/test.h"

enum { SECOND = 1000, CAPACITY = 1000, MIB = 1 << 20 };

struct load {
    unsigned per_s, clients; /* an open loop; a closed one */
    unsigned first_owner, owners;
    enum queue_kind lane;
    unsigned sent, open, served, refused;
    int64_t slowest_ms;
};

struct work {
    struct ticket ticket;
    struct list link;
    struct load *load;
    int64_t began_ms, ends_ms;
};

static struct {
    struct clock clock;
    struct worker worker;
    struct admission admission;
    struct list serving;
    int64_t free_us, service_us, link_ms;
    int64_t late_ms; /* of its timers, every 100 ms */
} world;

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return world.worker.now_ms * 1000000;
}

static void on_resumed(struct ticket *ticket, enum err err)
{
    struct work *work = container_of(ticket, struct work, ticket);
    if (err != OK) {
        work->load->refused++;
        work->load->open--;
        free(work);
        return;
    }
    if (world.free_us < world.worker.now_ms * 1000) {
        world.free_us = world.worker.now_ms * 1000;
    }
    world.free_us += world.service_us;
    work->ends_ms = world.free_us / 1000 + world.link_ms;
    list_add_tail(&world.serving, &work->link);
}

static void send_one(struct load *load)
{
    struct work *work = mem_zalloc(sizeof *work);
    *work = (struct work){.ticket.resume = on_resumed, .load = load, .began_ms = world.worker.now_ms};
    unsigned owner = load->first_owner + load->sent++ % load->owners;
    load->open++;
    enum admission_result result = admission_enter(
        &world.admission, &work->ticket, &(struct admission_work){load->lane, owner, .now_ns = boot_ns(NULL)});
    if (result != ADMISSION_WAITS) {
        on_resumed(&work->ticket, result == ADMISSION_GRANTED ? OK : ERR_OVERLOADED);
    }
}

static void end_turn(void)
{
    struct list *next;
    world.worker.alarm_due_ms = world.worker.now_ms - (world.worker.now_ms % 100 == 0 ? world.late_ms : 0);
    admission_turn_end(&world.admission);
    int64_t now_ms = ++world.worker.now_ms;
    for (struct list *link = world.serving.next; link != &world.serving; link = next) {
        struct work *work = container_of(link, struct work, link);
        if (work->ends_ms > now_ms) {
            break;
        }
        next = link->next;
        list_remove(link);
        admission_end(&work->ticket);
        work->load->served++;
        work->load->open--;
        if (now_ms - work->began_ms > work->load->slowest_ms) {
            work->load->slowest_ms = now_ms - work->began_ms;
        }
        free(work);
    }
}

static struct load loads[2];

/* Afterwards the loads have the figures of this time alone. */
static void run(unsigned seconds)
{
    for (struct load *load = loads; load < loads + ARRAY_LEN(loads); load++) {
        load->slowest_ms = load->served = load->refused = 0;
    }
    for (unsigned ms = 0; ms < seconds * SECOND; ms++) {
        for (struct load *load = loads; load < loads + ARRAY_LEN(loads); load++) {
            unsigned due = (ms + 1) * load->per_s / SECOND - ms * load->per_s / SECOND;
            for (due += load->clients > 0 ? load->clients - load->open : 0; due > 0; due--) {
                send_one(load);
            }
        }
        end_turn();
    }
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.clock.boot_ns = boot_ns;
    world.worker.clock = &world.clock;
    world.worker.now_ms = 1000000;
    world.worker.stopping = true; /* it has no loop to wake */
    world.service_us = 1000000 / CAPACITY;
    list_init(&world.serving);
    admission_init(&world.admission, &world.worker);
    memory_set_budget((size_t)1000 * MIB);
    loads[0] = (struct load){.first_owner = 2, .owners = 1, .lane = QUEUE_OF_WRITES};
    loads[1] = (struct load){.first_owner = 1, .owners = 1, .lane = QUEUE_OF_WRITES};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    while (loads[0].open + loads[1].open > 0) {
        end_turn();
    }
    admission_close(&world.admission);
    flood_set_worker_millicores(0);
    for (enum memory_pool pool = 0; pool < MEMORY_POOLS; pool++) {
        assert_int_equal(memory_pool_used(pool), 0);
    }
    return 0;
}

static void test_overload_is_refused_and_ends_with_its_load(void **state)
{
    static const struct {
        unsigned percent, owners;
    } peaks[] = {{120, 1}, {300, 1}, {300, 20}, {300, 1000000}, {1000, 4}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(peaks); i++) {
        loads[0].per_s = CAPACITY * peaks[i].percent / 100;
        loads[0].owners = peaks[i].owners;
        run(8);
        run(5);
        assert_in_range(loads[0].served, 5 * CAPACITY * 95 / 100, 5 * CAPACITY);
        assert_in_range(loads[0].slowest_ms, 0, SECOND);
        loads[0].per_s = CAPACITY / 2;
        run(2);
        run(10);
        assert_int_equal(loads[0].refused, 0);
        assert_in_range(loads[0].slowest_ms, 0, 5);
    }
}

static void expect_second_load_is_unharmed(void)
{
    loads[0].per_s = 5 * CAPACITY;
    run(10);
    assert_true(loads[0].refused > 30 * CAPACITY);
    assert_int_equal(loads[1].refused, 0);
    assert_in_range(loads[1].slowest_ms, 1, QUEUE_TARGET_MS);
}

static void test_light_owner_goes_first(void **state)
{
    (void)state;
    loads[0].owners = 20;
    loads[1].per_s = 5;
    expect_second_load_is_unharmed();
}

static void test_acks_do_not_wait_behind_their_owners_writes(void **state)
{
    (void)state;
    loads[1] = loads[0];
    loads[1].lane = QUEUE_OF_ACKS;
    loads[1].per_s = CAPACITY / 5;
    expect_second_load_is_unharmed();
}

static void test_smaller_overload_does_not_starve_a_larger_one(void **state)
{
    (void)state;
    loads[0].per_s = 9 * CAPACITY;
    loads[1].per_s = 2 * CAPACITY;
    run(10);
    run(10);
    assert_in_range(loads[0].served, 2 * CAPACITY, 8 * CAPACITY);
}

static void test_burst_is_served(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4 * CAPACITY; i++) {
        send_one(&loads[0]);
    }
    run(5);
    assert_int_equal(loads[0].served, 4 * CAPACITY);
}

static void test_many_clients_and_a_failover_are_no_overload(void **state)
{
    (void)state;
    world.service_us = 100;
    loads[0].clients = 1000;
    loads[1].per_s = 1000;
    run(2);
    assert_int_equal(loads[0].refused + loads[1].refused, 0);
    world.free_us += 2000000;
    run(5);
    assert_int_equal(loads[0].refused + loads[1].refused, 0);
    assert_true(loads[0].slowest_ms >= 2000);
}

static void test_clients_that_begin_together_on_a_cold_node_are_served(void **state)
{
    (void)state;
    world.service_us = 2000;
    for (unsigned ms = 0; ms < 400; ms++) {
        for (unsigned i = 0; i < 20 && loads[0].open < 600; i++) {
            send_one(&loads[0]);
        }
        end_turn();
    }
    world.service_us = 500;
    loads[0].clients = 600;
    run(3);
    assert_int_equal(loads[0].refused, 0);
}

static void test_slow_link_is_no_queue(void **state)
{
    (void)state;
    world.link_ms = 300;
    loads[0].clients = 200;
    run(5);
    assert_int_equal(loads[0].refused, 0);
    run(6);
    assert_in_range(loads[0].served, 3800, 4000);
}

static void test_slow_link_is_no_queue_within_a_cpu_quota(void **state)
{
    flood_set_worker_millicores(50);
    test_slow_link_is_no_queue(state);
}

/* The smallest window takes 400 ms here, and one of twice that size 800 ms. */
static void test_window_does_not_grow_while_the_worker_lacks_cpu(void **state)
{
    (void)state;
    flood_set_worker_millicores(50);
    world.late_ms = 90;
    world.service_us = 6250;
    loads[0].per_s = 3 * 160;
    loads[1].per_s = 2;
    run(20);
    assert_int_equal(world.admission.lanes[QUEUE_OF_WRITES].window.limit, WINDOW_MIN);
    assert_int_equal(loads[1].refused, 0);
    assert_in_range(loads[1].slowest_ms, 1, 450);
    assert_in_range(loads[0].served + loads[1].served, 20 * 159, 20 * 160);
}

/* Work waits for several periods of the quota, however little of it runs. */
static void test_pauses_of_a_cpu_quota_are_no_queue(void **state)
{
    (void)state;
    flood_set_worker_millicores(50);
    world.late_ms = 19;
    world.service_us = 1000;
    world.link_ms = 120;
    loads[0].per_s = 3000;
    loads[1].per_s = 2;
    run(20);
    assert_in_range(loads[0].served, 19000, 20000);
    assert_int_equal(loads[1].refused, 0);
    assert_in_range(loads[1].slowest_ms, 1, 250);
}

static void test_no_wait_is_endless(void **state)
{
    (void)state;
    world.free_us = (world.worker.now_ms + 60000) * 1000;
    for (unsigned i = 0; i < 5000; i++) {
        send_one(&loads[0]);
    }
    run(11);
    assert_true(loads[0].refused > 0);
    assert_int_equal(world.admission.waiting, 0);
}

static void test_each_owner_leaves_memory_for_others(void **state)
{
    struct memory_claim claims[100];
    unsigned len = 0;
    const unsigned totals[] = {50, 75, 87}; /* of the pool's 100 MiB */
    (void)state;
    for (unsigned owner = 0; owner < ARRAY_LEN(totals); owner++) {
        for (claims[len] = memory_claim_of(MEMORY_BODIES, owner, MIB); memory_claim_fits(&claims[len]); len++) {
            claims[len + 1] = claims[len];
            memory_claim_take(&claims[len]);
        }
        assert_int_equal(len, totals[owner]);
    }
    while (len > 0) {
        memory_claim_release(&claims[--len]);
    }
    claims[0] = memory_claim_of(MEMORY_BODIES, 0, (size_t)200 * MIB);
    assert_true(memory_claim_fits(&claims[0]));
}

static void test_only_sleeping_work_returns_its_memory(void **state)
{
    const struct admission_work work = {.lane = QUEUE_OF_WRITES, .body_bytes = MIB, .response_bytes = MIB};
    struct ticket ticket = {0};
    (void)state;
    assert_int_equal(admission_enter(&world.admission, &ticket, &work), ADMISSION_GRANTED);
    admission_park(&ticket);
    assert_int_equal(memory_pool_used(MEMORY_REQUESTS), 2 * MIB);
    assert_int_equal(memory_pool_used(MEMORY_RESPONSES), MIB);
    admission_sleep(&ticket);
    assert_int_equal(memory_pool_used(MEMORY_REQUESTS), 0);
    assert_int_equal(memory_pool_used(MEMORY_RESPONSES), 0);
    admission_end(&ticket);
}

static void test_flood_slows_accepts_only_while_it_lasts(void **state)
{
    struct flood flood = {0};
    unsigned closed = 0, accepted = 0;
    int64_t now_ms = SECOND;
    (void)state;
    for (unsigned i = 0; i < 4 * SECOND; i++) {
        assert_false(flood_count_refusal(&flood, REFUSED_CHEAP_WORK, now_ms + i / 4));
    }
    now_ms += SECOND;
    for (unsigned i = 0; i < 50 * SECOND; i++) {
        closed += flood_count_refusal(&flood, REFUSED_CHEAP_WORK, now_ms + i / 50);
        accepted += closed > 0 && flood_may_accept(&flood, true, now_ms + i / 50);
    }
    assert_in_range(closed, 45 * SECOND, 50 * SECOND);
    assert_in_range(accepted, 1000, 1250);
    for (unsigned i = 0; i < 10000; i++) { /* clients without keep-alive need a connection for each request */
        assert_true(flood_may_accept(&flood, false, now_ms + 1200));
    }
    assert_false(flood_count_refusal(&flood, REFUSED_CHEAP_WORK, now_ms + 4000));
}

/* Returns the connections that a twentieth of a core closes in ten seconds of refusals. */
static unsigned closed_when_throttled(enum refused_work work, unsigned per_second)
{
    struct flood flood = {0};
    unsigned closed = 0;
    flood_set_worker_millicores(50);
    for (unsigned i = 0; i < 10 * per_second; i++) {
        closed += flood_count_refusal(&flood, work, SECOND + i * SECOND / per_second);
    }
    flood_set_worker_millicores(0);
    return closed;
}

static void test_refusals_of_costly_work_have_a_higher_rate(void **state)
{
    (void)state;
    assert_int_equal(closed_when_throttled(REFUSED_CHEAP_WORK, 200), 0);
    assert_int_not_equal(closed_when_throttled(REFUSED_CHEAP_WORK, 220), 0);
    assert_int_equal(closed_when_throttled(REFUSED_COSTLY_WORK, 500), 0);
    assert_int_not_equal(closed_when_throttled(REFUSED_COSTLY_WORK, 550), 0);
}

static bool is_swamped_by(unsigned requests, size_t body_bytes, unsigned millicores)
{
    const struct admission_work work = {.lane = QUEUE_OF_WRITES, .body_bytes = body_bytes};
    struct ticket *tickets = mem_zalloc(requests * sizeof *tickets);
    for (unsigned i = 0; i < requests; i++) {
        assert_int_not_equal(admission_enter(&world.admission, &tickets[i], &work), ADMISSION_REFUSED);
    }
    flood_set_worker_millicores(millicores);
    bool is_swamped = admission_is_swamped(&world.admission);
    flood_set_worker_millicores(0);
    for (unsigned i = 0; i < requests; i++) {
        admission_end(&tickets[i]);
    }
    free(tickets);
    return is_swamped;
}

static void test_only_many_small_requests_swamp_only_a_throttled_worker(void **state)
{
    (void)state;
    assert_false(is_swamped_by(128, 200, 50));
    assert_true(is_swamped_by(129, 200, 50));
    assert_false(is_swamped_by(129, 20000, 50));
    assert_false(is_swamped_by(129, 200, 1000));
    world.admission.lanes[QUEUE_OF_WRITES].window.limit = WINDOW_MAX; /* as behind a slow disk */
    assert_false(is_swamped_by(500, 200, 50));
}

/* Returns the connections that a swamped twentieth of a core accepts in ten seconds. */
static unsigned accepted_when_swamped(unsigned per_second)
{
    struct flood flood = {0};
    unsigned accepted = 0;
    flood_set_worker_millicores(50);
    for (unsigned i = 0; i < 10 * per_second; i++) {
        int64_t now_ms = SECOND + i * SECOND / per_second;
        if (flood_may_accept(&flood, true, now_ms)) {
            flood_count_surplus_connection(&flood, now_ms);
            accepted++;
        }
    }
    flood_set_worker_millicores(0);
    return accepted;
}

static void test_surplus_connections_are_a_flood_before_any_refusal(void **state)
{
    (void)state;
    assert_int_equal(accepted_when_swamped(200), 2000);
    assert_in_range(accepted_when_swamped(1000), 625, 750);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_clients_that_begin_together_on_a_cold_node_are_served, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_overload_is_refused_and_ends_with_its_load, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_many_small_requests_swamp_only_a_throttled_worker, set_up, tear_down),
        cmocka_unit_test(test_surplus_connections_are_a_flood_before_any_refusal),
        cmocka_unit_test_setup_teardown(test_light_owner_goes_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_acks_do_not_wait_behind_their_owners_writes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_smaller_overload_does_not_starve_a_larger_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_burst_is_served, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_many_clients_and_a_failover_are_no_overload, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_slow_link_is_no_queue, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_slow_link_is_no_queue_within_a_cpu_quota, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_window_does_not_grow_while_the_worker_lacks_cpu, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_pauses_of_a_cpu_quota_are_no_queue, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_wait_is_endless, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_each_owner_leaves_memory_for_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_sleeping_work_returns_its_memory, set_up, tear_down),
        cmocka_unit_test(test_refusals_of_costly_work_have_a_higher_rate),
        cmocka_unit_test_setup_teardown(test_flood_slows_accepts_only_while_it_lasts, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
