/* The log writer's probe and sync gap, on a disk that reports its syncs. */
#include "storage/log_writer.h"

#include <semaphore.h>
#include <time.h>
#include <unistd.h>

#include "tests/support/test.h"

enum { HANG_S = 60 };

static _Atomic(const struct thread_progress *) progress;
static sem_t synced;

/* Reports only the syncs that a health check would see: those within a step of the writer's thread. */
static enum err report_sync(struct disk_file *file)
{
    const struct thread_progress *writer = progress;
    (void)file;
    if (writer != NULL && writer->thread_id == gettid() && writer->step % 2 == 1) {
        CHECK(sem_post(&synced) == 0);
    }
    return OK;
}

static void test_each_probe_syncs_an_idle_log(void **state)
{
    char dir[] = "log-writer-XXXXXX", why[256];
    struct disk disk = *disk_posix();
    struct segments *log;
    (void)state;
    disk.sync = report_sync;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(sem_init(&synced, 0, 0), 0);
    const struct segments_options options = {.disk = &disk, .dir = dir, .groups = 1, .segment_bytes = 1 << 17};
    assert_int_equal(segments_open(&options, NULL, NULL, &log, why, sizeof why), OK);
    struct log_writer *writer = log_writer_new(log, 1, clock_system(), (struct sync_gap){0});
    progress = &log_writer_stats(writer)->progress;
    for (int i = 0; i < 3; i++) {
        log_writer_probe(writer);
        assert_int_equal(sem_timedwait(&synced, &(struct timespec){.tv_sec = time(NULL) + HANG_S}), 0);
    }
    log_writer_free(writer);
    progress = NULL;
    segments_close(log);
    assert_int_equal(disk_remove_dir(".", dir), OK);
}

static struct {
    struct log_writer *writer;
    struct log_batch batches[4];
    long slept_ns;
} gap_run;

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved */
int nanosleep(const struct timespec *pause, struct timespec *left)
{
    (void)left;
    gap_run.slept_ns += pause->tv_nsec;
    return 0;
}

static int64_t frozen_ns(struct clock *clock)
{
    (void)clock;
    return 1;
}

/* On the writer's thread, so the second and third batch always share a sync. */
static void submit_next(struct log_batch *batch, enum err err)
{
    CHECK(err == OK);
    if (batch == &gap_run.batches[0]) {
        log_writer_submit(gap_run.writer, &gap_run.batches[1]);
        log_writer_submit(gap_run.writer, &gap_run.batches[2]);
    } else if (batch == &gap_run.batches[2]) {
        log_writer_submit(gap_run.writer, &gap_run.batches[3]);
    } else if (batch == &gap_run.batches[3]) {
        CHECK(sem_post(&synced) == 0);
    }
}

static long pause_us_after_two_records(struct sync_gap gap)
{
    char dir[] = "log-writer-XXXXXX", why[256];
    static struct clock clock = {.boot_ns = frozen_ns};
    static struct segment_record record = {.type = RECORD_SEAL};
    struct segments *log;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(sem_init(&synced, 0, 0), 0);
    const struct segments_options options = {.disk = disk_posix(), .dir = dir, .groups = 1, .segment_bytes = 1 << 17};
    assert_int_equal(segments_open(&options, NULL, NULL, &log, why, sizeof why), OK);
    for (size_t i = 0; i < ARRAY_LEN(gap_run.batches); i++) {
        gap_run.batches[i] = (struct log_batch){.records = &record, .len = 1, .done = submit_next};
    }
    gap_run.slept_ns = 0;
    gap_run.writer = log_writer_new(log, 1, &clock, gap);
    log_writer_submit(gap_run.writer, &gap_run.batches[0]);
    assert_int_equal(sem_timedwait(&synced, &(struct timespec){.tv_sec = time(NULL) + HANG_S}), 0);
    log_writer_free(gap_run.writer);
    segments_close(log);
    assert_int_equal(disk_remove_dir(".", dir), OK);
    return gap_run.slept_ns / 1000;
}

static void test_the_gap_follows_only_a_shared_sync_of_enough_records(void **state)
{
    (void)state;
    assert_int_equal(pause_us_after_two_records((struct sync_gap){700, 0}), 700);
    assert_int_equal(pause_us_after_two_records((struct sync_gap){700, 2}), 700);
    assert_int_equal(pause_us_after_two_records((struct sync_gap){700, 3}), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_probe_syncs_an_idle_log),
                                       cmocka_unit_test(test_the_gap_follows_only_a_shared_sync_of_enough_records)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
