/* Hashers start on demand, and a node that cannot start another one still hashes. */
#include "node/modules/hashing/hashers.h"

#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "node/base/limits.h"
#include "tests/support/test.h"

enum { CORES = 4, CHILDREN_MAX = 2 * CORES };

static struct hashers *hashers;

static size_t list_children(pid_t out[CHILDREN_MAX])
{
    char word[16];
    size_t count = 0;
    FILE *file = fopen("/proc/thread-self/children", "re");
    assert_non_null(file);
    while (count < CHILDREN_MAX && fscanf(file, "%15s", word) == 1) {
        out[count++] = (pid_t)strtol(word, NULL, 10);
    }
    assert_int_equal(fclose(file), 0);
    return count;
}

static void *hash(void *raw)
{
    struct hash_job *job = raw;
    *job = (struct hash_job){.password_len = 6, .password = "secret"};
    hashers_run(hashers, job);
    return NULL;
}

static void signal_all(const pid_t *children, size_t count, int number)
{
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(kill(children[i], number), 0);
    }
}

static void test_hashes_share_a_process_if_no_other_can_start(void **unused)
{
    struct hash_job jobs[CORES];
    pthread_t threads[CORES];
    pid_t children[CHILDREN_MAX];
    struct rlimit files;
    (void)unused;
    hashers = hashers_new(CORES, &(struct password_cost){1, 8192});
    assert_int_equal(list_children(children), 0);
    (void)hash(&jobs[0]);
    size_t count = list_children(children);
    assert_in_range(count, 1, 2); /* two on a busy machine */

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, files.rlim_max}), 0);
    signal_all(children, count, SIGSTOP); /* so the hashes overlap, and the first one is starved */
    for (size_t i = 0; i < CORES; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, hash, &jobs[i]), 0);
    }
    (void)usleep(3 * LIMIT_HASH_STARVED_MS * 1000);
    signal_all(children, count, SIGCONT);
    for (size_t i = 0; i < CORES; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    for (size_t i = 0; i < CORES; i++) {
        assert_int_equal(jobs[i].err, OK);
        assert_true(password_verify(jobs[i].phc, BYTES_LIT("secret")));
    }
    hashers_free(hashers);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_hashes_share_a_process_if_no_other_can_start)};
    CHECK(sodium_init() >= 0);
    return argc > 1 ? hasher_main(argc - 2, argv + 2) : cmocka_run_group_tests(tests, NULL, NULL);
}
