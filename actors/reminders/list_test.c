/* What requests cannot show: the time before a cleanup ends, races with the outbox, repairs, and the cost of a page. */
#include <stdlib.h>

#include "actors/events/events.h"
#include "actors/reminders/list_ops.h"
#include "actors/reminders/listed.h"
#include "actors/reminders/order.h"
#include "actors/reminders/role.h"
#include "actors/shared/packed_row.h"
#include "tests/support/world.h"

#define OWNER id_make(1000, 1, 1)
#define MEMBER id_make(1000, 1, 2)
enum { DUE_MS = 5, CROWD = 36 /* more than one step of a cleanup */ };

static struct rows *rows_of(struct world *world)
{
    return &world->replicas[0].rows.rows;
}

/* Returns the id of what the command has created. */
static struct id run(struct world *world, enum err expected, uint8_t op, struct id caller, const void *in)
{
    struct reply reply = {0};
    assert_int_equal(world_run(world, &reminders_kind, op, id_bytes(&caller), caller, in, &reply), expected);
    struct id made = reply.location;
    reply_close(&reply);
    return made;
}

static struct list_change membership(struct id list, const char *username)
{
    return (struct list_change){.set.has = 7, .id = list, .username = bytes_str(username), .account = MEMBER};
}

static struct id open_list(struct world *world, uint64_t seed)
{
    world_open(world, seed);
    world_account(world, OWNER, "owner");
    world_account(world, MEMBER, "member");
    return run(world, OK, LISTS_DO_CREATE, OWNER, &(struct list_change){.set.has = 1, .name = BYTES_LIT("list")});
}

/* The member joins, and writes due reminders for themselves. */
static void fill_list(struct world *world, struct id list, struct id *out, size_t count)
{
    struct list_change change = membership(list, "member");
    struct reminder_body body = {0};
    struct reminder times = {0};
    run(world, OK, LISTS_DO_PUT_MEMBER, OWNER, &change);
    run(world, OK, LISTS_DO_PUT_MEMBER, MEMBER, &change);
    SET(&times, due_at, DUE_MS);
    SET(&times, armed_at, DUE_MS);
    BODY_SET(&body, times, times);
    BODY_SET(&body, title, BYTES_LIT("title"));
    BODY_SET(&body, list, list);
    BODY_SET(&body, assignee, BYTES_LIT("member"));
    BODY_SET(&body, assignee_id, MEMBER);
    for (size_t i = 0; i < count; i++) {
        out[i] = run(world, OK, REMINDER_DO_CREATE, MEMBER, &body);
    }
}

static struct reminder load(struct world *world, struct id id)
{
    struct reminder r = {0};
    struct bytes packed;
    assert_int_equal(reminder_load(rows_of(world), id, &r, &packed), OK);
    return r;
}

static void clean(struct world *world, struct id list, struct id account)
{
    run(world, OK, LISTS_DO_CLEAN, OWNER, &(struct list_change){.set.has = 3, .id = list, .account = account});
}

static bool has_heard(struct world *world, struct id account, const char *text)
{
    struct buf events = {0};
    uint64_t cursor = 0;
    assert_int_equal(events_write(rows_of(world), account, &cursor, SIZE_MAX, &events), OK);
    bool is_found = events.len > 0 && memmem(events.ptr, events.len, text, strlen(text)) != NULL;
    buf_free(&events);
    return is_found;
}

