#include "tests/support/test.h"

#include <sodium.h>
#include <sys/mman.h>

#include "node/crypto/hash_memory.h"
#include "node/crypto/password.h"

enum { SMALL = 64 * 1024, LARGE = 256 * 1024 };

static uint8_t *map(size_t len)
{
    void *at = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    assert_ptr_not_equal(at, MAP_FAILED);
    return at;
}

static void hash(size_t bytes, char phc[LIMIT_PHC_BYTES])
{
    assert_int_equal(password_hash(&(struct password_cost){1, bytes}, BYTES_LIT("correct horse"), phc), OK);
}

/* It fails if a new libsodium gets its memory in another way. */
static void test_a_hash_leaves_its_memory_wiped_and_for_the_next(void **state)
{
    (void)state;
    char before[LIMIT_PHC_BYTES], phc[LIMIT_PHC_BYTES];
    assert_true(sodium_init() >= 0);
    hash(SMALL, before);
    assert_false(hash_memory_is_kept());
    hash_memory_keep();
    hash(LARGE, phc);
    assert_true(hash_memory_is_kept());

    uint8_t *same = map(LARGE), *beside = map(LARGE);
    assert_true(sodium_is_zero(same, LARGE));
    assert_ptr_not_equal(beside, same);
    assert_int_equal(munmap(beside, LARGE), 0);
    assert_int_equal(munmap(same, LARGE), 0);
    assert_true(sodium_is_zero(same, LARGE)); /* it is still there */

    assert_true(password_verify(phc, BYTES_LIT("correct horse")));
    assert_false(password_verify(phc, BYTES_LIT("wrong horse")));
    assert_true(password_verify(before, BYTES_LIT("correct horse"))); /* another size */
    hash_memory_release();
    assert_false(hash_memory_is_kept());
    assert_true(password_verify(phc, BYTES_LIT("correct horse")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_hash_leaves_its_memory_wiped_and_for_the_next)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
