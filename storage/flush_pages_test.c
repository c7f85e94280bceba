/* A flush finds its pages in memory, because the state writer has loaded them: several at a time, and between entries.
 * An evicted page arrives when somebody waits for it. */
#include "storage/flush_pages.h"

#include <semaphore.h>
#include <sys/param.h>

#include "node/base/endian.h"
#include "storage/disk.h"
#include "storage/flush_policy.h"
#include "storage/read_ahead.h"
#include "storage/state_overlays.h"
#include "storage/state_writer.h"
#include "storage/thread_usage.h"
#include "tests/support/evicted_pages.h"
#include "tests/support/test.h"

enum { PARTITIONS = 2, KEY_BYTES = 4, MS_NS = 1000000, SECOND_NS = 1000 * MS_NS };
enum { ENTRIES_MAX = 512, SLOW_ENTRY_MS = 400, READ_MS = 10 };
enum { SMALL = 1, SMALL_ROWS = 20000, SMALL_BYTES = 300, LARGE = 2, LARGE_ROWS = 100, LARGE_BYTES = 9000 };
enum { STRIDE = 100, CHANGES = SMALL_ROWS / STRIDE }; /* each is on a leaf of its own */
enum { FEW_LEAVES = 12 };

static struct {
    char dir[64], state_dir[80];
    struct state *state;
    struct state_writer *writer;
    atomic_int log_err;
    atomic_int_fast64_t now_ns;
    void (*change)(struct rows *rows); /* the first entry's */
    struct apply_entry entries[ENTRIES_MAX];
    struct apply_batch batches[ENTRIES_MAX];
    bool is_saturated; /* entries and reads take time, and another entry always waits */
    int64_t entry_ms, entry_sleep_ms, entry_preempted_ms; /* then; the first includes the others */
    bool begins_busy; /* no period is quiet, so only the bound on a replay's time makes the flush due */
    struct thread_usage usage;
    uint64_t evicted_stride; /* one page in so many is evicted; 0: all */
    bool evicts_few_leaves;  /* instead */
    uint64_t leaves[SMALL_ROWS];
    sem_t flushed;
    enum err load_err;
    bool is_requested[EVICTED_PAGES_MAX];
    size_t in_flight;
    unsigned step; /* of the writer's progress, at the last wait */
} fixture;

static struct flush_counts {
    size_t faults, probes, requests, waits, in_flight_max;
    size_t waits_beside_8, waits_in_same_step, waits_before_entry;
    size_t entries, waits_between_entries_max;
} counts;

static void submit(size_t i);

__typeof__(page_cache_has) fake_has __asm__("__wrap_page_cache_has");
__typeof__(page_cache_advise) fake_advise __asm__("__wrap_page_cache_advise");
__typeof__(page_cache_load) fake_load __asm__("__wrap_page_cache_load");
__typeof__(thread_usage_now) fake_usage __asm__("__wrap_thread_usage_now");

struct thread_usage fake_usage(void)
{
    return fixture.usage;
}

bool fake_has(const struct mapped_file *file, struct page_run run)
{
    (void)file;
    counts.probes++;
    return evicted_none_of(run);
}

void fake_advise(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    (void)file;
    for (size_t i = 0; i < len; i++) {
        const bool is_new = evicted.pages[runs[i].first] && !fixture.is_requested[runs[i].first];
        fixture.is_requested[runs[i].first] |= is_new;
        fixture.in_flight += is_new;
        counts.requests += is_new;
    }
    counts.in_flight_max = MAX(counts.in_flight_max, fixture.in_flight);
}

/* The second entry comes during the first wait. */
enum err fake_load(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    const unsigned step = state_writer_stats(fixture.writer)->progress.step;
    fake_advise(file, runs, len);
    counts.waits_beside_8 += fixture.in_flight >= 8;
    counts.waits_in_same_step += step == fixture.step;
    fixture.step = step;
    if (counts.waits++ == 0 && !fixture.begins_busy) {
        submit(1);
    }
    fixture.now_ns += fixture.is_saturated ? READ_MS * MS_NS : 0;
    for (size_t i = 0; i < len && fixture.load_err == OK; i++) {
        fixture.in_flight -= evicted_bring_in(runs[i].first);
    }
    return fixture.load_err;
}

/* ---- the state writer ---- */

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return fixture.now_ns;
}