static void test_access_ends_before_the_cleanup(void **unused)
{
    struct world world;
    struct id list = open_list(&world, 1), made[CROWD];
    struct list_change change = membership(list, "member");
    (void)unused;
    fill_list(&world, list, made, CROWD);
    run(&world, OK, LISTS_DO_DELETE_MEMBER, OWNER, &change);
    struct reminder last = load(&world, made[CROWD - 1]);
    assert_true(id_eq(last.assignee_id, MEMBER));
    assert_int_equal(reminder_role(rows_of(&world), &last, MEMBER), REMINDER_STRANGER);
    run(&world, ERR_CONFLICT, LISTS_DO_PUT_MEMBER, OWNER, &change);

    struct reminder_body edit = {0};
    BODY_SET(&edit, id, made[CROWD - 2]);
    BODY_SET(&edit, title, BYTES_LIT("secret"));
    edit.set.null = BODY_BIT(list);
    run(&world, OK, REMINDER_DO_PATCH, OWNER, &edit);
    assert_true(id_is_none(load(&world, edit.id).assignee_id));
    assert_true(has_heard(&world, OWNER, "secret") && !has_heard(&world, MEMBER, "secret"));

    for (int batch = 0; batch < 2; batch++) {
        struct due_item item = {made[CROWD - 3], load(&world, made[CROWD - 3]).version, DUE_MS, .due = DUE_MS};
        run(&world, OK, REMINDER_DO_FIRE, OWNER, &(struct reminder_fire){{.has = 1}, bytes_of(&item, sizeof item)});
    }
    assert_true(has_heard(&world, OWNER, "reminder.fired") && !has_heard(&world, MEMBER, "reminder.fired"));

    run(&world, OK, LISTS_DO_DELETE, OWNER, &(struct list_change){.set.has = 1, .id = list});
    clean(&world, list, (struct id){{0}});
    last = load(&world, last.id);
    assert_true(!reminder_is_listed(&last) && id_is_none(last.assignee_id) && id_is_none(last.author_id));
    clean(&world, list, MEMBER);
    assert_int_equal(list_cleanup_due(rows_of(&world)), INT64_MAX);
    world_close(&world);
}

static void test_an_invitation_that_was_overtaken(void **unused)
{
    (void)unused;
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        struct world world;
        struct reminder_list list;
        struct list_member member;
        struct list_change change = membership(open_list(&world, 1), "former-name");
        if (is_deleted) {
            world_end_account(&world, MEMBER);
        }
        run(&world, OK, LISTS_DO_PUT_MEMBER, OWNER, &change);
        while (world_deliver(&world, 10) > 0) {
        }
        assert_int_equal(list_load(rows_of(&world), NULL, change.id, &list), OK);
        assert_int_equal(list_find_member(&list, MEMBER, &member), !is_deleted);
        assert_true(is_deleted || bytes_is(member.username, "member"));
        world_close(&world);
    }
}

static void test_lost_rows_are_repaired(void **unused)
{
    uint64_t seed = test_seed("lists");
    (void)unused;
    for (int i = 0; i < test_runs(30); i++) {
        struct world world;
        struct id list = open_list(&world, seed + (uint64_t)i), made[3];
        fill_list(&world, list, made, ARRAY_LEN(made));
        world_lose_rows(&world);
        clean(&world, list, (struct id){{0}});
        assert_int_equal(list_cleanup_due(rows_of(&world)), INT64_MAX);
        assert_int_equal(lists_check(rows_of(&world)), OK);
        world_close(&world);
    }
}

/* ---- the cost of a page ---- */

/* Rows that count their reads. Writes append, and are sorted once, because an insert into the model is slow. */
struct bulk_rows {
    struct rows rows;
    struct model_rows *model;
    unsigned reads;
};

static struct rows *count_read(struct rows *rows)
{
    struct bulk_rows *bulk = container_of(rows, struct bulk_rows, rows);
    bulk->reads++;
    return &bulk->model->rows;
}

static enum err bulk_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    return rows_get(count_read(rows), table, key, out);
}

static enum err bulk_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key, struct bytes *value)
{
    return rows_seek_ge(count_read(rows), table, from, key, value);
}

static enum err bulk_lt(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key, struct bytes *value)
{
    return rows_seek_lt(count_read(rows), table, from, key, value);
}

static enum err bulk_put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    struct model_rows *model = container_of(rows, struct bulk_rows, rows)->model;
    if (model->len == model->cap) {
        model->cap *= 2;
        model->list = mem_realloc(model->list, model->cap * sizeof *model->list);
    }
    model->list[model->len++] = (struct model_row){table, bytes_of(mem_copy(key.ptr, key.len), key.len),
                                                   bytes_of(mem_copy(value.ptr, value.len), value.len)};
    return OK;
}

static int compare_rows(const void *left, const void *right)
{
    const struct model_row *a = left, *b = right;
    return a->table != b->table ? a->table - b->table : bytes_cmp(a->key, b->key);
}

