/* The log writer's probe, on a disk that reports its syncs. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_probe_syncs_an_idle_log)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
