/* An index changes no result while it is built beside random writes, and afterwards a view reads what its page needs.
 */
#include "actors/backfill/backfill.h"

#include "actors/people/people.h"
#include "actors/reminders/body.h"
#include "actors/reminders/order.h"
#include "actors/spaces/direct_index.h"
#include "tests/support/world.h"

enum { USERS = 3, MADE_MAX = 200 };

static struct id user(uint64_t number)
{
    return id_make(1000, 1, number + 1);
}

static void open_world(struct world *world, uint64_t seed)
{
    world_open(world, seed);
    for (int i = 0; i < USERS; i++) {
        world_account(world, user((uint64_t)i), (char[]){'u', (char)('0' + i), 0});
    }
}

/* Returns the id of what the command has created. */
static struct id run(struct world *world, const struct kind *kind, uint8_t op, struct id caller, const void *in)
{
    struct reply reply = {0};
    world->now++;
    assert_true(err_status(world_run(world, kind, op, id_bytes(&caller), caller, in, &reply)) < 500);
    struct id made = reply.location;
    reply_close(&reply);
    return made;
}

static void backfill(struct world *world, const struct late_index *index, int64_t rows)
{
    run(world, &backfill_kind, BACKFILL_STEP, user(0), &(struct backfill_step){{.has = 3}, index->table, rows});
}

/* ---- queries on rows that count their reads, and can hide the indexes ---- */

struct spy {
    struct rows rows;
    struct world *world;
    bool hides_indexes;
    unsigned reads;
};

static struct rows *count_read(struct rows *rows)
{
    struct spy *spy = container_of(rows, struct spy, rows);
    spy->reads++;
    return &spy->world->replicas[0].rows.rows;
}

static enum err spy_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    bool is_hidden = table == TABLE_INDEX_STATE && container_of(rows, struct spy, rows)->hides_indexes;
    return is_hidden ? ERR_NOT_FOUND : rows_get(count_read(rows), table, key, out);
}

static enum err spy_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key, struct bytes *value)
{
    return rows_seek_ge(count_read(rows), table, from, key, value);
}

static enum err spy_lt(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key, struct bytes *value)
{
    return rows_seek_lt(count_read(rows), table, from, key, value);
}

static const struct rows_ops spy_ops = {.get = spy_get, .seek_ge = spy_ge, .seek_lt = spy_lt};

struct list_request {
    const struct kind *kind;
    uint8_t op;
    const char *params[8]; /* NAME=VALUE, or NULL */
};

static struct reply read_page(struct spy *spy, const struct list_request *request, struct bytes cursor)
{
    const struct op *op = kind_op(request->kind, request->op);
    struct arena arena = {0};
    struct field_errors errors = {0};
    struct reply reply = {0};
    struct world_view view;
    void *in = arena_zalloc(&arena, op->in_size);
    for (size_t i = 0; i < ARRAY_LEN(request->params); i++) {
        const char *param = request->params[i];
        if (param != NULL) {
            size_t len = strcspn(param, "=");
            assert_int_equal(
                field_decode_param(op->in, bytes_of(param, len), bytes_str(param + len + 1), &arena, in, &errors), OK);
        }
    }
    assert_true(cursor.len == 0 || field_decode_param(op->in, BYTES_LIT("cursor"), cursor, &arena, in, &errors) == OK);
    world_look(&view, spy->world, user(0), &arena);
    view.rows = &spy->rows;
    assert_int_equal(op->query(&view.ctx, in, &reply), OK);
    arena_close(&arena);
    return reply;
}

/* Compares each page with that of a scan, and goes on with the cursor of either. */
static void compare_pages(struct world *world, const struct list_request *request)
{
    struct spy indexed = {{&spy_ops}, world, false, 0}, scanned = {{&spy_ops}, world, true, 0};
    struct buf cursor = {0};
    do {
        struct reply got = read_page(&indexed, request, buf_bytes(&cursor));
        struct reply wanted = read_page(&scanned, request, buf_bytes(&cursor));
        assert_true(bytes_eq(buf_bytes(&got.body), buf_bytes(&wanted.body)));
        if (got.cursor.len == 0 && wanted.cursor.len > 0) {
            struct reply rest = read_page(&scanned, request, buf_bytes(&wanted.cursor));
            assert_int_equal(rest.body.len, 0);
            reply_close(&rest);
        }
        cursor.len = 0;
        buf_add_bytes(&cursor, buf_bytes(below(&world->random, 2) == 0 ? &got.cursor : &wanted.cursor));
        reply_close(&got);
        reply_close(&wanted);
    } while (cursor.len > 0);
    buf_free(&cursor);
}

