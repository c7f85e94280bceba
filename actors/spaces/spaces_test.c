/* Communities beside a plain model (tests/support/spaces_model.h): after each random operation one of the people looks
 * at everything. He must see, count and find what the model says he may, and nothing else. SEED chooses the operations,
 * RUNS says how many. */
#include "actors/auth/auth.h"
#include "actors/messages/messages.h"
#include "actors/shared/coalesced.h"
#include "tests/support/spaces_model.h"

/* ---- looking ---- */

/* What a query answers to him: the ids of a list, or of the one that is shown. */
struct seen {
    enum err err;
    struct id ids[64];
    size_t len;
    struct reply reply;
};

static struct seen look(struct model *m, struct arena *arena, int op, int who, const void *in)
{
    struct world_view view;
    const struct op *query = kind_op(&spaces_kind, (uint8_t)op);
    struct seen seen = {0};
    struct thing { /* all of them have their id first */
        struct fieldset set;
        struct id id;
    };
    static const struct field id_fields[] = {FIELD_ID(1, thing, id, 0), FIELDS_END};
    world_look(&view, &m->world, m->people[who], arena);
    seen.err = query->query(&view.ctx, in, &seen.reply);
    struct bytes body = buf_bytes(&seen.reply.body);
    while (seen.err == OK && (query->flags & OP_PAGE) != 0 && body.len > 0) {
        struct thing thing = {0};
        uint32_t len;
        memcpy(&len, body.ptr, sizeof len);
        assert_int_equal(field_unpack(id_fields, bytes_of(body.ptr + sizeof len, len), &thing), OK);
        assert_true(seen.len < ARRAY_LEN(seen.ids));
        seen.ids[seen.len++] = thing.id;
        body = bytes_of(body.ptr + sizeof len + len, body.len - sizeof len - len);
    }
    return seen;
}

static bool holds(const struct seen *seen, struct id id)
{
    for (size_t i = 0; i < seen->len; i++) {
        if (id_eq(seen->ids[i], id)) {
            return true;
        }
    }
    return false;
}

/* A list has exactly what it should: those of the things that are wanted. */
struct wanted {
    struct id ids[64];
    size_t len;
};

static void want(struct wanted *wanted, struct id id, bool is)
{
    wanted->ids[wanted->len] = id;
    wanted->len += is;
}

static void check_list(struct model *m, struct arena *arena, int op, int who, const void *in, enum err err,
                       const struct wanted *wanted)
{
    struct seen seen = look(m, arena, op, who, in);
    if (seen.err != err || (err == OK && seen.len != wanted->len)) {
        fail_msg("list %d of %d: error %d for %d, %zu for %zu", op, who, seen.err, err, seen.len, wanted->len);
    }
    for (size_t i = 0; i < wanted->len && err == OK; i++) {
        assert_true(holds(&seen, wanted->ids[i]));
    }
    reply_close(&seen.reply);
}

static void look_at_channels(struct model *m, struct arena *arena, const struct m_space *space, int who, enum err err)
{
    struct space_ask ask = {.set.has = 1, .id = space->id};
    struct caller caller = {.account = m->people[who], .role = ROLE_USER};
    struct wanted wanted = {.len = 0};
    for (int i = 0; i < CHANNELS; i++) {
        const struct m_channel *channel = &space->channels[i];
        struct channel_access access;
        unsigned rights = m_rights(space, channel, who);
        struct space_ask one = {.set.has = 1, .id = channel->id};
        if (id_is_none(channel->id)) {
            continue;
        }
        enum err opened = channel_access(&m->world.replicas[0].rows.rows, channel->id, &caller, &access);
        assert_int_equal(opened, rights != 0 ? OK : ERR_NOT_FOUND);
        assert_true(rights == 0 || (access.rights == rights && access.from_ms >= channel->from[who]));
        struct seen seen = look(m, arena, CHANNEL_GET, who, &one);
        assert_int_equal(seen.err, opened);
        reply_close(&seen.reply);
        want(&wanted, channel->id, rights != 0);
    }
    check_list(m, arena, CHANNEL_LIST, who, &ask, err, &wanted);
}

