/* Which starts sync a data directory. */
#include "node/data/copy_sync.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/test.h"

static int create(int dir, const char *name)
{
    int fd = openat(dir, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    return fd;
}

/* As `cp -a` and `rsync -a` do. It repeats until the change time has moved, since that clock is coarse. */
static void backdate(int fd)
{
    struct stat before, after;
    assert_int_equal(fstat(fd, &before), 0);
    do {
        assert_int_equal(futimens(fd, (struct timespec[]){{.tv_sec = 1}, {.tv_sec = 1}}), 0);
        assert_int_equal(fstat(fd, &after), 0);
    } while (after.st_ctim.tv_sec == before.st_ctim.tv_sec && after.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
}

/* A sync shows by its failure: `log` is no directory. */
static void test_a_copy_is_synced_once_even_if_its_node_writes_no_state(void **unused)
{
    char data[] = "/tmp/belfry-copy-XXXXXX", why[256];
    (void)unused;
    assert_non_null(mkdtemp(data));
    int dir = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdirat(dir, "state", 0700), 0);
    int lock = create(dir, "lock"), state = create(dir, "state/data.mdb");
    assert_int_equal(close(create(dir, "identity")), 0);
    backdate(state);
    assert_int_equal(copy_sync_run(data, lock, false, why, sizeof why), OK);

    assert_int_equal(close(create(dir, "log")), 0);
    assert_int_equal(copy_sync_run(data, lock, false, why, sizeof why), OK);
    assert_int_equal(write(state, "x", 1), 1);
    assert_int_equal(copy_sync_run(data, lock, false, why, sizeof why), OK);
    backdate(state);
    assert_int_equal(copy_sync_run(data, lock, false, why, sizeof why), ERR_IO);

    assert_int_equal(close(lock) | close(state), 0);
    assert_int_equal(unlinkat(dir, "state/data.mdb", 0) | unlinkat(dir, "lock", 0) | unlinkat(dir, "log", 0), 0);
    assert_int_equal(unlinkat(dir, "state", AT_REMOVEDIR) | unlinkat(dir, "identity", 0) | close(dir), 0);
    assert_int_equal(rmdir(data), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_copy_is_synced_once_even_if_its_node_writes_no_state)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
