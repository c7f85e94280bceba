/* Drives one sole-voter group by hand: what it asks for is recorded, what it waits for is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cluster/raft_group.h"
#include "cluster/raft_group_held.h"
#include "cluster/raft_group_position.h"

struct fake {
    struct buf trace; /* what the group asked for, readable */
    struct raft_group_entry log[64];
    size_t log_len;
    uint64_t term, vote;
};

static const int64_t MS = 1000000;

static const struct raft_group_members sole = {.len = 1, .list[0] = {.replica = 7, .role = RAFT_GROUP_VOTER}};

static void fake_hard_state(void *ctx, struct raft_group *group, uint64_t term, uint64_t vote)
{
    struct fake *fake = ctx;
    (void)group;
    fake->term = term;
    fake->vote = vote;
    buf_printf(&fake->trace, "term %llu vote %llu; ", (unsigned long long)term, (unsigned long long)vote);
}

static void fake_append(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct fake *fake = ctx;
    (void)group;
    fake->log[fake->log_len++] =
        (struct raft_group_entry){entry->index, entry->term, entry->kind,
                                  bytes_of(mem_copy(entry->payload.ptr, entry->payload.len), entry->payload.len)};
    buf_printf(&fake->trace, "append %llu^%llu; ", (unsigned long long)entry->index, (unsigned long long)entry->term);
}

static void fake_apply(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct fake *fake = ctx;
    (void)group;
    buf_printf(&fake->trace, "apply %llu; ", (unsigned long long)entry->index);
}

static void fake_role(void *ctx, struct raft_group *group, bool leader)
{
    struct fake *fake = ctx;
    (void)group;
    buf_printf(&fake->trace, leader ? "lead; " : "follow; ");
}

static void fake_restart(void *ctx, struct raft_group *group, uint64_t index, uint64_t term)
{
    struct fake *fake = ctx;
    (void)group;
    buf_printf(&fake->trace, "restart %llu^%llu; ", (unsigned long long)index, (unsigned long long)term);
}

static void fake_send(void *ctx, struct raft_group *group, const struct raft_group_message *message)
{
    struct fake *fake = ctx;
    (void)group;
    buf_printf(&fake->trace, "send %u to %llu; ", message->type, (unsigned long long)message->to);
}

static bool fake_has_room(void *ctx, uint64_t replica, bool is_catching_up)
{
    (void)ctx;
    (void)replica;
    (void)is_catching_up;
    return true;
}

static const struct raft_group_ops fake_ops = {fake_hard_state, fake_append, fake_apply,    fake_role, fake_restart,
                                               fake_send,       NULL,        fake_has_room, NULL};

static void fake_close(struct fake *fake)
{
    for (size_t i = 0; i < fake->log_len; i++) {
        free((void *)(uintptr_t)fake->log[i].payload.ptr);
    }
    buf_free(&fake->trace);
}

static void expect_trace(struct fake *fake, const char *text)
{
    buf_add_char(&fake->trace, 0);
    assert_string_equal((const char *)fake->trace.ptr, text);
    fake->trace.len = 0;
}

static struct raft_group *open_group(struct fake *fake, struct raft_group_start *start)
{
    struct raft_group_options options = {
        .replica = 7, .election_ms = 200, .heartbeat_ms = 50, .seed = 1, .ops = &fake_ops, .ctx = fake};
    struct raft_group *group = NULL;
    assert_int_equal(raft_group_open(&options, start, MS, &group), OK);
    return group;
}

static struct raft_group *found(struct fake *fake)
{
    struct raft_group_entry first = {1, 1, ENTRY_CHANGE, raft_group_members_encode(&sole)};
    struct raft_group_start start = {.term = 1, .entries = &first, .entries_len = 1};
    return open_group(fake, &start);
}

static uint64_t submit(struct raft_group *group, size_t count)
{
    struct bytes payloads[8];
    uint64_t first = 0;
    for (size_t i = 0; i < count; i++) {
        payloads[i] = bytes_of(mem_copy("payload", 7), 7);
    }
    assert_int_equal(raft_group_submit(group, payloads, count, 1001 * MS, &first), OK);
    return first;
}