/* Only the oldest 60 are open. */
static void add_reminders(struct bulk_rows *bulk, struct id list, int from, int to)
{
    struct arena arena = {0};
    for (int i = from; i < to; i++) {
        struct reminder r = {0};
        SET(&r, id, id_make(2000000 + i, 1, 0));
        SET(&r, owner, OWNER);
        SET(&r, list, list);
        SET(&r, due_at, i);
        SET(&r, completed, i >= 60);
        SET(&r, status, r.completed ? DONE : TODO);
        if (r.completed) {
            SET(&r, completed_at, i);
        }
        struct bytes packed = record_pack(&arena, reminder_fields, &r);
        struct listed_keys keys = listed_keys_of(&r);
        assert_int_equal(bulk_put(&bulk->rows, TABLE_REMINDER, id_bytes(&r.id), packed), OK);
        assert_int_equal(bulk_put(&bulk->rows, TABLE_LIST_ITEM, bytes_of(keys.keys, sizeof *keys.keys), BYTES_NONE),
                         OK);
        assert_int_equal(reminder_order.add(&bulk->rows, id_bytes(&r.id), packed), OK);
    }
    arena_close(&arena);
    qsort(bulk->model->list, bulk->model->len, sizeof *bulk->model->list, compare_rows);
}

static unsigned reads_of_page(struct world *world, struct bulk_rows *bulk, struct id list, const char *query)
{
    const struct op *op = kind_op(&reminders_kind, REMINDER_LIST);
    struct arena arena = {0};
    struct field_errors errors = {0};
    struct reply reply = {0};
    struct world_view view;
    char id[ID_TEXT_BYTES];
    void *in = arena_zalloc(&arena, op->in_size);
    id_format(list, id);
    assert_int_equal(field_decode_query(op->in, bytes_str(query), &arena, in, &errors), OK);
    assert_int_equal(field_decode_param(op->in, BYTES_LIT("list"), bytes_of(id, sizeof id), &arena, in, &errors), OK);
    world_look(&view, world, MEMBER, &arena);
    view.rows = &bulk->rows;
    view.ctx.partitions = 8; /* reading any other fails the test */
    bulk->reads = 0;
    assert_int_equal(op->query(&view.ctx, in, &reply), OK);
    assert_int_equal(reply.cursor.len > 0, strstr(query, "scope") == NULL);
    reply_close(&reply);
    arena_close(&arena);
    return bulk->reads;
}

static void test_a_page_of_10000_costs_what_one_of_1000_does(void **unused)
{
    static const struct rows_ops ops = {.get = bulk_get, .seek_ge = bulk_ge, .seek_lt = bulk_lt, .put = bulk_put};
    static const char *const queries[] = {"limit=50",
                                          "completed=false",
                                          "completed=false&sort=due",
                                          "completed=true&sort=completed",
                                          "scope=assigned&sort=due",
                                          "scope=ringing"};
    unsigned reads[ARRAY_LEN(queries)];
    struct world world;
    struct id list = open_list(&world, 1);
    struct bulk_rows bulk = {{&ops}, &world.replicas[0].rows, 0};
    (void)unused;
    fill_list(&world, list, NULL, 0);
    assert_int_equal(packed_row_put(&bulk.rows, TABLE_INDEX_STATE, bytes_of(&reminder_order.table, 1),
                                    index_state_fields, &(struct index_state){0}),
                     OK);
    add_reminders(&bulk, list, 0, 1000);
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        reads[i] = reads_of_page(&world, &bulk, list, queries[i]);
        print_message("%s: %u reads\n", queries[i], reads[i]);
    }
    add_reminders(&bulk, list, 1000, 10000);
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        assert_int_equal(reads_of_page(&world, &bulk, list, queries[i]), reads[i]);
    }
    model_rows_close(&world.replicas[0].rows);
    model_rows_close(&world.replicas[1].rows);
    buf_free(&world.touched);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_access_ends_before_the_cleanup),
                                       cmocka_unit_test(test_an_invitation_that_was_overtaken),
                                       cmocka_unit_test(test_lost_rows_are_repaired),
                                       cmocka_unit_test(test_a_page_of_10000_costs_what_one_of_1000_does)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
