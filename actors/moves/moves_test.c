/* Items that nobody has exported: they break no invariant, and touch no other community. */
#include <stdio.h>

#include "actors/events/activity.h"
#include "actors/files/files.h"
#include "actors/messages/messages.h"
#include "actors/moves/inner.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"
#include "tests/support/world.h"

enum { PEOPLE = 4, IDS = 6, CLOCK_MS = 2000000 /* later than the world's time */ };

struct model {
    struct world world;
    struct arena arena;
    struct buf people;
    struct id accounts[PEOPLE];
    struct id origin;
    struct move move;
    unsigned taken[11]; /* by the sort of item */
};

static const char *text_of(struct model *m, struct id id)
{
    char *text = arena_zalloc(&m->arena, ID_TEXT_BYTES + 1);
    id_format(id, text);
    return text;
}

/* Few, and the same for all sorts of things and all imports, so that they meet often. */
static struct id old_id(uint64_t n)
{
    return id_make(CLOCK_MS - 1000 + (int64_t)n, 7, n);
}

static const char *some_id(struct model *m)
{
    uint64_t n = below(&m->world.random, IDS + 1);
    return text_of(m, n == IDS ? m->origin : old_id(n));
}

/* The last one has no account. */
static const char *some_person(struct model *m)
{
    char *text = arena_alloc(&m->arena, 100);
    (void)snprintf(text, 100, "{\"id\":\"%s\",\"username\":\"x\"}",
                   text_of(m, old_id(below(&m->world.random, PEOPLE + 1))));
    return text;
}

static enum err run(struct model *m, enum moves_op op, const char *json, int64_t at)
{
    const struct field *fields = kind_op(&moves_kind, (uint8_t)op)->in;
    struct field_errors errors = {0};
    struct move_in in = {0};
    struct reply reply = {0};
    assert_int_equal(field_decode_json(fields, NULL, bytes_str(json), &m->arena, &in, &errors), OK);
    FIELD_SET(fields, &in, struct move_in, id, m->origin);
    FIELD_SET(fields, &in, struct move_in, people, buf_bytes(&m->people));
    if (op == MOVES_DO_ADD) {
        FIELD_SET(fields, &in, struct move_in, at, at);
    }
    enum err err = world_run(&m->world, &moves_kind, (uint8_t)op, id_bytes(&m->origin), (struct id){{0}}, &in, &reply);
    if (err == OK) {
        m->move = (struct move){0};
        assert_int_equal(field_unpack(move_fields, arena_copy(&m->arena, buf_bytes(&reply.body)), &m->move), OK);
    }
    reply_close(&reply);
    return err;
}

static enum err begin(struct model *m, const char *digest)
{
    char json[512];
    (void)snprintf(json, sizeof json,
                   "{\"digest\":\"%s\",\"space\":{\"name\":\"n\",\"description\":\"\",\"public\":true,\"clock_ms\":%d,"
                   "\"owner\":{\"id\":\"%s\"}}}",
                   digest, CLOCK_MS, text_of(m, old_id(0)));
    return run(m, MOVES_DO_BEGIN, json, 0);
}

#define AT "\"2030-01-01T00:00:00Z\""