static void test_founding_makes_a_leader_in_a_new_term(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct raft_group *group = found(&fake);
    expect_trace(&fake, "term 2 vote 7; lead; apply 1; ");
    assert_true(raft_group_is_leader(group));
    raft_group_close(group);
    fake_close(&fake);
}

static void test_commands_apply_only_after_they_are_synced(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct raft_group *group = found(&fake);
    fake.trace.len = 0;
    assert_int_equal(submit(group, 3), 2);
    expect_trace(&fake, "append 2^2; append 3^2; append 4^2; ");
    raft_group_synced(group, 3, 1002 * MS); /* the hard state, and two entries */
    expect_trace(&fake, "apply 2; apply 3; ");
    raft_group_synced(group, 4, 1003 * MS);
    expect_trace(&fake, "apply 4; ");
    assert_int_equal(raft_group_commit_index(group), 4);
    raft_group_close(group);
    fake_close(&fake);
}

/* G2: without the new term, an entry proposed after a restart could stand under the same index and
 * term as one that was proposed before it and lost. */
static void test_restart_never_proposes_in_an_old_term(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct raft_group *group = found(&fake);
    (void)submit(group, 1);
    uint64_t old_term = raft_group_term(group);
    raft_group_close(group);
    struct bytes configuration = raft_group_members_encode(&sole);
    struct raft_group_start start = {.term = fake.term,
                                     .vote = fake.vote,
                                     .applied_index = 1,
                                     .applied_term = 1,
                                     .configuration = configuration,
                                     .configuration_index = 1};
    fake.trace.len = 0;
    group = open_group(&fake, &start);
    expect_trace(&fake, "term 3 vote 7; lead; ");
    assert_int_equal(submit(group, 1), 2);
    assert_true(raft_group_term(group) > old_term);
    expect_trace(&fake, "append 2^3; ");
    raft_group_close(group);
    free((void *)(uintptr_t)configuration.ptr);
    fake_close(&fake);
}

static void test_restart_replays_what_is_logged_and_not_applied(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct bytes configuration = raft_group_members_encode(&sole);
    struct raft_group_entry entries[2] = {{6, 3, ENTRY_COMMAND, bytes_of(mem_copy("a", 1), 1)},
                                          {7, 3, ENTRY_COMMAND, bytes_of(mem_copy("b", 1), 1)}};
    struct raft_group_start start = {.term = 3,
                                     .vote = 7,
                                     .applied_index = 5,
                                     .applied_term = 2,
                                     .configuration = configuration,
                                     .configuration_index = 1,
                                     .entries = entries,
                                     .entries_len = 2};
    struct raft_group *group = open_group(&fake, &start);
    expect_trace(&fake, "term 4 vote 7; lead; apply 6; apply 7; ");
    for (int64_t now = 1000; now < 5000; now += 20) {
        raft_group_tick(group, now * MS); /* a sole voter stays leader */
    }
    assert_true(raft_group_is_leader(group));
    assert_int_equal(raft_group_lease_end_ns(group), INT64_MAX);
    raft_group_close(group);
    free((void *)(uintptr_t)configuration.ptr);
    fake_close(&fake);
}

static void test_start_refuses_a_log_with_a_gap(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct bytes configuration = raft_group_members_encode(&sole);
    struct raft_group_entry entry = {9, 3, ENTRY_COMMAND, BYTES_NONE};
    struct raft_group_start start = {.term = 3,
                                     .applied_index = 5,
                                     .applied_term = 2,
                                     .configuration = configuration,
                                     .configuration_index = 1,
                                     .entries = &entry,
                                     .entries_len = 1};
    struct raft_group_options options = {
        .replica = 7, .election_ms = 200, .heartbeat_ms = 50, .ops = &fake_ops, .ctx = &fake};
    struct raft_group *group = NULL;
    assert_int_equal(raft_group_open(&options, &start, 0, &group), ERR_CORRUPT);
    free((void *)(uintptr_t)configuration.ptr);
    fake_close(&fake);
}

static void test_submit_is_refused_when_too_much_is_in_flight(void **state)
{
    (void)state;
    struct fake fake = {0};
    struct raft_group *group = found(&fake);
    size_t room = raft_group_room(group);
    struct bytes *payloads = mem_alloc((room + 1) * sizeof *payloads);
    uint64_t first;
    for (size_t i = 0; i <= room; i++) {
        payloads[i] = bytes_of(mem_copy("x", 1), 1);
    }
    assert_int_equal(raft_group_submit(group, payloads, room + 1, 1001 * MS, &first), ERR_OVERLOADED);
    assert_int_equal(raft_group_last_index(group), 1);
    free(payloads);
    raft_group_close(group);
    fake_close(&fake);
}