static enum err apply(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    (void)ctx;
    if (entry->index == 1) {
        fixture.change(state_rows(state, group));
        return OK;
    }
    counts.waits_between_entries_max = MAX(counts.waits_between_entries_max, counts.waits - counts.waits_before_entry);
    counts.waits_before_entry = counts.waits;
    if (fixture.is_saturated && counts.faults == SIZE_MAX && entry->index < ENTRIES_MAX) {
        counts.entries++;
        fixture.now_ns += fixture.entry_ms * MS_NS;
        fixture.usage.cpu_ns += (fixture.entry_ms - fixture.entry_sleep_ms - fixture.entry_preempted_ms) * MS_NS;
        fixture.usage.sleeps += fixture.entry_sleep_ms;
        fixture.usage.preemptions += fixture.entry_preempted_ms;
        submit(entry->index);
    }
    return OK;
}

static void evict_leaf(uint64_t small_row)
{
    evicted_evict((struct page_run){fixture.leaves[small_row], 1});
    fixture.is_requested[fixture.leaves[small_row]] = false;
}

static void evict_few_leaves(void)
{
    for (uint64_t i = 1; i <= FEW_LEAVES; i++) {
        evict_leaf(i * STRIDE);
    }
}

static void evict(void)
{
    if (fixture.evicts_few_leaves) {
        evict_few_leaves();
        return;
    }
    if (fixture.evicted_stride == 0) {
        evicted_evict_all(fixture.state);
        return;
    }
    const uint64_t pages = state_file_bytes(fixture.state) / PAGE_RUN_BYTES;
    for (uint64_t page = fixture.evicted_stride; page < pages; page += fixture.evicted_stride) {
        evicted_evict((struct page_run){page, 1});
    }
}

/* The kernel evicts what the reducer has read, and then the period ends. */
static void on_outcomes(struct apply_batch *batch)
{
    if (batch == &fixture.batches[0]) {
        evict();
        fixture.now_ns += fixture.begins_busy ? 0 : SECOND_NS;
    }
    if (batch == &fixture.batches[0] && fixture.begins_busy) {
        submit(1);
    }
}

static void on_done(struct apply_batch *batch)
{
    CHECK(batch->err == OK);
}

static void shown(void *ctx, struct state *state, bool committed)
{
    (void)ctx;
    if (committed && state_partition(state, 1)->applied_index > 0 && counts.faults == SIZE_MAX) {
        counts.faults = evicted.faults;
        CHECK(sem_post(&fixture.flushed) == 0);
    }
}

static void submit(size_t i)
{
    struct list batches;
    fixture.entries[i] = (struct apply_entry){.index = i + 1, .term = 1};
    fixture.batches[i] = (struct apply_batch){
        .group = 1, .entries = &fixture.entries[i], .len = 1, .outcomes = on_outcomes, .done = on_done};
    list_init(&batches);
    list_add_tail(&batches, &fixture.batches[i].link);
    state_writer_submit(fixture.writer, &batches);
}

/* Returns when the writer has ended. */
static void flush(void (*change)(struct rows *rows))
{
    fixture.change = change;
    submit(0);
    assert_int_equal(sem_wait(&fixture.flushed), 0);
    state_writer_free(fixture.writer);
}

/* ---- rows ---- */

static void put(struct rows *rows, uint8_t table, uint64_t number, size_t len)
{
    static const uint8_t value[LARGE_BYTES];
    uint8_t key[KEY_BYTES];
    put_be(key, KEY_BYTES, number);
    CHECK(rows_put(rows, table, bytes_of(key, KEY_BYTES), bytes_of(value, len)) == OK);
}

static void erase(struct rows *rows, uint8_t table, uint64_t number)
{
    uint8_t key[KEY_BYTES];
    put_be(key, KEY_BYTES, number);
    CHECK(rows_del(rows, table, bytes_of(key, KEY_BYTES)) == OK);
}

enum { OTHER_PAGES = 40 }; /* branches, and the leaves of the large rows and the metadata */
enum { FREE_LIST_FAULTS = 3 };

static void replace_scattered(struct rows *rows)
{
    for (uint64_t i = 0; i < SMALL_ROWS; i += STRIDE) {
        put(rows, SMALL, i, 1);
    }
}

static void erase_scattered(struct rows *rows)
{
    for (uint64_t i = 0; i < SMALL_ROWS; i += STRIDE) {
        erase(rows, SMALL, i);
    }
}

static void erase_runs(struct rows *rows)
{
    for (uint64_t i = 0; i < SMALL_ROWS; i++) {
        if (i % STRIDE < 11) {
            erase(rows, SMALL, i);
        }
    }
}

