/* The health module with the real judge and statuses, in virtual time. The linker replaces what it measures. */
#include "node/membership/health.h"

#include <unistd.h>

#include "node/core/damage.h"
#include "node/membership/health_text.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "tests/support/test.h"

enum { TICK_MS = 100, WORKERS = 2, PARTITIONS = 3, SELF = 1, REPLICAS = 6 };

/* The part of PEER_STATUS that health depends on. Releases before 0.3.0 send only the first two fields. */
struct peer_status {
    struct fieldset set;
    bool draining;
    struct bytes applied;
    int64_t state, delay_ms;
    bool is_full, has_failed;
};
static const struct field peer_fields[] = {FIELD_BOOL(4, peer_status, draining, 0),
                                           FIELD_BLOB(5, peer_status, applied, 0),
                                           FIELD_INT(32, peer_status, state, 0, INT32_MAX, 0),
                                           FIELD_INT(35, peer_status, delay_ms, 0, INT64_MAX, 0),
                                           FIELD_BOOL(36, peer_status, is_full, 0),
                                           FIELD_BOOL(37, peer_status, has_failed, 0),
                                           FIELDS_END};

struct fake_peer {
    bool is_silent, is_unlinked;
    struct peer_status status;
};

static struct {
    struct node node;
    struct node_worker workers[WORKERS];
    struct partition partitions[PARTITIONS];
    struct holders holders[PARTITIONS];
    struct fake_peer peers[REPLICAS + 1]; /* by replica */
    struct log_writer_stats log;
    struct state_writer_stats state;
    bool is_blocked[WORKERS], has_state_failed, is_corrupt, has_checkpoint_failed;
    int64_t now_ms, lag;
    unsigned probes, log_lines;
} world;

/* ---- fakes; CMakeLists.txt lists them ---- */

#define FAKE(name) __typeof__(name) fake_##name __asm__("__wrap_" #name)
FAKE(gettid);
FAKE(log_writer_stats);
FAKE(log_writer_probe);
FAKE(state_writer_stats);
FAKE(state_writer_has_failed);
FAKE(damage_any);
FAKE(durable_failed);
FAKE(partition_lag);
FAKE(members_of_partition);
FAKE(peers_reach);
FAKE(peers_list_missing);
FAKE(health_log_own);
FAKE(health_log_peer);

/* No thread has this id, so every step that has begun counts as blocked. */
pid_t fake_gettid(void)
{
    return -1;
}

const struct log_writer_stats *fake_log_writer_stats(const struct log_writer *writer)
{
    (void)writer;
    return &world.log;
}

void fake_log_writer_probe(struct log_writer *writer)
{
    (void)writer;
    world.probes++;
}

const struct state_writer_stats *fake_state_writer_stats(const struct state_writer *writer)
{
    (void)writer;
    return &world.state;
}

bool fake_state_writer_has_failed(const struct state_writer *writer)
{
    (void)writer;
    return world.has_state_failed;
}

bool fake_damage_any(const struct damage *damage)
{
    (void)damage;
    return world.is_corrupt;
}

bool fake_durable_failed(const struct durable *durable)
{
    (void)durable;
    return world.has_checkpoint_failed;
}

int64_t fake_partition_lag(const struct partition *partition)
{
    return partition == &world.partitions[PARTITIONS - 1] ? world.lag : 0;
}

void fake_members_of_partition(struct node *node, unsigned partition, struct holders *out)
{
    (void)node;
    *out = world.holders[partition];
}

bool fake_peers_reach(struct node_worker *worker, uint64_t replica)
{
    (void)worker;
    return !world.peers[replica].is_unlinked;
}

size_t fake_peers_list_missing(struct peers *peers, uint64_t out[LIMIT_PEERS])
{
    size_t len = 0;
    (void)peers;
    for (uint64_t replica = SELF + 1; replica <= REPLICAS; replica++) {
        if (world.peers[replica].is_unlinked) {
            out[len++] = replica;
        }
    }
    return len;
}

void fake_health_log_own(struct log *log, const struct health_report *report)
{
    (void)log;
    (void)report;
    world.log_lines++;
}

void fake_health_log_peer(struct log *log, const char *address, enum health_state before, struct health_report now)
{
    (void)log;
    (void)address;
    (void)before;
    (void)now;
}

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return world.now_ms * 1000000;
}

/* ---- driving the module ---- */