/* One of three voters, which defers. */
struct follower {
    struct fake fake;
    struct bytes configuration;
    struct raft_group *group;
};

static void follower_open(struct follower *follower, unsigned defer_ms)
{
    static const struct raft_group_members three = {.len = 3,
                                                    .list = {{.replica = 7, .role = RAFT_GROUP_VOTER},
                                                             {.replica = 8, .role = RAFT_GROUP_VOTER},
                                                             {.replica = 9, .role = RAFT_GROUP_VOTER}}};
    *follower = (struct follower){.configuration = raft_group_members_encode(&three)};
    struct raft_group_start start = {.term = 3,
                                     .applied_index = 5,
                                     .applied_term = 2,
                                     .configuration = follower->configuration,
                                     .configuration_index = 1};
    follower->group = open_group(&follower->fake, &start);
    raft_group_defer(follower->group, defer_ms);
}

static void follower_close(struct follower *follower)
{
    raft_group_close(follower->group);
    free((void *)(uintptr_t)follower->configuration.ptr);
    fake_close(&follower->fake);
}

/* The first tick, in ms, at which it asks for votes. */
static int64_t stands_at(unsigned defer_ms)
{
    struct follower follower;
    int64_t now = 1;
    follower_open(&follower, defer_ms);
    while (follower.fake.trace.len == 0 && now < 5000) {
        now += 10;
        raft_group_tick(follower.group, now * MS);
    }
    follower_close(&follower);
    return now;
}

static void test_who_defers_stands_for_election_later(void **state)
{
    (void)state;
    int64_t usual = stands_at(0), later = stands_at(1000); /* with the same seed */
    assert_true(usual >= 200 && usual <= 420);
    assert_in_range(later - usual, 1000, 1020);
}

/* Its leader is heard, and hands over to it behind the quarantine. */
static uint64_t term_when_handed_leadership(unsigned defer_ms)
{
    struct follower follower;
    struct raft_group_message heard = {.type = RAFT_GROUP_APPEND,
                                       .from = 8,
                                       .to = 7,
                                       .term = 3,
                                       .index = 5,
                                       .index_term = 2,
                                       .commit = 5,
                                       .stamp_ns = 1};
    struct raft_group_message take_over = {
        .type = RAFT_GROUP_TIMEOUT_NOW, .from = 8, .to = 7, .term = 3, .index = 5, .index_term = 2, .stamp_ns = 2};
    follower_open(&follower, defer_ms);
    assert_int_equal(raft_group_receive(follower.group, &heard, 210 * MS), OK);
    assert_int_equal(raft_group_receive(follower.group, &take_over, 211 * MS), OK);
    uint64_t term = raft_group_term(follower.group);
    follower_close(&follower);
    return term;
}

static void test_who_defers_is_not_handed_leadership(void **state)
{
    (void)state;
    assert_int_equal(term_when_handed_leadership(0), 4);
    assert_int_equal(term_when_handed_leadership(1000), 3);
}

/* A new leader is elected while the log begins anew behind an installed state: its term is written behind that. */
static void test_a_new_term_comes_while_a_state_is_installed(void **state)
{
    (void)state;
    struct follower follower;
    bool begun;
    follower_open(&follower, 0);
    struct raft_group_message install = {.type = RAFT_GROUP_INSTALL,
                                         .from = 8,
                                         .to = 7,
                                         .term = 3,
                                         .index = 20,
                                         .index_term = 3,
                                         .configuration = follower.configuration,
                                         .configuration_index = 1};
    assert_int_equal(raft_group_install(follower.group, &install, 10 * MS, &begun), OK);
    assert_true(begun);
    raft_group_switched(follower.group, 20 * MS);
    uint64_t restart = raft_group_writes(follower.group);
    struct raft_group_message beat = {
        .type = RAFT_GROUP_APPEND, .from = 9, .to = 7, .term = 4, .index = 20, .index_term = 3, .commit = 20};
    assert_int_equal(raft_group_receive(follower.group, &beat, 30 * MS), OK);
    assert_true(raft_group_writes(follower.group) > restart);
    raft_group_synced(follower.group, restart, 40 * MS);
    raft_group_synced(follower.group, raft_group_writes(follower.group), 50 * MS);
    assert_int_equal(raft_group_last_index(follower.group), 20);
    assert_int_equal(raft_group_term(follower.group), 4);
    assert_int_equal(raft_group_receive(follower.group, &beat, 60 * MS), OK);
    assert_int_equal(raft_group_commit_index(follower.group), 20);
    follower_close(&follower);
}

