/* Who gets an answer, in which order, and what ends a query. This thread is the worker that asks. */
#include "node/exec/reads/long_queries.h"

#include <sched.h>
#include <semaphore.h>

#include "tests/support/test.h"

enum { TABLE = 10, PARTITIONS = 3 };

struct ask_in {
    struct fieldset set;
    int64_t does;
    struct bytes text;
};
static const struct field in_fields[] = {FIELD_INT(1, ask_in, does, 0, 9, 0), FIELD_STRING(2, ask_in, text, 0, 99, 0),
                                         FIELDS_END};
enum {
    ANSWER, /* with its text, and the row of its partition */
    HOLD,   /* until the test lets it go on */
    READ_ON /* until it is ended */
};

struct answer {
    unsigned count;
    enum err err;
    char text[32];
};

static struct {
    char dir[64];
    struct state *state;
    struct worker worker;
    struct job_pool *pool;
    struct long_queries *queries;
    pthread_t asks;
    sem_t held, go_on, reads;
    char order[64]; /* a letter for each query that has run: the first byte of its account's id */
} world;

static enum err run_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct ask_in *in = raw;
    struct rows *rows = ctx->rows(ctx, 1);
    struct bytes value = BYTES_NONE;
    char who[2] = {(char)ctx->caller.account.b[0], 0};
    CHECK(!pthread_equal(pthread_self(), world.asks));
    strcat(world.order, who);
    if (in->does == HOLD) {
        CHECK(sem_post(&world.held) == 0);
        CHECK(sem_wait(&world.go_on) == 0);
    }
    if (in->does == READ_ON) {
        CHECK(sem_post(&world.reads) == 0);
    }
    do {
        TRY(rows_get(rows, TABLE, BYTES_LIT("key"), &value));
    } while (in->does == READ_ON);
    buf_add_bytes(&reply->body, in->text);
    buf_add_bytes(&reply->body, value);
    return OK;
}

static const struct op query = {
    1, OP_QUERY, OP_LONG, .name = "ask", .in = in_fields, .in_size = sizeof(struct ask_in), .query = run_query};

static void on_done(void *data, enum err err, struct reply reply)
{
    struct answer *answer = data;
    assert_true(pthread_equal(pthread_self(), world.asks));
    answer->count++;
    answer->err = err;
    assert_true(reply.body.len < sizeof answer->text);
    memcpy(answer->text, reply.body.len > 0 ? reply.body.ptr : (const uint8_t *)"", reply.body.len);
    reply_close(&reply);
}

static struct long_query *ask(char who, int64_t does, struct answer *answer)
{
    char text[] = "text ";
    struct ask_in in = {{3, 0}, does, bytes_str(text)};
    struct long_ask wanted = {.worker = &world.worker,
                              .op = &query,
                              .caller = {.account.b[0] = (uint8_t)who, .role = ROLE_USER},
                              .partitions = PARTITIONS - 1,
                              .first = 1,
                              .last = 2,
                              .in = &in,
                              .done = on_done,
                              .data = answer};
    struct long_query *begun = long_query_start(world.queries, &wanted);
    memset(text, '-', sizeof text - 1); /* the query has a copy */
    return begun;
}

static void wait_for(const struct answer *answer)
{
    while (answer->count == 0) {
        (void)worker_drain(&world.worker);
        (void)sched_yield();
    }
    assert_int_equal(answer->count, 1);
}

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(world.dir, sizeof world.dir, "/tmp/belfry-long-XXXXXX");
    assert_non_null(mkdtemp(world.dir));
    struct state_options options = {world.dir, PARTITIONS, 1ULL << 30, 0};
    assert_int_equal(state_open(&options, &world.state), OK);
    assert_int_equal(state_begin(world.state), OK);
    assert_int_equal(rows_put(state_rows(world.state, 1), TABLE, BYTES_LIT("key"), BYTES_LIT("and row")), OK);
    assert_int_equal(state_commit(world.state), OK);
    worker_init(&world.worker, 0, clock_system(), NULL);
    world.asks = pthread_self();
    world.order[0] = 0;
    assert_int_equal(sem_init(&world.held, 0, 0) + sem_init(&world.go_on, 0, 0) + sem_init(&world.reads, 0, 0), 0);
    world.pool = job_pool_new();
    assert_int_equal(long_queries_new(world.pool, world.state, 1, &world.queries), OK);
    return 0;
}