static void receive_status(uint64_t replica)
{
    static const uint64_t applied[PARTITIONS];
    struct fake_peer *peer = &world.peers[replica];
    struct link_hello from = {0};
    struct buf body = {0};
    memcpy(from.node.b + 8, &replica, sizeof replica);
    peer->status.set.has = field_bit(ARRAY_LEN(peer_fields) - 1) - 1;
    peer->status.applied = bytes_of(applied, sizeof applied);
    field_pack(&body, peer_fields, &peer->status);
    statuses_on_status(&world.workers[0], &from, buf_bytes(&body));
    buf_free(&body);
}

static struct health_report report(void)
{
    return statuses_health(&world.node, SELF);
}

static enum health_state tick_after(int64_t ms)
{
    world.now_ms += ms;
    for (uint64_t replica = SELF + 1; replica <= REPLICAS; replica++) {
        if (!world.peers[replica].is_silent) {
            receive_status(replica);
        }
    }
    for (unsigned i = 0; i < WORKERS; i++) {
        if (!world.is_blocked[i]) {
            health_module.worker_tick(&world.workers[i]);
        }
    }
    return report().state;
}

static enum health_state run(int64_t ms)
{
    for (; ms > TICK_MS; ms -= TICK_MS) {
        (void)tick_after(TICK_MS);
    }
    return tick_after(ms);
}

/* The state is `before` until a millisecond before the limit, and `after` at the limit. */
#define assert_limit(before, limit_ms, after)        \
    do {                                             \
        assert_int_equal(run((limit_ms)-1), before); \
        assert_int_equal(run(1), after);             \
    } while (0)

static void block(struct thread_progress *progress)
{
    thread_progress_step(progress);
    (void)tick_after(0);
}

static struct holders voters(uint64_t first, uint64_t last)
{
    struct holders holders = {0};
    for (uint64_t replica = first; replica <= last; replica++) {
        holders.roles[holders.len] = RAFT_GROUP_VOTER;
        holders.replicas[holders.len++] = replica;
    }
    return holders;
}

static int close_world(void **state)
{
    (void)state;
    if (world.node.statuses != NULL) {
        health_module.destroy(module_state(&world.node, &health_module));
        statuses_free(world.node.statuses);
    }
    for (unsigned i = 0; i < WORKERS; i++) {
        free(module_worker_state(&world.workers[i], &health_module));
    }
    memset(&world, 0, sizeof world);
    return 0;
}

/* Starts a healthy node that shares all partitions with replicas 2 and 3. */
static void start_with(int64_t election_timeout_ms)
{
    static struct clock clock = {.boot_ns = boot_ns};
    struct node *node = &world.node;
    (void)close_world(NULL);
    node->config.election_timeout_ms = election_timeout_ms;
    node->clock = &clock;
    node->replica = SELF;
    node->workers = world.workers;
    node->workers_len = WORKERS;
    node->partitions = world.partitions;
    node->partitions_len = PARTITIONS;
    node->durable = (struct durable *)&world; /* only the fake gets it */
    node->statuses = statuses_new(PARTITIONS);
    node->states[health_module.slot] = health_module.create(node);
    for (unsigned i = 0; i < WORKERS; i++) {
        world.workers[i].worker.index = i;
        world.workers[i].node = node;
        world.workers[i].states[health_module.slot] = mem_zalloc(health_module.worker_size);
    }
    for (unsigned p = 0; p < PARTITIONS; p++) {
        world.holders[p] = voters(SELF, 3);
    }
    assert_int_equal(run(10000), HEALTH_HEALTHY);
}

static void start(void)
{
    start_with(100);
}

/* Asserts that the fault which the caller has set excludes the node, then starts a new node. */
static void assert_excludes(enum health_reason reason)
{
    if (reason == HEALTH_DISK_FULL) {
        (void)run(0);
        assert_limit(HEALTH_HEALTHY, 300, HEALTH_UNHEALTHY);
    }
    assert_int_equal(run(0), HEALTH_UNHEALTHY);
    assert_int_equal(report().reason, reason);
    assert_true(world.node.is_excluded && world.node.has_successor);
    assert_int_equal(world.node.is_lagging, reason <= HEALTH_STATE_STALLED || reason == HEALTH_STORAGE_FAILED);
    assert_int_equal(world.probes > 0, reason == HEALTH_LOG_STALLED);
    assert_int_equal(health_exclusions(&world.node), 1);
    assert_int_equal(world.log_lines, 1);
    start();
}

static void assert_stalls(enum health_reason reason, int64_t limit_ms)
{
    assert_limit(HEALTH_HEALTHY, limit_ms, HEALTH_UNHEALTHY);
    assert_int_equal(health_stall_ms(&world.node, reason), limit_ms);
    assert_excludes(reason);
}