static void erase_large(struct rows *rows)
{
    for (uint64_t i = 0; i < LARGE_ROWS; i += 2) {
        erase(rows, LARGE, i);
    }
}

static void find_leaves(struct state *state)
{
    assert_int_equal(state_begin_overlays(state), OK);
    for (uint64_t i = 0; i < SMALL_ROWS; i++) {
        uint8_t key[KEY_BYTES];
        struct bytes value;
        put_be(key, KEY_BYTES, i);
        assert_int_equal(state_get_row(state->base, state->writer.dbi, state->writer.views[1].prefix, SMALL,
                                       bytes_of(key, KEY_BYTES), &value),
                         OK);
        fixture.leaves[i] = (uint64_t)(value.ptr - evicted.map) / PAGE_RUN_BYTES;
    }
    state_end_overlays(state);
}

static int set_up(void **unused)
{
    static struct clock clock = {.boot_ns = boot_ns};
    (void)unused;
    memset(&fixture, 0, sizeof fixture);
    counts = (struct flush_counts){.faults = SIZE_MAX};
    fixture.now_ns = SECOND_NS;
    (void)snprintf(fixture.dir, sizeof fixture.dir, "/tmp/belfry-flush-XXXXXX");
    assert_non_null(mkdtemp(fixture.dir));
    (void)snprintf(fixture.state_dir, sizeof fixture.state_dir, "%s/state", fixture.dir);
    const struct state_options options = {.dir = fixture.state_dir, .partitions = PARTITIONS, .map_bytes = 1ULL << 30};
    assert_int_equal(state_open(&options, &fixture.state), OK);
    assert_int_equal(state_begin(fixture.state), OK);
    for (uint64_t i = 0; i < SMALL_ROWS; i++) {
        put(state_rows(fixture.state, 1), SMALL, i, SMALL_BYTES);
    }
    for (uint64_t i = 0; i < LARGE_ROWS; i++) {
        put(state_rows(fixture.state, 1), LARGE, i, LARGE_BYTES);
    }
    assert_int_equal(state_commit(fixture.state), OK);
    evicted_reset(fixture.state);
    find_leaves(fixture.state);
    assert_int_equal(sem_init(&fixture.flushed, 0, 0), 0);
    fixture.writer = state_writer_new(&(struct state_writer_options){.state = fixture.state,
                                                                     .clock = &clock,
                                                                     .apply = apply,
                                                                     .shown = shown,
                                                                     .partitions = PARTITIONS,
                                                                     .checkpoint_ms = 2000,
                                                                     .budget_bytes = 64 << 20,
                                                                     .data = fixture.dir,
                                                                     .log_err = &fixture.log_err});
    state_writer_set_room(fixture.writer, UINT64_MAX);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    state_close(fixture.state);
    assert_int_equal(disk_remove_dir(fixture.dir, "state"), OK);
    assert_int_equal(disk_remove_dir("/tmp", fixture.dir + strlen("/tmp/")), OK);
    return 0;
}

/* ---- tests ---- */

static void test_a_flush_has_eight_or_more_reads_in_flight(void **unused)
{
    (void)unused;
    flush(replace_scattered);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    assert_in_range(counts.requests, CHANGES, CHANGES + OTHER_PAGES);
    assert_in_range(counts.waits_beside_8, CHANGES * 9 / 10, counts.waits);
}

/* The node's health calls the writer stalled if one step is blocked for a second. */
static void test_each_read_is_a_step_and_entries_come_between(void **unused)
{
    (void)unused;
    flush(replace_scattered);
    assert_in_range(counts.waits, CHANGES, CHANGES + OTHER_PAGES);
    assert_int_equal(counts.waits_in_same_step, 0);
    assert_int_equal(counts.waits_before_entry, 1);
}

/* After a crash, all these entries would be replayed. */
static void test_entries_that_never_pause_put_a_flush_off_only_for_a_while(void **unused)
{
    enum { BEHIND_MS = 2 * FLUSH_REPLAY_MS * FLUSH_REPLAY_COLD_FACTOR, READS_MS = (CHANGES + OTHER_PAGES) * READ_MS };
    (void)unused;
    fixture.is_saturated = true;
    fixture.entry_ms = fixture.entry_sleep_ms = SLOW_ENTRY_MS;
    flush(replace_scattered);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    /* The first entry counts in full, since no wait has excused it yet. */
    assert_in_range(counts.entries + FLUSH_REPLAY_COLD_FACTOR - 1, BEHIND_MS / SLOW_ENTRY_MS,
                    (BEHIND_MS + READS_MS) / SLOW_ENTRY_MS);
    assert_in_range(counts.waits_between_entries_max, 1, SLOW_ENTRY_MS / READ_MS);
}