static void look_at_members(struct model *m, struct arena *arena, const struct m_space *space, int who, enum err err)
{
    struct list_members_in all = {.set.has = 1, .id = space->id}, some = all;
    struct wanted members = {.len = 0}, roles = {.len = 0}, bans = {.len = 0}, codes = {.len = 0};
    struct space_ask ask = {.set.has = 1, .id = space->id};
    struct list_of_space_in page = {.set.has = 1, .id = space->id};
    for (int i = 0; i < PEOPLE; i++) {
        want(&members, m->people[i], space->member[i]);
        want(&bans, m->people[i], space->banned[i]);
    }
    for (int i = 0; i < ROLES; i++) {
        want(&roles, space->roles[i].id, space->roles[i].live);
    }
    for (int i = 0; i < CODES; i++) {
        bool own = space->codes[i].by == who || m_may(space, who, RIGHT_MANAGE_SPACE);
        want(&codes, space->codes[i].id, space->codes[i].live && own);
    }
    PUT(list_members_fields, &some, list_members_in, q, BYTES_LIT("SOME")); /* all are called so */
    check_list(m, arena, MEMBER_LIST, who, &all, err, &members);
    check_list(m, arena, MEMBER_LIST, who, &some, err, &members);
    check_list(m, arena, ROLE_LIST, who, &ask, err, &roles);
    check_list(m, arena, INVITATION_LIST, who, &page, err, &codes);
    check_list(m, arena, BAN_LIST, who, &page,
               err != OK                                 ? err
               : m_may(space, who, RIGHT_MANAGE_MEMBERS) ? OK
                                                         : ERR_FORBIDDEN,
               &bans);
    struct seen audit = look(m, arena, AUDIT_LIST, who, &page);
    assert_true((audit.err == OK) == m_may(space, who, RIGHT_MANAGE_SPACE));
    reply_close(&audit.reply);
}

static void look_at_space(struct model *m, struct arena *arena, const struct m_space *space, int who)
{
    struct space_ask ask = {.set.has = 1, .id = space->id};
    struct space shown = {0};
    int64_t members = 0;
    bool member = space->live && space->member[who], known = m_knows(space, who);
    struct seen seen = look(m, arena, SPACE_GET, who, &ask);
    assert_int_equal(seen.err, known ? OK : ERR_NOT_FOUND);
    for (int i = 0; i < PEOPLE; i++) {
        members += space->member[i];
    }
    if (known) {
        assert_int_equal(field_unpack(space_fields, buf_bytes(&seen.reply.body), &shown), OK);
        assert_int_equal(shown.members, members);
        assert_int_equal(shown.rights, m_rights(space, NULL, who));
    }
    reply_close(&seen.reply);
    enum err err = member ? OK : known ? ERR_FORBIDDEN : ERR_NOT_FOUND;
    look_at_channels(m, arena, space, who, err);
    look_at_members(m, arena, space, who, err);
}

static void look_at_everything(struct model *m, int who)
{
    struct arena arena = {0};
    struct list_spaces_in own = {0};
    struct discover_in discover = {0};
    struct wanted mine = {.len = 0}, public = {.len = 0};
    for (int i = 0; i < SPACES; i++) {
        const struct m_space *space = &m->spaces[i];
        if (!id_is_none(space->id)) {
            look_at_space(m, &arena, space, who);
        }
        want(&mine, space->id, space->live && space->member[who]);
        want(&public, space->id, space->live && space->public);
    }
    check_list(m, &arena, SPACE_LIST, who, &own, OK, &mine);
    check_list(m, &arena, SPACE_DISCOVER, who, &discover, OK, &public);
    PUT(discover_fields, &discover, discover_in, q, BYTES_LIT("PACE"));
    check_list(m, &arena, SPACE_DISCOVER, who, &discover, OK, &public);
    arena_close(&arena);
}

/* ---- the tests ---- */