/* ---- this node ---- */

static void test_each_thread_stalls_at_its_limit(void **state)
{
    (void)state;
    start_with(3000);
    block(&world.log.progress);
    assert_stalls(HEALTH_LOG_STALLED, 3000);
    block(&world.log.progress);
    assert_stalls(HEALTH_LOG_STALLED, 500);
    block(&world.state.progress);
    assert_stalls(HEALTH_STATE_STALLED, 1000);
    for (unsigned queue = 0; queue < HEALTH_FILE_QUEUES; queue++) {
        block(health_file_progress(&world.node, queue));
        assert_stalls(HEALTH_FILES_STALLED, 2000);
    }
    world.is_blocked[1] = true;
    (void)run(0);
    assert_stalls(HEALTH_WORKER_STALLED, 1000);
}

static void test_each_storage_fault_excludes(void **state)
{
    (void)state;
    start();
    world.log.err = ERR_DISK_FULL;
    assert_excludes(HEALTH_DISK_FULL);
    world.state.err = ERR_DISK_FULL;
    assert_excludes(HEALTH_DISK_FULL);
    world.log.low = true;
    assert_excludes(HEALTH_DISK_FULL);
    world.node.disk_low = true;
    assert_excludes(HEALTH_DISK_FULL);
    world.node.state_full = true;
    assert_excludes(HEALTH_DISK_FULL);
    world.log.err = ERR_IO;
    assert_excludes(HEALTH_STORAGE_FAILED);
    world.has_state_failed = true;
    assert_excludes(HEALTH_STORAGE_FAILED);
    world.is_corrupt = true;
    assert_excludes(HEALTH_STORAGE_FAILED);
    world.has_checkpoint_failed = true;
    assert_excludes(HEALTH_CHECKPOINT_FAILED);
    health_note_file_error(&world.node);
    assert_excludes(HEALTH_FILES_FAILED);
}

static void test_a_file_error_lasts_five_seconds(void **state)
{
    (void)state;
    start();
    health_note_file_error(&world.node);
    assert_limit(HEALTH_UNHEALTHY, 5000, HEALTH_RECOVERING);
    assert_true(world.node.is_excluded);
    assert_int_equal(health_exclusions(&world.node), 1);
}

static void test_the_log_is_probed_until_the_node_is_healthy(void **state)
{
    (void)state;
    start();
    block(&world.log.progress);
    assert_int_equal(run(500), HEALTH_UNHEALTHY);
    thread_progress_idle(&world.log.progress);
    for (int ticks = 0; ticks < 100; ticks++) {
        world.probes = 0;
        bool is_excluded = run(TICK_MS) != HEALTH_HEALTHY;
        assert_int_equal(world.probes, is_excluded);
    }
    assert_false(world.node.is_excluded);
}

static void test_neither_a_pause_nor_a_shutdown_is_a_stall(void **state)
{
    (void)state;
    start();
    block(&world.log.progress);
    assert_int_equal(tick_after(60000), HEALTH_HEALTHY);
    assert_int_equal(health_stall_ms(&world.node, HEALTH_LOG_STALLED), 200);
    world.node.stopping = true;
    assert_int_equal(run(10000), HEALTH_HEALTHY);
}

static void test_recovery_waits_for_the_backlog_of_local_partitions(void **state)
{
    (void)state;
    for (int is_remote = 0; is_remote < 2; is_remote++) {
        start();
        world.lag = 2 * LIMIT_INFLIGHT_ENTRIES + 1;
        health_note_file_error(&world.node);
        assert_int_equal(run(10000), HEALTH_RECOVERING);
        world.partitions[PARTITIONS - 1].remote = is_remote;
        world.lag -= !is_remote;
        assert_int_equal(run(0), HEALTH_HEALTHY);
    }
}

static void test_a_node_replicates_until_it_hangs_for_four_seconds(void **state)
{
    (void)state;
    assert_true(health_can_replicate(&(struct health_report){.stall_ms = 3999}));
    assert_false(health_can_replicate(&(struct health_report){.stall_ms = 4000}));
    assert_true(health_can_replicate(&(struct health_report){.stall_ms = 4000, .reason = HEALTH_FILES_STALLED}));
    assert_false(health_can_replicate(&(struct health_report){.has_failed = true}));
}

/* ---- its peers ---- */

