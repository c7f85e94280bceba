/* Runs episodes, each with a random set of features, until every pair of features has met (ledger.h).
 * SEED and RUNS choose them. A failure prints the EPISODE that repeats it; TRACE=1 adds its commands. */
#include "actors/features.h"
#include "actors/versions.h"
#include "tests/queue_ledger/ledger.h"

enum { STEPS = 150, EPISODES = 100, EPISODES_MAX = 5000, DRAIN_ROUNDS_MAX = 500, DRAIN_ROUND_MS = 400 };
#define FEATURE_NAME(name) #name,
static const char *const feature_names[] = {FEATURES(FEATURE_NAME)};
_Static_assert(FEATURE_COUNT < 64, "a set of features is one word");

static struct ledger episode;
static bool is_in_episode;

static void step(struct ledger *ledger)
{
    const int g = uses(ledger, F_SECOND_GROUP, 3) ? SECOND : MAIN;
    const int64_t percent = draw(ledger, 100);
    if (percent < 18) {
        step_publish(ledger);
    } else if (percent < 38) {
        step_receive(ledger, WORK, g);
    } else if (percent < 68) {
        step_settle(ledger);
    } else if (percent < 78) {
        pass_time(ledger, draw(ledger, draw(ledger, 5) == 0 ? 2500 : 300));
    } else if (percent < 79) {
        ledger->now_ms += draw(ledger, 1000); /* the alarm is late */
    } else if (percent < 84) {
        deliver_parcels(ledger);
    } else if (percent < 86) {
        step_control(ledger, uses(ledger, F_SPARE_GROUP, 3) ? SPARE : g);
    } else if (percent < 87) {
        step_receive(ledger, DEAD_LETTERS, MAIN);
    } else if (uses(ledger, F_BY_ID, 5)) {
        step_by_id(ledger, g);
    } else if (uses(ledger, F_STREAM, 10)) {
        step_disconnect(ledger, g);
    } else {
        step_owner(ledger, g);
    }
}

static const struct job *first_open(const struct ledger *ledger, int topic, int g)
{
    for (const struct job *job = ledger->jobs; job < ledger->jobs + ledger->jobs_len; job++) {
        if (job->topic == topic && job->entries[g].place != CLOSED) {
            return job;
        }
    }
    return NULL;
}

static void work_off(struct ledger *ledger, int topic, int g)
{
    if (ledger->groups[topic][g].state.dead > 0) {
        step_dead_letters(ledger, topic, g, DEAD_REDRIVE);
    }
    for (size_t count; (count = step_receive(ledger, topic, g)) > 0;) {
        for (size_t i = ledger->leases_len - count; i < ledger->leases_len; i++) {
            acknowledge(ledger, &ledger->leases[i]);
        }
    }
}

/* Without pauses, and without the settings that drop jobs, workers must get all that their groups owe. */
static void drain(struct ledger *ledger)
{
    const struct job *open = NULL;
    ledger->enabled = 0;
    step_settings(ledger, WORK);
    step_settings(ledger, DEAD_LETTERS);
    audit(ledger);
    for (int g = 0; g < GROUPS; g++) {
        if (ledger->groups[WORK][g].gid != 0) {
            step_control(ledger, g);
        }
    }
    for (int round = 0; round == 0 || ((open != NULL || ledger->is_moving) && round < DRAIN_ROUNDS_MAX); round++) {
        pass_time(ledger, DRAIN_ROUND_MS);
        deliver_parcels(ledger);
        open = NULL;
        for (int i = 0; i < TOPICS * GROUPS; i++) {
            const struct job *job = first_open(ledger, i / GROUPS, i % GROUPS);
            if (job != NULL) {
                open = job;
                work_off(ledger, i / GROUPS, i % GROUPS);
            }
        }
    }
    require(ledger, open == NULL && !ledger->is_moving, FAULT_STUCK, open);
}

static void check_rows(struct ledger *ledger)
{
    assert_int_equal(queue_check(&ledger->rows.rows, &ledger->arena), OK);
    if (!ledger->expects_faults) {
        audit(ledger);
        audit_lists(ledger, MAIN);
        audit_lists(ledger, SECOND);
    }
}

/* Returns the features that took effect. */
static uint64_t run_episode(struct ledger *ledger, uint64_t seed, uint64_t wanted, unsigned known)
{
    memset(ledger, 0, sizeof *ledger);
    ledger->seed = seed;
    ledger->wanted = wanted;
    ledger->known = known;
    ledger->expects_faults = known < version_own();
    ledger->is_traced = getenv("TRACE") != NULL;
    ledger->now_ms = 1000000;
    is_in_episode = true;
    random_init_seed(&ledger->random, seed);
    if (seed % 4 == 0) {
        model_rows_init_strict(&ledger->rows);
    } else {
        model_rows_init(&ledger->rows);
    }
    ledger->enabled =
        (random_u64(&ledger->random) | wanted) & (BIT(known >= TENANTS_SINCE ? FEATURE_COUNT : F_TENANT) - 1);
    step_settings(ledger, WORK);
    step_settings(ledger, DEAD_LETTERS);
    step_control(ledger, MAIN);
    if (uses(ledger, F_SPARE_GROUP, 1)) {
        step_control(ledger, SPARE);
    }
    for (int n = 1; n <= STEPS; n++) {
        step(ledger);
        if (n % 10 == 0 || ledger->is_traced) {
            check_rows(ledger);
        }
    }
    const uint64_t used = ledger->used;
    drain(ledger);
    check_rows(ledger);
    reply_close(&ledger->reply);
    arena_close(&ledger->arena);
    model_rows_close(&ledger->rows);
    is_in_episode = false;
    return used;
}

