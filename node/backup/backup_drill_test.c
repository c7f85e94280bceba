/* How much of the disk a drill may use. The disk's size and the commands are replaced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/backup/backup_drill.h"
#include "storage/disk.h"

static uint64_t free_mib, state_mib;

static enum err report_space(struct disk *disk, const char *path, uint64_t *out_bytes)
{
    (void)disk;
    (void)path;
    *out_bytes = free_mib << 20;
    return OK;
}

bool run_command(struct backup_process *process, const char *const *argv, uint64_t file_max, bool all_output,
                 char *out_said) __asm__("__wrap_backup_process_run");
bool run_command(struct backup_process *process, const char *const *argv, uint64_t file_max, bool all_output,
                 char *out_said)
{
    (void)process;
    (void)argv;
    (void)all_output;
    out_said[0] = 0;
    return file_max == 0 || state_mib << 20 <= file_max;
}

static bool drill_succeeds(uint64_t with_free_mib, uint64_t with_state_mib)
{
    const struct backup_drill drill = {
        .data = "/dev/null", .s3 = &(struct s3_settings){0}, .bytes = 1 << 20, .reserve_bytes = 1000 << 20};
    char why[BACKUP_SAID_BYTES];
    free_mib = with_free_mib;
    state_mib = with_state_mib;
    return backup_drill_run(&drill, NULL, why);
}

static void the_limit_is_the_free_space_above_the_reserve(void **state)
{
    (void)state;
    disk_posix()->space = report_space;
    assert_true(drill_succeeds(10000, 8000));
    assert_false(drill_succeeds(10000, 9001));
    assert_true(drill_succeeds(1258, 258));
    assert_false(drill_succeeds(1257, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_limit_is_the_free_space_above_the_reserve)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