static void test_a_fault_that_peers_report_too_excludes_no_node(void **state)
{
    (void)state;
    start();
    world.peers[2].status.delay_ms = 300;
    block(&world.log.progress);
    assert_limit(HEALTH_DEGRADED, 1200, HEALTH_UNHEALTHY);
    start();
    world.node.disk_low = world.peers[2].status.is_full = true;
    assert_int_equal(run(1000), HEALTH_DEGRADED);
    start();
    world.is_corrupt = world.peers[2].status.has_failed = world.peers[3].status.has_failed = true;
    assert_int_equal(run(1000), HEALTH_DEGRADED);
}

static void test_only_voters_of_the_same_data_are_compared(void **state)
{
    (void)state;
    start();
    world.holders[0] = voters(SELF, 6);
    world.holders[1] = voters(SELF, 4);
    world.holders[1].roles[3] = RAFT_GROUP_LEARNER;
    world.holders[2] = voters(4, 6);
    world.has_checkpoint_failed = true;
    world.peers[2].status.state = HEALTH_DEGRADED;
    assert_int_equal(run(0), HEALTH_DEGRADED);
    world.peers[2].status.state = HEALTH_HEALTHY;
    world.peers[4].status.state = HEALTH_DEGRADED;
    assert_int_equal(run(0), HEALTH_UNHEALTHY);
    world.holders[2] = voters(SELF, 5); /* a voter of both partitions counts once */
    assert_int_equal(run(0), HEALTH_UNHEALTHY);
    world.peers[2].status.state = HEALTH_DEGRADED;
    world.peers[4].status.state = HEALTH_HEALTHY;
    assert_int_equal(run(0), HEALTH_UNHEALTHY);
    world.holders[1] = world.holders[2] = voters(4, 6); /* without data, the voters of the system partition count */
    assert_int_equal(run(0), HEALTH_UNHEALTHY);
    world.peers[5].status.state = HEALTH_DEGRADED;
    assert_int_equal(run(0), HEALTH_DEGRADED);
}

static void test_a_draining_or_silent_peer_is_no_successor(void **state)
{
    (void)state;
    start();
    world.peers[2].status.draining = world.peers[3].status.draining = true;
    (void)run(0);
    assert_false(world.node.has_successor);
    for (int is_unlinked = 0; is_unlinked < 2; is_unlinked++) {
        start();
        world.peers[2] = (struct fake_peer){.is_silent = true, .is_unlinked = is_unlinked};
        (void)run((is_unlinked ? 1500 : 3000) - 1);
        assert_true(world.node.has_successor);
        (void)run(1);
        assert_false(world.node.has_successor);
    }
}

static void test_another_worker_stands_in_and_goes_by_its_own_links(void **state)
{
    (void)state;
    start();
    world.peers[2].is_silent = world.peers[3].is_silent = world.has_checkpoint_failed = true;
    (void)tick_after(3000);
    world.is_blocked[0] = true;
    assert_limit(HEALTH_DEGRADED, 150, HEALTH_UNHEALTHY);
}

static void test_a_peer_is_lost_after_it_has_been_unhealthy_without_a_break(void **state)
{
    (void)state;
    start();
    for (int episode = 0; episode < 2; episode++) {
        world.peers[2].status.state = HEALTH_UNHEALTHY;
        (void)run(0);
        (void)run(9999);
        assert_false(statuses_is_lost(&world.node, 2, 10));
        (void)run(1);
        assert_true(statuses_is_lost(&world.node, 2, 10));
        world.peers[2].status.state = HEALTH_RECOVERING;
        (void)run(0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_thread_stalls_at_its_limit),
        cmocka_unit_test(test_each_storage_fault_excludes),
        cmocka_unit_test(test_a_file_error_lasts_five_seconds),
        cmocka_unit_test(test_the_log_is_probed_until_the_node_is_healthy),
        cmocka_unit_test(test_neither_a_pause_nor_a_shutdown_is_a_stall),
        cmocka_unit_test(test_recovery_waits_for_the_backlog_of_local_partitions),
        cmocka_unit_test(test_a_node_replicates_until_it_hangs_for_four_seconds),
        cmocka_unit_test(test_a_fault_that_peers_report_too_excludes_no_node),
        cmocka_unit_test(test_only_voters_of_the_same_data_are_compared),
        cmocka_unit_test(test_a_draining_or_silent_peer_is_no_successor),
        cmocka_unit_test(test_another_worker_stands_in_and_goes_by_its_own_links),
        cmocka_unit_test(test_a_peer_is_lost_after_it_has_been_unhealthy_without_a_break)};
    return cmocka_run_group_tests(tests, NULL, close_world);
}
