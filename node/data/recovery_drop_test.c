/* Drops a replica step by step (node/partition/drop.h). After every step the process is killed or the machine crashes.
 * The next start must find the whole replica or the tombstone, with a log that fits, and must not have lost its term,
 * its vote or any progress. */
#include "node/data/recovery.h"

#include <limits.h>

#include "cluster/raft_group_position.h"
#include "cluster/raft_group_progress.h"
#include "node/partition/drop.h"
#include "storage/partition_metadata.h"
#include "storage/state_drop.h"
#include "tests/support/test.h"

enum { PARTITIONS = 2, SEGMENT = 8192, SELF = 7, VOTE = 9, TERM = 2, APPLIED = 200, ERASE_ROWS = 80 };

/* The entries that the log has beyond the applied ones are of TERM. */
static const struct scenario {
    uint64_t last;
    struct raft_group_position eviction;
} scenarios[] = {
    {APPLIED, {TERM, APPLIED}},              /* it has applied the entry that removes it */
    {APPLIED + 5, {TERM, APPLIED + 5}},      /* it has that entry */
    {APPLIED + 5, {TERM, APPLIED + 50}},     /* it never got it */
    {APPLIED + 60, {TERM + 1, APPLIED + 50}} /* it was down, with entries that were never committed */
};

struct run {
    const struct scenario *scenario;
    char dir[64];
    struct state *state;
    struct segments *log;
    struct state_pin *pin;
    bool is_dropped, is_checkpointed;
};

static void add(struct run *run, uint8_t type, uint64_t index, uint64_t term)
{
    struct bytes payload = type == RECORD_ENTRY ? BYTES_LIT("an entry of some forty bytes, or nearly") : BYTES_NONE;
    assert_int_equal(segments_add(run->log, &(struct segment_record){type, 1, 1, index, term, payload}), OK);
    assert_int_equal(segments_commit(run->log), OK);
}

static void checkpoint(struct run *run)
{
    struct state_pin *pin;
    assert_int_equal(state_pin(run->state, &pin), OK);
    assert_int_equal(state_pin_sync(pin), OK);
    assert_int_equal(durable_save(disk_posix(), run->dir, "durable", PARTITIONS, pin), OK);
    state_pin_free(run->pin);
    run->pin = pin;
    run->is_checkpointed = run->is_dropped;
}

static void write_tombstone(struct run *run)
{
    assert_int_equal(state_begin(run->state), OK);
    assert_int_equal(state_drop(run->state, 1, run->scenario->eviction.index, run->scenario->eviction.term), OK);
    assert_int_equal(state_commit(run->state), OK);
    run->is_dropped = true;
}

static void write_hard_state(struct run *run)
{
    uint64_t term = run->scenario->eviction.term;
    add(run, RECORD_HARD_STATE, term > TERM ? 0 : VOTE, term);
}

static void restart_log(struct run *run)
{
    add(run, RECORD_LAST, run->scenario->eviction.index, run->scenario->eviction.term);
}

static void release_log(struct run *run)
{
    assert_int_equal(segments_drop(run->log, state_pin_applied(run->pin)), OK);
}

static void erase_some(struct run *run)
{
    uint64_t freed;
    bool done;
    assert_int_equal(state_begin(run->state), OK);
    assert_int_equal(state_drop_erase(run->state, 1, ERASE_ROWS, &freed, &done), OK);
    assert_int_equal(state_commit(run->state), OK);
    assert_true(freed > 0);
    assert_int_equal(done, !state_has_staged_rows(run->state, 1));
}

static void (*const steps[])(struct run *run) = {write_tombstone, checkpoint,  write_hard_state, restart_log,
                                                 erase_some,      release_log, checkpoint,       erase_some};

/* Starts as a node does. The caller closes the recovery. */
static void start(struct run *run, struct recovery *recovery)
{
    char path[PATH_MAX];
    *recovery = (struct recovery){.data = run->dir, .partitions = PARTITIONS, .damage = damage_new(PARTITIONS)};
    assert_int_equal(recovery_run(recovery), OK);
    assert_false(damage_any(recovery->damage));
    damage_free(recovery->damage);
    disk_path(run->dir, "log", path);
    struct segments_options options = {disk_posix(), path, PARTITIONS, SEGMENT};
    assert_int_equal(segments_continue(&options, &recovery->scan, &run->log), OK);
    if (recovery->status.start == DURABLE_CRASHED) {
        assert_int_equal(durable_restore(run->dir, &recovery->status), OK);
    }
    assert_int_equal(durable_mark_running(disk_posix(), run->dir), OK);
    disk_path(run->dir, "state", path);
    struct state_options state_options = {.dir = path, .partitions = PARTITIONS, .map_bytes = 1ULL << 28};
    assert_int_equal(state_open(&state_options, &run->state), OK);
    assert_int_equal(recovery_restart_logs(recovery, run->state, run->log), OK);
    checkpoint(run);
}

