/* Writes small logs with corrupt records, and checks which entries a recovery keeps. */
#include <stdio.h>

#include "node/data/recovery.h"
#include "tests/support/test.h"

enum { SEGMENT_BYTES = 16384, TEXT_BYTES = 128 };

/* Each word has three characters: `e` or `x` (corrupt), an index and a term; `v`, a vote and a term; or `o..`, a
 * corrupt entry of another partition. */
static void write_log(const char *dir, const char *script)
{
    char why[256];
    struct segments *log;
    const struct segments_options options = {disk_posix(), dir, 2, SEGMENT_BYTES};
    uint64_t others = 0;
    assert_int_equal(segments_open(&options, NULL, NULL, &log, why, sizeof why), OK);
    for (size_t at = 0; at < strlen(script); at += 4) {
        const char *word = script + at;
        struct segment_record record = {.type = word[0] == 'v' ? RECORD_HARD_STATE : RECORD_ENTRY,
                                        .kind = ENTRY_COMMAND,
                                        .group = word[0] == 'o',
                                        .index = word[0] == 'o' ? ++others : (uint64_t)(word[1] - '0'),
                                        .term = word[0] == 'o' ? 1 : (uint64_t)(word[2] - '0')};
        if (word[0] == 'x' || word[0] == 'o') {
            record.payload = BYTES_LIT("corrupt");
        }
        assert_int_equal(segments_add(log, &record), OK);
        assert_int_equal(segments_commit(log), OK);
    }
    segments_close(log);
}

static void corrupt_log(const char *dir)
{
    char path[PATH_MAX];
    struct buf file = {0};
    segment_path(dir, 1, path);
    assert_int_equal(disk_load(disk_posix(), path, SEGMENT_BYTES, &file), OK);
    for (char *at; (at = memmem(file.ptr, file.len, "corrupt", strlen("corrupt"))) != NULL;) {
        *at = '?';
    }
    assert_int_equal(disk_replace(disk_posix(), dir, strrchr(path, '/') + 1, buf_bytes(&file)), OK);
    buf_free(&file);
}

static void expect_terms(const char *script, const char *expected)
{
    char data[] = "/tmp/belfry-salvage-XXXXXX";
    char dir[PATH_MAX];
    char terms[TEXT_BYTES] = "";
    assert_non_null(mkdtemp(data));
    disk_path(data, "log", dir);
    write_log(dir, script);
    corrupt_log(dir);
    struct recovery recovery = {.data = data, .partitions = 2, .damage = damage_new(2)};
    assert_int_equal(recovery_run(&recovery), OK);
    assert_true(damage_in(recovery.damage, DAMAGE_LOG));
    for (size_t i = 0; i < recovery.starts[0].entries_len; i++) {
        assert_int_equal(recovery.starts[0].entries[i].index, i + 1);
        terms[i] = (char)('0' + recovery.starts[0].entries[i].term);
    }
    assert_string_equal(terms, expected);
    recovery_close(&recovery, true);
    damage_free(recovery.damage);
    assert_int_equal(disk_remove_dir(data, "log"), OK);
    assert_int_equal(remove(data), 0);
}

static void test_entries_are_kept_up_to_a_gap(void **unused)
{
    (void)unused;
    expect_terms("e11 o.. e21 o.. e31", "111");
    expect_terms("e11 o.. e21 x31 e41", "11");
}

static void test_a_sole_voter_begins_a_term_at_each_start(void **unused)
{
    (void)unused;
    expect_terms("v71 e11 o.. v72 v73 e23 v74 o.. e34", "134");
}

static void test_a_later_leader_replaces_entries(void **unused)
{
    (void)unused;
    expect_terms("v71 e11 o.. e21 e31 e41 v82 e32", "112");
    expect_terms("v71 e11 e21 e31 o.. v82 e22", "1");
}

static void test_a_lost_replacement_mixes_no_leaders(void **unused)
{
    (void)unused;
    expect_terms("v71 e11 e21 v82 x22 e32 e42", "11");
    expect_terms("v71 e11 o.. e21 v02 x22 v73 e33", "11");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_entries_are_kept_up_to_a_gap),
        cmocka_unit_test(test_a_sole_voter_begins_a_term_at_each_start),
        cmocka_unit_test(test_a_later_leader_replaces_entries),
        cmocka_unit_test(test_a_lost_replacement_mixes_no_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