enum { FEW_STRIDE = 101, BUSY_ENTRY_MS = 20, WARM_ENTRIES = FLUSH_REPLAY_MS / BUSY_ENTRY_MS };

/* Returns how many entries one flush stores: a write waits for all their pages. */
static size_t entries_in_flush(int64_t sleep_ms, int64_t preempted_ms)
{
    assert_int_equal(tear_down(NULL), 0);
    assert_int_equal(set_up(NULL), 0);
    fixture.evicted_stride = FEW_STRIDE;
    fixture.is_saturated = fixture.begins_busy = true;
    fixture.entry_ms = BUSY_ENTRY_MS;
    fixture.entry_sleep_ms = sleep_ms;
    fixture.entry_preempted_ms = preempted_ms;
    flush(replace_scattered);
    return counts.entries;
}

static void test_a_flush_grows_with_the_waits_for_the_disk_and_has_no_step(void **unused)
{
    enum { LOADS = 6, COLD_ENTRIES = WARM_ENTRIES * FLUSH_REPLAY_COLD_FACTOR }; /* an entry follows each load */
    (void)unused;
    state_writer_free(fixture.writer);
    assert_in_range(entries_in_flush(0, 0), WARM_ENTRIES, WARM_ENTRIES + LOADS);
    assert_in_range(entries_in_flush(1, 0), WARM_ENTRIES, WARM_ENTRIES * 10 / 9 + LOADS);
    assert_in_range(entries_in_flush(1, 15), WARM_ENTRIES, WARM_ENTRIES * 10 / 9 + LOADS);
    assert_in_range(entries_in_flush(5, 0), 2 * WARM_ENTRIES - 1, 2 * WARM_ENTRIES + LOADS);
    assert_in_range(entries_in_flush(10, 0), COLD_ENTRIES - FLUSH_REPLAY_COLD_FACTOR, COLD_ENTRIES + LOADS);
}

static void test_a_few_evicted_pages_cost_one_walk(void **unused)
{
    (void)unused;
    fixture.evicts_few_leaves = true;
    flush(replace_scattered);
    assert_int_equal(counts.requests, FEW_LEAVES);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    assert_in_range(counts.probes, CHANGES, CHANGES + CHANGES / 8 + OTHER_PAGES);
}

static void test_a_page_that_is_missing_elsewhere_costs_only_a_sample(void **unused)
{
    (void)unused;
    fixture.evicted_stride = EVICTED_PAGES_MAX;
    flush(replace_scattered);
    assert_in_range(counts.probes, CHANGES / 10, CHANGES / 4);
}

/* The next three tests take the state writer's steps themselves. */
static struct rows *begin_overlay(unsigned partition)
{
    fixture.begins_busy = true;
    assert_int_equal(state_begin_overlays(fixture.state), OK);
    return state_rows(fixture.state, partition);
}

static void load_all(struct flush_pages *pages, uint16_t partition)
{
    while (!flush_pages_step(pages, fixture.state, &partition, 1, 16)) {
    }
    flush_pages_reset(pages);
}

/* As when each account has a warm row beside a cold one. */
static void test_the_sample_is_in_step_with_no_pattern(void **unused)
{
    (void)unused;
    replace_scattered(begin_overlay(1));
    state_show(fixture.state);
    for (uint64_t first = 0; first < 8; first++) {
        counts.requests = 0;
        for (uint64_t i = first; i < CHANGES; i += 8) {
            evict_leaf(i * STRIDE);
        }
        load_all(&(struct flush_pages){0}, 1);
        assert_int_equal(counts.requests, CHANGES / 8);
    }
    state_writer_free(fixture.writer);
}

static void test_the_sample_notices_cold_siblings_of_warm_leaves(void **unused)
{
    (void)unused;
    erase_runs(begin_overlay(1));
    state_show(fixture.state);
    for (uint64_t i = STRIDE; i < SMALL_ROWS; i += STRIDE) {
        if (fixture.leaves[i - 1] != fixture.leaves[i]) {
            evict_leaf(i - 1);
        }
    }
    load_all(&(struct flush_pages){0}, 1);
    assert_in_range(counts.requests, 1, CHANGES);
    state_writer_free(fixture.writer);
}

