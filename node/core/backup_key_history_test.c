/* Which orders of replacing the backup key and adding a secret expose that secret. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/core/backup_key_history.h"

/* Each word is an observation, ten hours after the previous one: a key's letter, and a digit for each secret. */
static bool is_exposed_after(const char *observations)
{
    struct backup_key_history history = {0};
    struct arena arena = {0};
    int64_t wall_ms = 0;
    bool is_exposed = false;
    for (struct bytes rest = bytes_str(observations); rest.len > 0;) {
        const struct bytes word = bytes_cut(&rest, ' ');
        const uint8_t key[SECRET_BYTES] = {word.ptr[0]};
        struct secrets secrets = {0};
        for (size_t i = 1; i < word.len; i++) {
            secrets.list[secrets.len++][0] = word.ptr[i];
        }
        wall_ms += 10LL * 3600 * 1000;
        is_exposed = backup_key_history_observe(&history, key, &secrets, wall_ms, &arena);
    }
    arena_close(&arena);
    return is_exposed;
}

static void a_key_that_was_just_replaced_is_safe(void **state)
{
    (void)state;
    assert_false(is_exposed_after("a1 b1 b12 b21 b2 b2 b2"));
    assert_false(is_exposed_after("a1 b12 b2 b21"));
    assert_false(is_exposed_after("a1 a12 a2 b2 b23 b3"));
    assert_false(is_exposed_after("a1 b1 c1 d1 e1 f1 g1 h1 i1 j1 k1 l1 m1 n1 o1 p1 q1 r1 r12"));
}

static void any_other_key_exposes_the_secret(void **state)
{
    (void)state;
    assert_true(is_exposed_after("a1 a12 a21 a2"));
    assert_true(is_exposed_after("a1 a12 b12 b2"));   /* too late */
    assert_true(is_exposed_after("a1 b1 b1 b1 b12")); /* too long ago */
    assert_true(is_exposed_after("a1 b12 b23"));      /* for the previous rotation */
    assert_true(is_exposed_after("a1 b1 a1 a12"));    /* undone */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_key_that_was_just_replaced_is_safe),
                                       cmocka_unit_test(any_other_key_exposes_the_secret)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