static int name_failed_episode(void **state)
{
    (void)state;
    if (is_in_episode) {
        printf("EPISODE=%llu,%llx failed, with", (unsigned long long)episode.seed, (unsigned long long)episode.wanted);
        for (int f = 0; f < FEATURE_COUNT; f++) {
            if ((episode.used & BIT(f)) != 0) {
                printf(" %s", feature_names[f]);
            }
        }
        printf("\n");
    }
    return 0;
}

static void test_every_job_is_accounted_for_with_every_pair_of_features(void **state)
{
    /* The limit of undeliverable dead letters is beyond an episode, no job forks, and no group gives way. */
    const uint64_t all_causes = BIT(CAUSES) - 1 - BIT(DROP_UNCOUNTED) - BIT(DROP_UNDELIVERABLE_LIMIT) -
                                BIT(DROP_UNDELIVERABLE_CHILD) - BIT(DROP_IDLE_GROUP);
    const uint64_t first = test_seed(__func__) * 1000000;
    const char *only = getenv("EPISODE");
    uint64_t partners[FEATURE_COUNT] = {0}, causes = 0, wanted = 0;
    const char *lonely = NULL;
    int n = 0;
    (void)state;
    if (only != NULL) {
        char *rest;
        uint64_t seed = strtoull(only, &rest, 10);
        run_episode(&episode, seed, *rest == ',' ? strtoull(rest + 1, NULL, 16) : 0, version_own());
        return;
    }
    for (; n < test_runs(EPISODES) || ((lonely != NULL || causes != all_causes) && n < EPISODES_MAX); n++) {
        const uint64_t used = run_episode(&episode, first + (uint64_t)n, wanted, version_own());
        causes |= episode.seen_causes;
        lonely = NULL;
        wanted = 0;
        for (int f = 0; f < FEATURE_COUNT; f++) {
            partners[f] |= (used & BIT(f)) != 0 ? used : 0;
            if (partners[f] != BIT(FEATURE_COUNT) - 1) {
                lonely = feature_names[f];
                /* Later episodes aim at a missing pair. Most rare features need dead letters. */
                wanted = n < EPISODES / 2 ? 0 : BIT(f) | BIT(__builtin_ctzll(~partners[f])) | BIT(F_FAIL);
            }
        }
    }
    if (lonely != NULL) {
        fail_msg("%s has not met every other feature", lonely);
    }
    assert_int_equal(causes, all_causes);
    printf("%d episodes, %d features, %d pairs\n", n, FEATURE_COUNT, FEATURE_COUNT * (FEATURE_COUNT - 1) / 2);
}

/* These need three or more features, so a short run may miss them. */
static void test_combinations_that_have_failed(void **state)
{
    const uint64_t combinations[] = {BIT(F_RETENTION) | BIT(F_LATE_EXTENSION) | BIT(F_SNOOZE),
                                     BIT(F_RETENTION) | BIT(F_KEEP) | BIT(F_FAIL) | BIT(F_MOVE),
                                     BIT(F_TENANT) | BIT(F_TENANT_MAX_IN_FLIGHT) | BIT(F_BY_ID),
                                     BIT(F_KEY) | BIT(F_KEY_BATCHES) | BIT(F_FAIL) | BIT(F_MOVE) | BIT(F_SECOND_GROUP)};
    (void)state;
    for (int n = 0; n < test_runs(EPISODES / 2); n++) {
        run_episode(&episode, (uint64_t)n, combinations[(size_t)n % ARRAY_LEN(combinations)], version_own());
    }
}

/* Old log entries still run as in release 0.3.0, with its faults. */
static void test_the_ledger_finds_the_faults_of_command_version_3(void **state)
{
    const uint64_t expected = BIT(FAULT_ID_HELD) | BIT(FAULT_SNOOZE_LOST) | BIT(FAULT_WRONG_GROUP) |
                              BIT(FAULT_MOVE_ENDED) | BIT(FAULT_OVER_LIMIT);
    const uint64_t wanted[] = {0, BIT(F_MOVE) | BIT(F_FAIL) | BIT(F_SECOND_GROUP)};
    uint64_t found = 0, seed = 0;
    (void)state;
    for (; found != expected && seed < EPISODES_MAX; seed++) {
        run_episode(&episode, seed, wanted[seed % ARRAY_LEN(wanted)], JOB_CONTROL_SINCE);
        found |= episode.faults & expected;
    }
    assert_int_equal(found, expected);
    printf("found in %llu episodes\n", (unsigned long long)seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_every_job_is_accounted_for_with_every_pair_of_features, name_failed_episode),
        cmocka_unit_test_teardown(test_combinations_that_have_failed, name_failed_episode),
        cmocka_unit_test_teardown(test_the_ledger_finds_the_faults_of_command_version_3, name_failed_episode)};
    if (getenv("EPISODE") != NULL) {
        cmocka_set_test_filter("test_every_job*");
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
