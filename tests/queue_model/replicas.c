/* Runs commands on two replicas. */
#include "tests/queue_model/model.h"

int64_t ahead;          /* is wall_ms of now_ms */
unsigned known_in_step; /* world.known, for the parts of the model that get no world */

const char *const topic_names_of[TOPICS] = {"a", "b.wide", "c", "work"};
const char *const group_names_of[GROUPS] = {"one", "two", "three"};

bool chance(struct world *world, uint64_t one_in)
{
    return below(&world->random, one_in) == 0;
}

struct id user_id(int n)
{
    return id_make(1000, 1, (uint64_t)n + 1);
}

struct caller caller_of(int n)
{
    struct caller caller = {.role = n == ADMIN ? ROLE_ADMIN : n == NOBODY ? ROLE_NONE : ROLE_USER};
    if (n < USERS) {
        caller.account = user_id(n);
    }
    return caller;
}

int some_caller(struct world *world)
{
    return chance(world, 2) ? ADMIN : (int)below(&world->random, CALLERS);
}

/* ---- running commands ---- */

static enum err apply(struct world *world, int which, uint8_t tag, struct bytes key, struct caller caller,
                      struct bytes params, struct reply *reply)
{
    struct arena *arena = &world->arenas[which];
    const struct op *op = kind_op(&queue_kind, tag);
    arena_reset(arena);
    void *in = arena_zalloc(arena, op->in_size);
    assert_int_equal(field_unpack(op->in, params, in), OK);
    size_t rows_before = world->replicas[which].rows.len;
    struct command_context ctx = {.rows = &world->replicas[which].rows.rows,
                                  .arena = arena,
                                  .partition = 1,
                                  .partitions = 1,
                                  .key = key,
                                  .caller = caller,
                                  .now_ms = world->now,
                                  .wall_ms = world->now + ahead,
                                  .order_ms = world->now,
                                  .version = world->index,
                                  .known = world->known};
    enum err err = op->reduce(&ctx, in, reply);
    world->touched.len = 0;
    buf_add_bytes(&world->touched, buf_bytes(&ctx.touched));
    buf_free(&ctx.touched);
    assert_true(err == OK || world->replicas[which].rows.len == rows_before); /* what failed has written nothing */
    assert_true(err != ERR_CORRUPT && err != ERR_IO);
    return err;
}

void compare_replicas(const struct world *world)
{
    const struct model_rows *a = &world->replicas[0].rows, *b = &world->replicas[1].rows;
    assert_int_equal(a->len, b->len);
    for (size_t i = 0; i < a->len; i++) {
        assert_true(a->list[i].table == b->list[i].table && bytes_eq(a->list[i].key, b->list[i].key) &&
                    bytes_eq(a->list[i].value, b->list[i].value));
    }
}

void check_rows(struct world *world)
{
    arena_reset(&world->arenas[0]);
    assert_int_equal(queue_kind.check(&world->replicas[0].rows.rows, &world->arenas[0]), OK);
}

enum err run(struct world *world, uint8_t tag, int topic, int caller, const void *in, struct reply *reply)
{
    struct buf params = {0};
    struct reply second = {0};
    struct bytes key = bytes_str(topic < 0 ? "times" : topic_names_of[topic]);
    world->index++;
    field_pack(&params, kind_op(&queue_kind, tag)->in, in);
    enum err err = apply(world, 0, tag, key, caller_of(caller), buf_bytes(&params), reply);
    if (!world->alone) {
        assert_int_equal(apply(world, 1, tag, key, caller_of(caller), buf_bytes(&params), &second), err);
        assert_true(bytes_eq(buf_bytes(&reply->body), buf_bytes(&second.body)));
    }
    reply_close(&second);
    buf_free(&params);
    world->results[err]++;
    return err;
}

enum err run_coalesced(struct world *world, uint8_t tag, int topic, const struct buf *items, struct reply *reply)
{
    struct coalesced in = {0};
    FIELD_SET(coalesced_fields, &in, struct coalesced, items, buf_bytes(items));
    return run(world, tag, topic, ADMIN, &in, reply);
}

struct rows *rows_of(struct world *world)
{
    return &world->replicas[0].rows.rows;
}

bool topic_is(struct world *world, int topic, struct topic *out)
{
    return topic_find(rows_of(world), bytes_str(topic_names_of[topic]), out) == OK;
}

void queue_world_open(struct world *world, uint64_t seed, bool modelled)
{
    *world = (struct world){.now = 1800000000000, .known = 3, .modelled = modelled};
    random_init_seed(&world->random, seed);
    model_rows_init(&world->replicas[0].rows);
    model_rows_init_strict(&world->replicas[1].rows);
    struct buf names = {0};
    field_strings_begin(&names, 1);
    field_strings_add(&names, BYTES_LIT("elsewhere"));
    buf_add_bytes(&world->slip, routing_slip_make(buf_bytes(&names), &world->arenas[0]));
    const struct queue_message message = {.priority = PRIORITY_DEFAULT, .destinations = buf_bytes(&world->slip)};
    queue_message_add(&world->image, &message);
    buf_free(&names);
}

void queue_world_close(struct world *world)
{
    if (!world->alone) {
        compare_replicas(world);
    }
    for (int i = 0; i < 2; i++) {
        model_rows_close(&world->replicas[i].rows);
        arena_close(&world->arenas[i]);
    }
    buf_free(&world->touched);
    buf_free(&world->slip);
    buf_free(&world->image);
    free(world);
}