static void make_item(struct model *m, unsigned sort, uint64_t step, struct buf *out)
{
    static const char *const types[] = {"text", "folder"};
    uint64_t bits = random_u64(&m->world.random);
    const char *a = some_id(m), *b = some_id(m), *c = some_id(m), *who = some_person(m);
    int coin = (int)(bits & 1), other = (int)(bits >> 1 & 1);
    switch (sort) {
    case 0:
        buf_printf(out, "\"role\":{\"id\":\"%s\",\"name\":\"r\",\"rights\":%d,\"position\":%d,\"from_ms\":0}", a,
                   64 + other, coin);
        return;
    case 1:
        buf_printf(out,
                   "\"channel\":{\"id\":\"%s\",\"type\":\"%s\",\"name\":\"c\",\"topic\":\"\",\"position\":0,\"from_"
                   "ms\":0,\"created_at\":" AT ",\"updated_at\":" AT ",",
                   a, types[bits % 5 == 0]);
        buf_printf(out, "%s%s%s", coin ? "\"parent\":\"" : "", coin ? b : "", coin ? "\"," : "");
        buf_printf(out, "\"overrides\":[{\"role\":\"%s\",\"allow\":%d,\"deny\":64,\"from_ms\":0,\"again_ms\":0}]}", c,
                   other ? 64 : 128);
        return;
    case 2:
    case 3:
        buf_printf(out,
                   "\"%s\":{\"who\":%s,\"nickname\":\"n%d\",\"roles\":[{\"role\":\"%s\"},{\"role\":\"%s\","
                   "\"restriction\":%s}]}",
                   sort == 2 ? "member" : "leaver", who, other, a, b, coin ? "true" : "false");
        return;
    case 4: buf_printf(out, "\"ban\":{\"who\":%s,\"reason\":\"\",\"created_at\":" AT "}", who); return;
    case 5:
        buf_printf(out,
                   "\"file\":{\"id\":\"%s\",\"channel\":\"%s\",\"name\":\"f\",\"type\":\"image/"
                   "png\",\"size\":%d,\"created_at\":" AT "}",
                   a, b, bits % 7 == 0);
        return;
    case 6: buf_add_str(out, "\"picture\":\"icon\""); return;
    case 7: buf_printf(out, "\"reaction\":{\"who\":%s,\"emoji\":\"%d\"}", who, coin); return;
    case 8:
        buf_printf(out, "\"seal\":{\"channel\":\"%s\",\"sealed_ms\":1,\"from_ms\":2,", a);
        buf_printf(out, "\"viewers\":[{\"role\":\"%s\",\"from_ms\":0}],\"path\":[{\"from_ms\":0,\"overrides\":[", b);
        buf_printf(out, "{\"role\":\"%s\",\"allow\":64,\"deny\":0,\"from_ms\":0,\"again_ms\":0}]}]}", c);
        return;
    default:
        buf_printf(out,
                   "\"message\":{\"id\":\"%s\",\"channel\":\"%s\",\"who\":%s,\"answered\":%s,\"pinned\":true,\"created_"
                   "at\":" AT ",",
                   text_of(m, old_id(step / 4)), a, who, some_person(m));
        buf_printf(out,
                   "\"text\":\"<@%s> "
                   "<@%s>\",\"mentions\":[{\"id\":\"%s\",\"username\":\"u\"},{\"id\":\"%s\",\"role\":\"r\"}]}",
                   b, c, b, c);
    }
}

/* Each is sent twice, as after a lost answer. */
static void add(struct model *m, unsigned sort, struct bytes item)
{
    struct buf json = {0};
    int64_t at = m->move.done;
    buf_printf(&json, "{\"digest\":\"d\",\"items\":[{%.*s}]}%c", (int)item.len, (const char *)item.ptr, 0);
    assert_int_equal(run(m, MOVES_DO_ADD, (const char *)json.ptr, at + 1), ERR_CONFLICT);
    assert_int_equal(run(m, MOVES_DO_ADD, (const char *)json.ptr, at), OK);
    bool taken = m->move.refused == OK;
    struct id file = m->move.file;
    size_t rows = m->world.replicas[0].rows.len;
    assert_int_equal(run(m, MOVES_DO_ADD, (const char *)json.ptr, at), OK);
    assert_int_equal(m->move.done, at + taken);
    assert_true(id_eq(m->move.file, file));
    assert_int_equal(!id_is_none(file), taken && sort == 5);
    assert_int_equal(m->world.replicas[0].rows.len, rows);
    m->taken[sort] += taken;
    buf_free(&json);
}

static void import_anything(struct model *m, struct id origin)
{
    struct rows *rows = &m->world.replicas[0].rows.rows;
    struct standing who;
    struct buf item = {0};
    m->origin = origin;
    assert_int_equal(begin(m, "d"), OK);
    assert_int_equal(begin(m, "another"), ERR_CONFLICT);
    for (uint64_t step = 0; step < 100; step++) {
        unsigned sort = (unsigned)below(&m->world.random, step < 30 ? 2 : 11);
        item.len = 0;
        make_item(m, sort, step, &item);
        add(m, sort, buf_bytes(&item));
        if (step % 5 == 4) { /* a break */
            assert_int_equal(begin(m, "d"), OK);
        }
    }
    assert_int_equal(standing_find(rows, NULL, m->move.space, m->accounts[0], &who), ERR_NOT_FOUND);
    add(m, 10, BYTES_LIT("\"end\":true"));
    assert_true(m->move.ended);
    assert_int_equal(standing_find(rows, NULL, m->move.space, m->accounts[0], &who), OK);
    buf_free(&item);
}