static int64_t informed_after(struct follower *follower, uint64_t term, uint64_t index, uint64_t commit, int64_t now_ns)
{
    struct raft_group_message append = {
        .type = RAFT_GROUP_APPEND, .from = 8, .to = 7, .term = term, .index = index, .index_term = 2, .commit = commit};
    assert_int_equal(raft_group_receive(follower->group, &append, now_ns), OK);
    raft_group_synced(follower->group, raft_group_writes(follower->group), now_ns);
    return raft_group_informed_ns(follower->group);
}

static void test_a_new_leader_informs_only_once_it_has_committed_its_log(void **state)
{
    (void)state;
    struct follower follower;
    follower_open(&follower, 0);
    assert_int_equal(informed_after(&follower, 3, 9, 2, 10 * MS), INT64_MIN);
    assert_int_equal(informed_after(&follower, 3, 2, 2, 20 * MS), INT64_MIN);
    assert_int_equal(informed_after(&follower, 3, 9, 10, 30 * MS), 30 * MS);
    assert_int_equal(informed_after(&follower, 4, 12, 10, 40 * MS), INT64_MIN);
    assert_int_equal(informed_after(&follower, 5, 10, 10, 50 * MS), 50 * MS); /* this one's log is shorter */
    follower_close(&follower);
}

static bool holds_the_second(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    (void)ctx;
    (void)group;
    return entry->index == 2;
}

static void test_a_full_group_takes_a_forced_entry_and_jumps_past_a_held_one(void **state)
{
    struct fake fake = {0};
    struct raft_group_ops ops = fake_ops;
    struct raft_group_options options = {
        .replica = 7, .election_ms = 200, .heartbeat_ms = 50, .ops = &ops, .ctx = &fake};
    struct raft_group_entry first = {1, 1, ENTRY_CHANGE, raft_group_members_encode(&sole)};
    struct raft_group_start start = {.term = 1, .entries = &first, .entries_len = 1};
    struct raft_group *group;
    (void)state;
    ops.append = fake_apply; /* the fake's log is too short */
    ops.holds = holds_the_second;
    assert_int_equal(raft_group_open(&options, &start, MS, &group), OK);
    raft_group_applied(group, 1);
    while (raft_group_room(group) > 0) {
        (void)submit(group, 1);
    }
    assert_int_equal(raft_group_submit_forced(group, bytes_of(mem_copy("skip", 4), 4), 1001 * MS), OK);
    assert_false(raft_group_can_jump(group, 4097));
    fake.trace.len = 0;
    raft_group_synced(group, raft_group_writes(group), 1002 * MS);
    expect_trace(&fake, "");
    raft_group_jump(group, 4097);
    expect_trace(&fake, "apply 4098; ");
    raft_group_close(group);
    fake_close(&fake);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_founding_makes_a_leader_in_a_new_term),
        cmocka_unit_test(test_commands_apply_only_after_they_are_synced),
        cmocka_unit_test(test_restart_never_proposes_in_an_old_term),
        cmocka_unit_test(test_restart_replays_what_is_logged_and_not_applied),
        cmocka_unit_test(test_start_refuses_a_log_with_a_gap),
        cmocka_unit_test(test_submit_is_refused_when_too_much_is_in_flight),
        cmocka_unit_test(test_who_defers_stands_for_election_later),
        cmocka_unit_test(test_who_defers_is_not_handed_leadership),
        cmocka_unit_test(test_a_new_term_comes_while_a_state_is_installed),
        cmocka_unit_test(test_a_new_leader_informs_only_once_it_has_committed_its_log),
        cmocka_unit_test(test_a_full_group_takes_a_forced_entry_and_jumps_past_a_held_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