static int tear_down(void **state)
{
    char command[128];
    (void)state;
    long_queries_free(world.queries);
    job_pool_free(world.pool);
    while (worker_drain(&world.worker)) {
    }
    worker_stop(&world.worker); /* its loop runs once, and closes what it holds */
    worker_start(&world.worker);
    worker_join(&world.worker);
    worker_close(&world.worker);
    state_close(world.state);
    (void)snprintf(command, sizeof command, "rm -r %s", world.dir);
    return system(command);
}

static void test_answer_comes_to_the_worker(void **state)
{
    struct answer answer = {0};
    (void)state;
    assert_non_null(ask('a', ANSWER, &answer));
    wait_for(&answer);
    assert_int_equal(answer.err, OK);
    assert_string_equal(answer.text, "text and row");
}

static void test_abandoned_query_ends_and_is_not_answered(void **state)
{
    struct answer running = {0}, waiting = {0}, last = {0};
    (void)state;
    struct long_query *runs = ask('a', READ_ON, &running);
    assert_int_equal(sem_wait(&world.reads), 0);
    struct long_query *waits = ask('b', ANSWER, &waiting);
    long_query_abandon(waits);
    long_query_abandon(runs); /* else the next one would never have its turn */
    assert_non_null(ask('c', ANSWER, &last));
    wait_for(&last);
    assert_int_equal(running.count + waiting.count, 0);
    assert_string_equal(world.order, "ac");
}

enum { MANY = 32 };

static void test_account_with_many_queries_keeps_no_other_waiting(void **state)
{
    struct answer first = {0}, many[MANY] = {{0}}, other = {0}, third = {0};
    (void)state;
    assert_non_null(ask('a', HOLD, &first));
    assert_int_equal(sem_wait(&world.held), 0);
    for (size_t i = 0; i < MANY; i++) {
        assert_non_null(ask('a', ANSWER, &many[i]));
    }
    assert_non_null(ask('b', ANSWER, &other));
    assert_non_null(ask('b', ANSWER, &third));
    assert_int_equal(sem_post(&world.go_on), 0);
    wait_for(&many[MANY - 1]);
    assert_int_equal(other.count + third.count, 2);
    assert_memory_equal(world.order, "abbaaa", 6); /* the light account goes first */
}

static void test_queue_is_bounded(void **state)
{
    static struct answer answers[LONG_QUERIES_WAITING_MAX + 1];
    (void)state;
    assert_non_null(ask('a', HOLD, &answers[0]));
    assert_int_equal(sem_wait(&world.held), 0);
    for (size_t i = 0; i < LONG_QUERIES_WAITING_MAX / 2; i++) {
        struct long_query *begun = ask((char)('b' + i % 20), ANSWER, &answers[1 + i]);
        assert_non_null(begun);
        long_query_abandon(begun);
    }
    assert_null(ask('b', ANSWER, &answers[0]));
    assert_int_equal(sem_post(&world.go_on), 0);
    wait_for(&answers[0]);
}

static void test_callers_without_an_account_leave_room_for_others(void **state)
{
    struct answer first = {0}, unheard = {0}, other = {0};
    (void)state;
    assert_non_null(ask('a', HOLD, &first));
    assert_int_equal(sem_wait(&world.held), 0);
    for (size_t i = 0; i < LONG_QUERIES_WAITING_MAX / 2; i++) {
        struct long_query *begun = ask(0, ANSWER, &unheard);
        assert_non_null(begun);
        long_query_abandon(begun);
    }
    assert_null(ask(0, ANSWER, &unheard));
    assert_non_null(ask('b', ANSWER, &other));
    assert_int_equal(sem_post(&world.go_on), 0);
    wait_for(&other);
}

static void test_stop_ends_what_runs_and_what_waits(void **state)
{
    struct answer running = {0}, waiting = {0};
    (void)state;
    assert_non_null(ask('a', READ_ON, &running));
    assert_int_equal(sem_wait(&world.reads), 0);
    assert_non_null(ask('b', ANSWER, &waiting));
    long_queries_free(world.queries);
    world.queries = NULL;
    wait_for(&running);
    wait_for(&waiting);
    assert_int_equal(running.err, ERR_SHUTTING_DOWN);
    assert_int_equal(waiting.err, ERR_SHUTTING_DOWN);
    assert_string_equal(world.order, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_answer_comes_to_the_worker, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_abandoned_query_ends_and_is_not_answered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_account_with_many_queries_keeps_no_other_waiting, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_queue_is_bounded, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_callers_without_an_account_leave_room_for_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_stop_ends_what_runs_and_what_waits, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
