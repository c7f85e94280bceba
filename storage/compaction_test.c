/* A compaction while another process, such as a backup, reads the old state file. */
#include "storage/compaction.h"

#include <limits.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "storage/disk.h"
#include "tests/support/test.h"

enum { TABLE = 1 };

static struct state *open_state(const char *dir, bool read_only)
{
    const struct state_options options = {.dir = dir, .partitions = 1, .map_bytes = 1 << 24, .read_only = read_only};
    struct state *state;
    CHECK(state_open(&options, &state) == OK);
    return state;
}

static void commit_row(struct state *state, uint8_t key)
{
    assert_int_equal(state_begin(state), OK);
    assert_int_equal(rows_put(state_rows(state, 0), TABLE, bytes_of(&key, 1), BYTES_LIT("v")), OK);
    assert_int_equal(state_commit(state), OK);
}

static struct state_reader *begin_snapshot(struct state *state)
{
    struct state_reader *reader;
    CHECK(state_reader_new(state, &reader) == OK && state_reader_renew(reader) == OK);
    return reader;
}

static uint8_t count_rows(struct state_reader *reader)
{
    struct bytes value;
    uint8_t key = 0;
    while (rows_get(state_reader_rows(reader, 0), TABLE, bytes_of(&key, 1), &value) == OK) {
        key++;
    }
    return key;
}

/* The child holds a snapshot until *out_fd is closed. Its exit status is the number of rows that it then sees. */
static pid_t fork_reader(const char *dir, int *out_fd)
{
    int fds[2];
    char byte = 0;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct state_reader *reader = begin_snapshot(open_state(dir, true));
        CHECK(close(fds[0]) == 0 && write(fds[1], &byte, 1) == 1 && read(fds[1], &byte, 1) == 0);
        _exit(count_rows(reader));
    }
    assert_int_equal(close(fds[1]), 0);
    assert_int_equal(read(fds[0], &byte, 1), 1);
    *out_fd = fds[0];
    return pid;
}

static void compact_and_add_row(const char *data, const char *dir, uint8_t rows)
{
    struct state *state = open_state(dir, false);
    atomic_uint_fast64_t bytes_read = 0;
    assert_int_equal(compaction_prepare(data, state, &bytes_read), OK);
    assert_in_range(bytes_read, 1, 2 * compaction_needed_bytes(state));
    state_close(state);
    assert_int_equal(compaction_commit(data), OK);
    state = open_state(dir, false);
    commit_row(state, rows);
    struct state_reader *reader = begin_snapshot(state);
    assert_int_equal(count_rows(reader), rows + 1);
    state_reader_free(reader);
    state_close(state);
}

/* LMDB chooses its meta page by the parity of the transaction id in its lock file, so both parities are tried. */
static void test_both_files_keep_their_rows(void **unused)
{
    (void)unused;
    for (uint8_t rows = 4; rows <= 5; rows++) {
        char data[] = "/tmp/belfry-compaction-XXXXXX", dir[PATH_MAX];
        int fd, status;
        assert_non_null(mkdtemp(data));
        disk_path(data, "state", dir);
        struct state *state = open_state(dir, false);
        for (uint8_t key = 0; key < rows; key++) {
            commit_row(state, key);
        }
        state_close(state);

        pid_t pid = fork_reader(dir, &fd);
        compact_and_add_row(data, dir, rows);
        assert_int_equal(close(fd), 0);
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(WIFEXITED(status));
        assert_int_equal(WEXITSTATUS(status), rows);
        assert_int_equal(disk_remove_dir(data, "state"), OK);
        assert_int_equal(disk_remove_dir("/tmp", data + strlen("/tmp/")), OK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_both_files_keep_their_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
