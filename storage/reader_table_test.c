/* reader_table.c relies on where LMDB calls getpid, which is no part of its API. This test fails on a system whose
 * LMDB calls it elsewhere. */
#include "storage/reader_table.h"

#include <unistd.h>

#include "storage/disk.h"
#include "storage/state_inner.h"
#include "tests/support/test.h"

struct slots {
    pid_t id;
    unsigned with_id, with_other_id;
};

/* A slot's line begins with its id. Headings begin with no number. */
static int count_slot(const char *line, void *ctx)
{
    struct slots *slots = ctx;
    const long id = strtol(line, NULL, 10);
    slots->with_id += id == slots->id;
    slots->with_other_id += id != slots->id && id != 0;
    return 0;
}

static struct slots count_slots(const struct state *state, pid_t id)
{
    struct slots slots = {.id = id};
    assert_true(mdb_reader_list(state->env, count_slot, &slots) >= 0);
    return slots;
}

static struct state *open_in(const char *dir)
{
    const struct state_options options = {.dir = dir, .partitions = 1, .map_bytes = 1 << 26};
    struct state *state;
    assert_int_equal(state_open(&options, &state), OK);
    return state;
}

static void test_a_reader_has_the_id_of_its_environment(void **unused)
{
    (void)unused;
    char dir[] = "/tmp/belfry-readers-XXXXXX";
    struct state_reader *reader;
    const pid_t process = getpid();
    assert_non_null(mkdtemp(dir));
    struct state *state = open_in(dir);
    assert_int_equal(getpid(), process);
    assert_int_not_equal(state->reader_id, process);

    const struct slots before = count_slots(state, state->reader_id);
    assert_int_equal(state_reader_new(state, &reader), OK);
    assert_int_equal(state_reader_renew(reader), OK);
    state_drop_dead_readers(state);
    const struct slots after = count_slots(state, state->reader_id);
    assert_int_equal(after.with_id, before.with_id + 1);
    assert_int_equal(after.with_other_id, 0);

    state_reader_free(reader);
    state_close(state);
    assert_int_equal(getpid(), process);
    assert_int_equal(disk_remove_dir("/tmp", dir + strlen("/tmp/")), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_reader_has_the_id_of_its_environment)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