static void fill(struct run *run)
{
    static const char value[1000];
    struct recovery recovery;
    (void)snprintf(run->dir, sizeof run->dir, "/dev/shm/belfry-drop-XXXXXX");
    assert_non_null(mkdtemp(run->dir));
    start(run, &recovery);
    recovery_close(&recovery, true);
    add(run, RECORD_HARD_STATE, VOTE, TERM);
    assert_int_equal(state_begin(run->state), OK);
    for (uint64_t index = 1; index <= run->scenario->last; index++) {
        add(run, RECORD_ENTRY, index, TERM);
        if (index <= APPLIED) {
            assert_int_equal(
                rows_put(state_rows(run->state, 1), 1, bytes_of(&index, sizeof index), bytes_of(value, sizeof value)),
                OK);
        }
    }
    state_partition_edit(run->state, 1)->applied_index = APPLIED;
    state_partition_edit(run->state, 1)->applied_term = TERM;
    assert_int_equal(state_commit(run->state), OK);
    checkpoint(run);
}

static void crash(struct run *run, bool of_the_machine)
{
    state_pin_free(run->pin);
    run->pin = NULL;
    state_close(run->state);
    segments_close(run->log);
    if (of_the_machine) {
        assert_int_equal(disk_replace(disk_posix(), run->dir, "running", BYTES_LIT("another boot\n")), OK);
        run->is_dropped = run->is_checkpointed;
    }
}

/* A group opens at the tombstone, as no member, and with a log that counts as ending there. */
static void check_tombstone(const struct run *run, struct raft_group_start found)
{
    static const struct raft_group_ops no_effects;
    struct raft_group_options options = {.replica = SELF, .election_ms = 100, .heartbeat_ms = 10, .ops = &no_effects};
    struct raft_group_position eviction = run->scenario->eviction;
    struct raft_group *group;
    assert_int_equal(found.entries_len, 0);
    found.configuration = drop_configuration(SELF);
    found.configuration_index = found.applied_index;
    assert_int_equal(raft_group_open(&options, &found, 1, &group), OK);
    raft_group_tick(group, 1000000000);
    assert_false(raft_group_has_member(group, SELF));
    assert_int_equal(raft_group_term(group), eviction.term);
    assert_int_equal(raft_group_vote(group), eviction.term == TERM ? VOTE : 0);
    assert_false(raft_group_is_beyond(group, eviction));
    assert_true(raft_group_is_beyond(group, (struct raft_group_position){eviction.term, eviction.index - 1}));
    assert_true(raft_group_is_beyond(group, (struct raft_group_position){eviction.term - 1, eviction.index + 1}));
    raft_group_close(group);
    free((void *)(uintptr_t)found.configuration.ptr);
}

static void start_and_check(struct run *run)
{
    struct recovery recovery;
    start(run, &recovery);
    const struct raft_group_start *found = &recovery.starts[1];
    const struct state_partition *metadata = state_partition(run->state, 1);
    assert_int_equal(state_is_tombstone(metadata), run->is_dropped);
    assert_true(raft_group_start_progress(found) >= TERM + APPLIED);
    if (run->is_dropped) {
        check_tombstone(run, *found);
    } else {
        assert_int_equal(partition_metadata_rows(metadata), APPLIED);
        assert_int_equal(found->applied_index + found->entries_len, run->scenario->last);
        assert_true(found->term == TERM && found->vote == VOTE);
    }
    recovery_close(&recovery, true);
}

static void crash_behind(const struct scenario *scenario, size_t count, unsigned crashes)
{
    char command[128];
    struct run run = {.scenario = scenario};
    fill(&run);
    assert_true(segments_count(run.log) > 2);
    for (size_t i = 0; i < count; i++) {
        steps[i](&run);
    }
    for (unsigned i = 0; i < 2; i++) {
        crash(&run, (crashes >> i & 1) != 0);
        start_and_check(&run);
    }
    if (run.is_dropped) {
        while (state_has_staged_rows(run.state, 1)) {
            erase_some(&run);
        }
        release_log(&run);
        assert_int_equal(segments_count(run.log), 1);
    }
    crash(&run, false);
    (void)snprintf(command, sizeof command, "rm -r %s", run.dir);
    assert_int_equal(system(command), 0);
}

static void test_a_drop_survives_a_crash_behind_every_step(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_LEN(scenarios); i++) {
        for (size_t count = 0; count <= ARRAY_LEN(steps); count++) {
            for (unsigned crashes = 0; crashes < 4; crashes++) {
                crash_behind(&scenarios[i], count, crashes);
            }
        }
    }
}

static void test_only_a_tombstone_is_taken_for_one(void **unused)
{
    (void)unused;
    struct state_partition empty = {0}, installed = state_tombstone(5, 1), of_release_1 = state_tombstone(5, 1);
    assert_true(state_is_tombstone(&installed));
    installed.counts[1] = 1;
    of_release_1.version = 1;
    assert_false(state_is_tombstone(&empty));
    assert_false(state_is_tombstone(&installed));
    assert_false(state_is_tombstone(&of_release_1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_drop_survives_a_crash_behind_every_step),
                                       cmocka_unit_test(test_only_a_tombstone_is_taken_for_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