static bool is_table_empty(struct model *m, uint8_t table)
{
    struct bytes key, value;
    return rows_seek_ge(&m->world.replicas[0].rows.rows, table, BYTES_NONE, &key, &value) == ERR_NOT_FOUND;
}

/* Each operation was done, and was refused. */
static bool is_all_tried(const struct model *m)
{
    static const int ops[] = {SPACE_PATCH,  SPACE_DELETE, CHANNEL_CREATE,    CHANNEL_PATCH,     CHANNEL_DELETE,
                              OVERRIDE_PUT, MEMBER_JOIN,  MEMBER_LEAVE,      MEMBER_PATCH,      MEMBER_REMOVE,
                              ROLE_CREATE,  ROLE_PATCH,   ROLE_DELETE,       ROLE_GIVE,         ROLE_TAKE,
                              BAN_PUT,      BAN_DELETE,   INVITATION_CREATE, INVITATION_ACCEPT, INVITATION_DELETE};
    for (size_t i = 0; i < ARRAY_LEN(ops); i++) {
        if (m->done[ops[i]] == 0 || m->refused[ops[i]] == 0) {
            return false;
        }
    }
    return true;
}

static void test_nobody_sees_or_does_what_he_may_not(void **state)
{
    (void)state;
    struct model *m = calloc(1, sizeof *m);
    model_open(m, test_seed(__func__));
    for (int i = 0; i < test_runs(4000) || (!is_all_tried(m) && i < test_runs(40000)); i++) {
        model_step(m);
        look_at_everything(m, pick(m, PEOPLE));
    }
    assert_true(is_all_tried(m));
    for (int who = 0; who < PEOPLE; who++) { /* with the last of them everything goes */
        model_replace_person(m, who);
    }
    while (!is_table_empty(m, TABLE_SPACE_ERASE)) {
        model_erase_some(m);
    }
    for (uint8_t table = TABLE_SPACE; table <= TABLE_SPACE_DIRECT; table++) {
        bool stays = table == TABLE_CHANNEL_ERASED || table == TABLE_SPACE_GONE || table == TABLE_SPACE_GONE_AGE;
        assert_true(stays || is_table_empty(m, table));
    }
    assert_true(is_table_empty(m, TABLE_SPACE_LEFT) && is_table_empty(m, TABLE_SPACE_LEFT_BY));
    world_close(&m->world);
    free(m);
}

static void post_as_owner(struct model *m, const struct m_channel *channel)
{
    struct message_post post = {0};
    struct buf packed = {0}, items = {0};
    struct reply reply = {0};
    POST_SET(&post, text, BYTES_LIT("text"));
    POST_SET(&post, author, BYTES_LIT("someone"));
    field_pack(&packed, message_post_fields, &post);
    coalesced_add(&items, &(struct caller){.account = m->people[0], .role = ROLE_USER}, buf_bytes(&packed));
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    assert_int_equal(
        world_run(&m->world, &messages_kind, MESSAGES_POST, id_bytes(&channel->id), (struct id){{0}}, &in, &reply), OK);
    reply_close(&reply);
    buf_free(&packed);
    buf_free(&items);
}

/* In short rounds, because random changes soon leave no manager. The model checks each step (m_check_grants). */
static void test_nobody_grants_more_than_they_have(void **state)
{
    (void)state;
    struct model *m = calloc(1, sizeof *m);
    uint64_t seed = test_seed(__func__);
    unsigned excessive = 0;
    for (int round = 0; round < test_runs(30) || excessive == 0; round++) {
        assert_true(excessive > 0 || round < 1000);
        model_open(m, seed * 1000 + (uint64_t)round);
        model_appoint_managers(m);
        for (int step = 0; step < 100; step++) {
            const struct m_channel *channel = &m->spaces[0].channels[step % CHANNELS];
            if (channel->live && !channel->folder && (step < CHANNELS || chance(m, 8))) {
                post_as_owner(m, channel);
            }
            model_step_grants(m);
        }
        excessive += m->excessive;
        world_close(&m->world);
    }
    free(m);
}