/* ---- random writes ---- */

static void set_times(struct reminder_body *body, int status, int64_t due_at)
{
    struct reminder times = {0};
    SET(&times, status, status);
    SET(&times, completed, status == DONE);
    if (due_at > 0) {
        SET(&times, due_at, due_at);
    }
    BODY_SET(body, times, times);
}

static struct reminder_body random_body(struct random *random)
{
    struct reminder_body body = {0};
    BODY_SET(&body, title, bytes_str(below(random, 2) == 0 ? "zebra" : "horse"));
    if (below(random, 3) != 0) { /* runs of plain and of dated reminders */
        set_times(&body, TODO, below(random, 2) == 0 ? 0 : 1000 * (1 + (int64_t)below(random, 5)));
        return body;
    }
    set_times(&body, (int)below(random, 3), below(random, 2) == 0 ? 0 : 1000 * (int64_t)below(random, 6));
    BODY_SET(&body, public, below(random, 3) == 0);
    if (below(random, 3) == 0) {
        BODY_SET(&body, assignee, BYTES_LIT("name"));
        BODY_SET(&body, assignee_id, user(below(random, USERS)));
    }
    return body;
}

/* As an import does, with an id from the past. */
static struct id import(struct world *world, struct id owner, const struct reminder_body *body)
{
    struct id id = id_make(world->now - 1 - (int64_t)below(&world->random, 200), 1, random_u64(&world->random) >> 3);
    for (size_t i = 0; i < ARRAY_LEN(world->replicas); i++) {
        struct arena arena = {0};
        struct reply reply = {0};
        struct command_context ctx = {.rows = &world->replicas[i].rows.rows,
                                      .arena = &arena,
                                      .partition = 1,
                                      .partitions = 1,
                                      .caller = {.account = owner},
                                      .order_ms = world->now,
                                      .known = 2};
        assert_int_equal(reminder_create_as(&ctx, body, id, 0, &reply), OK);
        reply_close(&reply);
        buf_free(&ctx.touched);
        arena_close(&arena);
    }
    return id;
}

#define ONE_OF(...) \
    ((const char *[]){__VA_ARGS__})[below(&world->random, sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *))]

static void compare_random_list(struct world *world)
{
    struct list_request request = {.kind = &reminders_kind, .op = REMINDER_LIST};
    request.params[0] = ONE_OF("limit=1", "limit=3", NULL);
    request.params[1] = ONE_OF(NULL, NULL, "scope=public", "scope=assigned", "scope=all");
    request.params[2] = ONE_OF(NULL, "sort=due");
    request.params[3] = ONE_OF(NULL, "completed=false", "completed=false", "completed=true");
    request.params[4] = ONE_OF(NULL, NULL, NULL, NULL, "status=todo", "status=doing");
    request.params[5] = ONE_OF(NULL, NULL, NULL, NULL, "due_after=1970-01-01T00:00:02Z");
    request.params[6] = ONE_OF(NULL, NULL, NULL, NULL, "due_before=1970-01-01T00:00:04Z");
    request.params[7] = ONE_OF(NULL, NULL, "q=ZEB");
    compare_pages(world, &request);
}

static void run_random_writes(struct world *world)
{
    struct id made[MADE_MAX];
    size_t len = 0;
    for (int step = 0; step < MADE_MAX; step++) {
        struct reminder_body body = random_body(&world->random);
        struct id caller = user(below(&world->random, 4) / 3);
        uint64_t action = len == 0 ? 0 : below(&world->random, 10);
        if (action < 4) {
            made[len++] = action == 3 ? import(world, caller, &body)
                                      : run(world, &reminders_kind, REMINDER_DO_CREATE, caller, &body);
        } else if (action < 7) {
            BODY_SET(&body, id, made[below(&world->random, len)]);
            run(world, &reminders_kind, REMINDER_DO_PUT, caller, &body);
        } else {
            struct reminder_id in = {.set.has = 1, .id = made[below(&world->random, len)]};
            run(world, &reminders_kind, action == 9 ? REMINDER_DO_DECLINE : REMINDER_DO_DELETE, caller, &in);
        }
        if (step > 40 && step % 2 == 0) {
            backfill(world, &reminder_order, 1);
        }
        compare_random_list(world);
    }
}

