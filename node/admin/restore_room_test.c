/* When a sharded cluster is warned about its restore. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/admin/restore_room.h"

static bool warns(uint64_t rows_gib, uint64_t files_gib, uint64_t disk_gib, const char *words)
{
    struct buf text = {0};
    restore_room_warn((struct restore_room){{rows_gib << 30, files_gib << 30}, disk_gib << 30, 1ULL << 40}, &text);
    buf_add_char(&text, 0);
    const bool has_words = strstr((const char *)text.ptr, words) != NULL;
    buf_free(&text);
    return has_words;
}

static void the_warning_comes_before_either_limit(void **state)
{
    (void)state;
    assert_false(warns(40, 39, 100, "restore"));
    assert_true(warns(40, 41, 100, "81 % of the largest"));
    assert_false(warns(800, 2000, 10000, "restore"));
    assert_true(warns(820, 0, 10000, "80 % of its 1024 GiB"));
    assert_false(warns(40, 41, 0, "restore"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_warning_comes_before_either_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