static void delete_all_of(struct model *m, struct id space)
{
    static const struct erase_in none;
    struct rows *rows = &m->world.replicas[0].rows.rows;
    struct space_ask ask = {0};
    struct reply reply = {0};
    FIELD_SET(space_ask_fields, &ask, struct space_ask, id, space);
    assert_int_equal(
        world_run(&m->world, &spaces_kind, SPACES_DO + SPACE_DELETE, id_bytes(&space), m->accounts[0], &ask, &reply),
        OK);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(world_run(&m->world, &spaces_kind, SPACES_DO_ERASE, BYTES_LIT("erase"), space, &none, &reply),
                         OK);
        assert_int_equal(
            world_run(&m->world, &messages_kind, MESSAGES_DO_ERASE, BYTES_LIT("erase"), space, &none, &reply), OK);
    }
    assert_true(spaces_erase_due(rows) == INT64_MAX && messages_erase_due(rows) == INT64_MAX);
    reply_close(&reply);
}

/* All rows, but for those that only say what happened. Arena memory. */
static struct bytes snapshot(struct model *m)
{
    const struct model_rows *rows = &m->world.replicas[0].rows;
    struct buf all = {0};
    for (size_t i = 0; i < rows->len; i++) {
        uint8_t table = rows->list[i].table;
        bool is_event = table == TABLE_ACTIVITY || table == TABLE_ACTIVITY_AGE || table == TABLE_ACTIVITY_HEAD;
        if (!is_event && table != TABLE_MOVE && table != TABLE_MOVE_SERIAL && table != TABLE_SEARCH_DUE &&
            table != TABLE_FILE_LOG) {
            buf_add(&all, &table, 1);
            buf_add_bytes(&all, rows->list[i].key);
            buf_add_bytes(&all, rows->list[i].value);
        }
    }
    struct bytes out = arena_copy(&m->arena, buf_bytes(&all));
    buf_free(&all);
    return out;
}

static void one_run(uint64_t seed, unsigned *taken)
{
    static const char *const names[PEOPLE] = {"ada", "ben", "cat", "dan"};
    struct model m = {0};
    world_open(&m.world, seed);
    for (unsigned i = 0; i < PEOPLE; i++) {
        struct move_match match = {0};
        m.accounts[i] = id_make(1, 1, i + 1);
        world_account(&m.world, m.accounts[i], names[i]);
        MOVE_SET(move_match, &match, id, old_id(i));
        MOVE_SET(move_match, &match, account, m.accounts[i]);
        MOVE_SET(move_match, &match, username, bytes_str(names[i]));
        field_objects_add(&m.people, move_match_fields, &match);
    }
    bool twins = seed % 2 == 1; /* the same items twice, whose times stay as they are: ids meet if anything lets them */
    m.world.now += twins ? CLOCK_MS : 0;
    random_init_seed(&m.world.random, seed);
    import_anything(&m, old_id(100));
    struct bytes before = snapshot(&m);
    random_init_seed(&m.world.random, twins ? seed : ~seed);
    import_anything(&m, old_id(101));
    assert_false(bytes_eq(snapshot(&m), before));
    delete_all_of(&m, m.move.space);
    assert_true(bytes_eq(snapshot(&m), before));
    assert_int_equal(begin(&m, "another"), OK); /* what was deleted can come again; and its owner goes meanwhile */
    world_end_account(&m.world, m.accounts[0]);
    for (size_t i = 0; i < ARRAY_LEN(m.taken); i++) {
        taken[i] += m.taken[i];
    }
    world_close(&m.world);
    arena_close(&m.arena);
    buf_free(&m.people);
}

static void test_any_items(void **state)
{
    (void)state;
    unsigned taken[11] = {0};
    for (int seed = 1; seed <= 3 || seed <= test_runs(6); seed++) {
        one_run((uint64_t)seed, taken);
    }
    for (size_t i = 0; i < ARRAY_LEN(taken); i++) {
        assert_true(taken[i] > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_any_items)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