static void test_lists_are_those_of_a_scan(void **unused)
{
    uint64_t seed = test_seed("backfill");
    (void)unused;
    for (int i = 0; i < test_runs(8); i++) {
        struct world world;
        bool is_complete = false;
        open_world(&world, seed + (uint64_t)i);
        run_random_writes(&world);
        assert_int_equal(index_is_complete(&world.replicas[0].rows.rows, &reminder_order, &is_complete), OK);
        assert_true(is_complete);
        world.check_every = 1;
        world_end_account(&world, user(1));
        world_lose_rows(&world);
        backfill(&world, &reminder_order, MADE_MAX);
        compare_random_list(&world);
        world_close(&world);
    }
}

/* ---- costs ---- */

static void create(struct world *world, int status, int64_t due_at)
{
    struct reminder_body body = {0};
    BODY_SET(&body, title, BYTES_LIT("title"));
    set_times(&body, status, due_at);
    run(world, &reminders_kind, REMINDER_DO_CREATE, user(0), &body);
}

static void add_history(struct world *world, int from, int to)
{
    for (int i = from; i < to; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "partner%04d", i);
        struct pair_in talk = {{.has = 15}, user(USERS + (uint64_t)i), BYTES_LIT("u0"), bytes_str(name), PAIR_TALK};
        run(world, &people_kind, PEOPLE_PAIR, user(0), &talk);
        create(world, DONE, i % 2 == 0 ? 0 : 100 + i);
    }
}

static unsigned reads_of(struct world *world, const struct list_request *request)
{
    struct spy spy = {{&spy_ops}, world, false, 0};
    struct reply reply = read_page(&spy, request, BYTES_NONE);
    reply_close(&reply);
    return spy.reads;
}

static void test_history_costs_a_view_nothing(void **unused)
{
    static const struct list_request views[] = {
        {&reminders_kind, REMINDER_LIST, {"completed=false"}},
        {&reminders_kind, REMINDER_LIST, {"completed=false", "sort=due", "scope=all"}},
        {&reminders_kind, REMINDER_LIST, {"completed=false", "sort=due", "q=zebra"}},
        {&reminders_kind, REMINDER_LIST, {"sort=due", "limit=10"}},
        {&people_kind, PEOPLE_SUGGEST, {"q=zz"}},
        {&people_kind, PEOPLE_SUGGEST, {"q=Partner"}},
        {&people_kind, PEOPLE_LIST_DIRECT, {"sort=last_message", "limit=20"}}};
    unsigned reads[ARRAY_LEN(views)];
    struct world world;
    (void)unused;
    open_world(&world, 1);
    world.check_every = 200;
    for (int i = 0; i < 10; i++) {
        create(&world, TODO, i % 2);
    }
    add_history(&world, 0, 30);
    backfill(&world, &reminder_order, 100);
    backfill(&world, &direct_index, 100);
    for (size_t i = 0; i < ARRAY_LEN(views); i++) {
        reads[i] = reads_of(&world, &views[i]);
    }
    add_history(&world, 30, 300);
    for (size_t i = 0; i < ARRAY_LEN(views); i++) {
        assert_int_equal(reads_of(&world, &views[i]), reads[i]);
        compare_pages(&world, &views[i]);
    }
    size_t rows = world.replicas[0].rows.len;
    create(&world, TODO, 0);
    assert_int_equal(world.replicas[0].rows.len, rows + 2); /* the record, and its row by owner */
    world_close(&world);
}

static void test_a_dated_run_is_not_read_beyond_the_page(void **unused)
{
    static const struct list_request views[] = {
        {&reminders_kind, REMINDER_LIST, {"status=todo", "limit=5"}},
        {&reminders_kind, REMINDER_LIST, {"status=todo", "sort=due", "limit=5"}},
        {&reminders_kind, REMINDER_LIST, {"due_before=1970-01-01T00:00:04Z", "limit=5"}}};
    struct world world;
    (void)unused;
    open_world(&world, 1);
    create(&world, TODO, 0);
    backfill(&world, &reminder_order, 1);
    for (int i = 0; i < 100; i++) {
        create(&world, TODO, i < 50 ? 1 + i : 0);
    }
    for (size_t i = 0; i < ARRAY_LEN(views); i++) {
        assert_in_range(reads_of(&world, &views[i]), 10, 25);
        compare_pages(&world, &views[i]);
    }
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lists_are_those_of_a_scan),
                                       cmocka_unit_test(test_history_costs_a_view_nothing),
                                       cmocka_unit_test(test_a_dated_run_is_not_read_beyond_the_page)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