/* Whose account was lost comes with another one. */
static void bring_back(struct model *m)
{
    for (int who = 0; who < PEOPLE; who++) {
        struct account account;
        if (account_find(&m->world.replicas[0].rows.rows, m->people[who], &account) != OK) {
            model_replace_person(m, who);
        }
    }
}

static void test_after_damage_the_rest_fits_together(void **state)
{
    (void)state;
    struct model *m = calloc(1, sizeof *m);
    model_open(m, test_seed(__func__));
    m->damaged = true;
    /* Damage may take what these need, now and then for long. */
    for (int i = 0; i < test_runs(1500) || m->done[CHANNEL_CREATE] == 0 || m->done[MEMBER_JOIN] == 0; i++) {
        assert_true(i < 100000);
        model_step(m);
        if (chance(m, 20)) {
            world_lose_rows(&m->world);
            bring_back(m);
        }
    }
    world_close(&m->world);
    free(m);
}

/* As if the space had these counts. */
static enum err run_with(struct model *m, struct id space, const struct space_state *state, int op, int who,
                         const void *in)
{
    enum err err = OK;
    for (int i = 0; i < 2; i++) {
        struct arena arena = {0};
        struct reply reply = {0};
        struct command_context ctx = {.rows = &m->world.replicas[i].rows.rows,
                                      .arena = &arena,
                                      .partition = 1,
                                      .partitions = 1,
                                      .caller = {m->people[who], {{0}}, ROLE_USER},
                                      .order_ms = m->world.now + 1};
        assert_int_equal(packed_row_put(ctx.rows, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, state), OK);
        err = kind_op(&spaces_kind, (uint8_t)(SPACES_DO + op))->reduce(&ctx, in, &reply);
        if (err == ERR_LIMIT_REACHED) {
            assert_string_equal(ctx.limit_detail, op == BAN_PUT ? "A community can have at most 10000 bans"
                                                                : "A community can have at most 100000 members");
        }
        buf_free(&ctx.touched);
        reply_close(&reply);
        arena_close(&arena);
    }
    return err;
}

static void test_there_is_a_most_of_members_and_bans(void **state)
{
    (void)state;
    struct model *m = calloc(1, sizeof *m);
    struct space_in space = {0};
    struct space_state counts = {0};
    struct member_in join = {0};
    struct ban_in ban = {0};
    struct reply reply = {0};
    model_open(m, test_seed(__func__));
    PUT(space_create_fields, &space, space_in, name, BYTES_LIT("space"));
    PUT(space_create_fields, &space, space_in, public, true);
    assert_int_equal(
        world_run(&m->world, &spaces_kind, SPACES_DO + SPACE_CREATE, BYTES_LIT("any"), m->people[0], &space, &reply),
        OK);
    struct id id = reply.location;
    reply_close(&reply);
    assert_int_equal(record_load(&m->world.replicas[0].rows.rows, NULL, TABLE_SPACE_STATE, id_bytes(&id),
                                 space_state_fields, &counts),
                     OK);
    PUT(member_join_fields, &join, member_in, id, id);
    PUT(ban_put_fields, &ban, ban_in, id, id);
    PUT(ban_put_fields, &ban, ban_in, member, m->people[2]);
    for (int room = 0; room < 2; room++) {
        enum err wanted = room == 0 ? ERR_LIMIT_REACHED : OK;
        STATE_SET(&counts, members, LIMIT_SPACE_MEMBERS - room);
        STATE_SET(&counts, bans, LIMIT_SPACE_BANS - room);
        assert_int_equal(run_with(m, id, &counts, MEMBER_JOIN, 1, &join), wanted);
        assert_int_equal(run_with(m, id, &counts, BAN_PUT, 0, &ban), wanted);
    }
    world_close(&m->world);
    free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_nobody_sees_or_does_what_he_may_not),
                                       cmocka_unit_test(test_nobody_grants_more_than_they_have),
                                       cmocka_unit_test(test_there_is_a_most_of_members_and_bans),
                                       cmocka_unit_test(test_after_damage_the_rest_fits_together)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