/* An older overlay that becomes due goes first, also while the pages of another are being loaded. */
static void test_an_overlay_that_joins_later_is_walked_too(void **unused)
{
    struct flush_pages pages = {0};
    (void)unused;
    replace_scattered(begin_overlay(1));
    put(begin_overlay(0), SMALL, 0, 1);
    state_show(fixture.state);
    evict_few_leaves();
    assert_false(flush_pages_step(&pages, fixture.state, &(uint16_t){1}, 1, 16));
    assert_true(pages.has_missed_few);
    evict_leaf(0); /* partition 0 has no leaf of its own */
    load_all(&pages, 0);
    assert_int_equal(counts.requests, FEW_LEAVES + 1);
    state_writer_free(fixture.writer);
}

static void test_leaves_that_stay_full_enough_need_no_sibling(void **unused)
{
    (void)unused;
    flush(erase_scattered);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    assert_in_range(counts.requests, CHANGES, CHANGES + OTHER_PAGES);
}

static void test_emptied_leaves_find_their_siblings(void **unused)
{
    (void)unused;
    flush(erase_runs);
    assert_in_range(counts.faults, 0, CHANGES / 10);
}

static void test_a_large_value_needs_only_its_first_page(void **unused)
{
    (void)unused;
    flush(erase_large);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    assert_in_range(counts.requests, LARGE_ROWS / 2, LARGE_ROWS / 2 + OTHER_PAGES);
}

static void begin_checkpoint(void)
{
    struct state_pin *pin;
    assert_int_equal(state_writer_pin(fixture.writer, false, &pin), OK);
    state_pin_free(pin);
    fixture.now_ns += 3LL * SECOND_NS;
}

static void test_a_late_checkpoint_brakes_the_reads(void **unused)
{
    (void)unused;
    begin_checkpoint();
    flush(replace_scattered);
    assert_in_range(counts.faults, 0, FREE_LIST_FAULTS);
    assert_int_equal(counts.in_flight_max, 4);
}

static void test_the_brake_ends_with_the_checkpoint(void **unused)
{
    (void)unused;
    begin_checkpoint();
    state_writer_checkpointed(fixture.writer);
    flush(replace_scattered);
    assert_int_equal(counts.in_flight_max, 16);
}

static void test_a_failed_load_leaves_the_reads_to_lmdb(void **unused)
{
    (void)unused;
    fixture.load_err = ERR_IO;
    flush(replace_scattered);
    assert_int_equal(counts.waits, 1);
    assert_in_range(counts.faults, CHANGES, CHANGES + OTHER_PAGES);
}

static void test_a_state_in_memory_is_not_walked(void **unused)
{
    (void)unused;
    read_ahead_set_resident(fixture.state, true);
    flush(replace_scattered);
    assert_int_equal(counts.requests, 0);
}

#define FLUSH_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {FLUSH_TEST(test_a_flush_has_eight_or_more_reads_in_flight),
                                       FLUSH_TEST(test_each_read_is_a_step_and_entries_come_between),
                                       FLUSH_TEST(test_entries_that_never_pause_put_a_flush_off_only_for_a_while),
                                       FLUSH_TEST(test_a_flush_grows_with_the_waits_for_the_disk_and_has_no_step),
                                       FLUSH_TEST(test_a_few_evicted_pages_cost_one_walk),
                                       FLUSH_TEST(test_a_page_that_is_missing_elsewhere_costs_only_a_sample),
                                       FLUSH_TEST(test_the_sample_is_in_step_with_no_pattern),
                                       FLUSH_TEST(test_the_sample_notices_cold_siblings_of_warm_leaves),
                                       FLUSH_TEST(test_an_overlay_that_joins_later_is_walked_too),
                                       FLUSH_TEST(test_leaves_that_stay_full_enough_need_no_sibling),
                                       FLUSH_TEST(test_emptied_leaves_find_their_siblings),
                                       FLUSH_TEST(test_a_large_value_needs_only_its_first_page),
                                       FLUSH_TEST(test_a_late_checkpoint_brakes_the_reads),
                                       FLUSH_TEST(test_the_brake_ends_with_the_checkpoint),
                                       FLUSH_TEST(test_a_failed_load_leaves_the_reads_to_lmdb),
                                       FLUSH_TEST(test_a_state_in_memory_is_not_walked)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
