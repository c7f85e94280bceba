/* Whom messages tell, beside a plain model: people write in a channel of a community and name each other, everybody and
 * a role; they edit, read, come and go, get the role and lose it, and choose of what they want to be told. After each
 * step somebody looks into his inbox, and at what is unread. SEED chooses the steps, STEPS says how many. */
#include <stdlib.h>

#include "actors/backfill/backfill.h"
#include "actors/messages/inner.h"
#include "actors/shared/coalesced.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/notify.h"
#include "tests/support/world.h"

enum { PEOPLE = 4, EVERYONE = PEOPLE, MODS, NAMES, MESSAGES = 90, NOTHING_CHOSEN = -1 };
static const char *const names[NAMES] = {"amy", "bob", "cat", "dan", "everyone", "mods"};

struct m_message {
    struct id id;
    int author;
    bool gone, read[PEOPLE];
    int told[NAMES]; /* in which step; 0: it does not name them */
    int written;
};
struct model {
    struct world world;
    struct id space, channel, mods;
    struct m_message messages[MESSAGES];
    size_t len;
    int step, joined[PEOPLE], marked[PEOPLE], chosen[2 /* for the space, for the channel */][PEOPLE];
    size_t read[PEOPLE]; /* messages before this one */
    bool member[PEOPLE], is_mod[PEOPLE];
};

static struct id person(int n)
{
    return id_make(1000, 1, (uint64_t)n + 1);
}

static struct id id_of(const struct model *model, int name)
{
    return name == EVERYONE ? model->space : name == MODS ? model->mods : person(name);
}

static int some(struct model *model, int count)
{
    return (int)below(&model->world.random, (uint64_t)count);
}

/* ---- commands ---- */

static enum err run(struct model *model, const struct kind *kind, int op, struct id key, int who, const void *in,
                    struct id *out_location)
{
    struct reply reply = {0};
    model->world.now++; /* so nothing happens in the same millisecond */
    enum err err = world_run(&model->world, kind, (uint8_t)op, id_bytes(&key), person(who), in, &reply);
    if (out_location != NULL) {
        *out_location = reply.location;
    }
    reply_close(&reply);
    return err;
}

#define SPACES_RUN(op, who, in, out) \
    assert_int_equal(run(model, &spaces_kind, SPACES_DO + (op), model->space, who, in, out), OK)

static void join(struct model *model, int who)
{
    struct member_in in = {0};
    FIELD_SET(member_join_fields, &in, struct member_in, id, model->space);
    FIELD_SET(member_join_fields, &in, struct member_in, username, bytes_str(names[who]));
    SPACES_RUN(MEMBER_JOIN, who, &in, NULL);
    model->member[who] = true;
    model->joined[who] = model->step;
}

static void found(struct model *model)
{
    struct space_in space = {0};
    struct channel_in channel = {0};
    struct space_role_in role = {0};
    FIELD_SET(space_create_fields, &space, struct space_in, name, BYTES_LIT("Garden"));
    FIELD_SET(space_create_fields, &space, struct space_in, public, true);
    SPACES_RUN(SPACE_CREATE, 0, &space, &model->space);
    FIELD_SET(channel_create_fields, &channel, struct channel_in, id, model->space);
    FIELD_SET(channel_create_fields, &channel, struct channel_in, name, BYTES_LIT("general"));
    SPACES_RUN(CHANNEL_CREATE, 0, &channel, &model->channel);
    FIELD_SET(role_create_fields, &role, struct space_role_in, id, model->space);
    FIELD_SET(role_create_fields, &role, struct space_role_in, name, BYTES_LIT("mods"));
    FIELD_SET(role_create_fields, &role, struct space_role_in, rights, RIGHT_MENTION_ALL);
    SPACES_RUN(ROLE_CREATE, 0, &role, &model->mods);
    model->member[0] = true;
    for (int who = 1; who < PEOPLE; who++) {
        join(model, who);
    }
}

static void come_or_go(struct model *model)
{
    int who = 1 + some(model, PEOPLE - 1);
    struct space_ask in = {0};
    if (!model->member[who]) {
        join(model, who);
        return;
    }
    FIELD_SET(space_ask_fields, &in, struct space_ask, id, model->space);
    SPACES_RUN(MEMBER_LEAVE, who, &in, NULL);
    model->member[who] = model->is_mod[who] = false;
    model->chosen[0][who] = model->chosen[1][who] = NOTHING_CHOSEN;
}

static void change_role(struct model *model)
{
    int who = 1 + some(model, PEOPLE - 1);
    struct space_role_in in = {0};
    if (!model->member[who]) {
        return;
    }
    FIELD_SET(role_member_fields, &in, struct space_role_in, id, model->space);
    FIELD_SET(role_member_fields, &in, struct space_role_in, role, model->mods);
    FIELD_SET(role_member_fields, &in, struct space_role_in, member, person(who));
    SPACES_RUN(model->is_mod[who] ? ROLE_TAKE : ROLE_GIVE, 0, &in, NULL);
    model->is_mod[who] = !model->is_mod[who];
}

static void choose(struct model *model)
{
    int who = some(model, PEOPLE), channel = some(model, 2), *chosen = &model->chosen[channel][who];
    struct id id = channel ? model->channel : model->space;
    struct notify_in in = {0};
    struct space_ask none = {0};
    *chosen = some(model, 4) - 1;
    FIELD_SET(space_ask_fields, &none, struct space_ask, id, id);
    FIELD_SET(notify_put_fields, &in, struct notify_in, id, id);
    FIELD_SET(notify_put_fields, &in, struct notify_in, level, *chosen);
    enum err err = *chosen == NOTHING_CHOSEN ? run(model, &spaces_kind, SPACES_DO + NOTIFY_DELETE, id, who, &none, NULL)
                                             : run(model, &spaces_kind, SPACES_DO + NOTIFY_PUT, id, who, &in, NULL);
    assert_int_equal(err == OK, model->member[who]);
    *chosen = err == OK ? *chosen : NOTHING_CHOSEN;
}

/* A few names; whom the message names already was told of it then. */
static void name_some(struct model *model, struct m_message *message, struct buf *out)
{
    for (int n = 0; n < NAMES; n++) {
        struct mention mention = {0};
        int before = message->told[n];
        message->told[n] = some(model, 4) > 0 ? 0 : before > 0 ? before : model->step;
        FIELD_SET(mention_fields, &mention, struct mention, id, id_of(model, n));
        FIELD_SET(mention_fields, &mention, struct mention, username, bytes_str(names[n]));
        if (n >= EVERYONE) {
            FIELD_SET(mention_fields, &mention, struct mention, role, true);
        }
        if (message->told[n] > 0) {
            field_objects_add(out, mention_fields, &mention);
        }
    }
}

static bool may(const struct model *model, int who, const struct m_message *message)
{
    bool calls = message->told[EVERYONE] > 0 || message->told[MODS] > 0;
    return !calls || who == 0 || model->is_mod[who];
}

static void post(struct model *model)
{
    int who = some(model, PEOPLE);
    struct m_message made = {.author = who, .written = model->step};
    struct caller caller = {.account = person(who), .role = ROLE_USER};
    struct message_post in = {0};
    struct buf mentions = {0}, packed = {0}, items = {0};
    struct reply reply = {0};
    struct message message = {0};
    struct bytes part;
    enum err err;
    if (model->len == MESSAGES) {
        return;
    }
    name_some(model, &made, &mentions);
    POST_SET(&in, text, BYTES_LIT("new"));
    POST_SET(&in, author, bytes_str(names[who]));
    POST_SET(&in, mentions, buf_bytes(&mentions));
    field_pack(&packed, message_post_fields, &in);
    coalesced_add(&items, &caller, buf_bytes(&packed));
    struct coalesced all = {.set.has = 1, .items = buf_bytes(&items)};
    model->world.now++;
    assert_int_equal(world_run(&model->world, &messages_kind, MESSAGES_POST, id_bytes(&model->channel),
                               (struct id){{0}}, &all, &reply),
                     OK);
    struct bytes rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    assert_int_equal(err, !model->member[who] ? ERR_NOT_FOUND : may(model, who, &made) ? OK : ERR_FORBIDDEN);
    if (err == OK) {
        assert_int_equal(field_unpack(message_fields, part, &message), OK);
        made.id = message.id;
        model->messages[model->len++] = made;
        model->read[who] = model->len;
        model->marked[who] = model->step;
    }
    reply_close(&reply);
    buf_free(&items);
    buf_free(&packed);
    buf_free(&mentions);
}

static struct m_message *some_message(struct model *model)
{
    return &model->messages[some(model, (int)model->len)];
}

#define CHANGE(ptr, member, value) FIELD_SET(message_change_fields, ptr, struct message_in, member, value)
static void change(struct model *model, bool deletes)
{
    struct m_message *message = some_message(model), after = *message;
    struct message_in in = {0};
    struct buf mentions = {0};
    char text[16];
    CHANGE(&in, id, model->channel);
    CHANGE(&in, message, message->id);
    if (deletes) {
        CHANGE(&in, deleted, after.gone = true);
    } else {
        (void)snprintf(text, sizeof text, "%d", model->step);
        name_some(model, &after, &mentions);
        CHANGE(&in, text, bytes_str(text));
        CHANGE(&in, mentions, buf_bytes(&mentions));
    }
    bool there = (deletes || model->member[message->author]) && !message->gone;
    bool allowed = deletes || may(model, message->author, &after);
    assert_int_equal(run(model, &messages_kind, MESSAGES_DO_CHANGE, model->channel, message->author, &in, NULL),
                     !there    ? ERR_NOT_FOUND
                     : allowed ? OK
                               : ERR_FORBIDDEN);
    *message = there && allowed ? after : *message;
    buf_free(&mentions);
}

static void mark(struct model *model)
{
    int who = some(model, PEOPLE);
    size_t up_to = 1 + (size_t)some(model, (int)model->len);
    struct id_pair item = id_pair(model->channel, model->messages[up_to - 1].id);
    struct caller caller = {.account = person(who), .role = ROLE_USER};
    struct buf items = {0};
    coalesced_add(&items, &caller, id_pair_bytes(&item));
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    assert_int_equal(run(model, &messages_kind, MESSAGES_DO_READ, (struct id){{0}}, who, &in, NULL), OK);
    buf_free(&items);
    if (model->member[who] && up_to >= model->read[who]) { /* another device was not further */
        model->read[who] = up_to;
        model->marked[who] = model->step;
    }
}

/* ---- what the model says ---- */

static enum notify_level level_of(const struct model *model, int who)
{
    int level = model->chosen[1][who] != NOTHING_CHOSEN ? model->chosen[1][who] : model->chosen[0][who];
    return level == NOTHING_CHOSEN ? NOTIFY_ALL : (enum notify_level)level;
}

/* The first step that told him of the message; 0: none did. */
static int told(const struct model *model, const struct m_message *message, int who)
{
    int first = message->told[who];
    for (int role = EVERYONE; role <= MODS; role++) {
        int at = message->told[role];
        bool reaches = at > 0 && at >= model->joined[who] && (role == EVERYONE || model->is_mod[who]);
        first = reaches && (first == 0 || at < first) ? at : first;
    }
    return message->gone || message->author == who || !model->member[who] || first < model->joined[who] ? 0 : first;
}

struct entry {
    int at;
    const struct m_message *message;
};

static int newest_first(const void *a, const void *b)
{
    const struct entry *one = a, *other = b;
    return one->at != other->at ? other->at - one->at : other->message->written - one->message->written;
}

/* ---- what people find ---- */

static void look_into_inbox(struct model *model, struct query_context *ctx, int who)
{
    struct list_in in = {.limit = MESSAGES};
    struct entry wanted[MESSAGES];
    struct reply reply = {0};
    struct bytes item;
    size_t len = 0;
    for (size_t i = 0; i < model->len && level_of(model, who) != NOTIFY_NOTHING; i++) {
        int at = told(model, &model->messages[i], who);
        if (at > 0) {
            wanted[len++] = (struct entry){at, &model->messages[i]};
        }
    }
    qsort(wanted, len, sizeof *wanted, newest_first);
    assert_int_equal(messages_inbox_query(ctx, &in, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body);
    for (size_t i = 0; i < len; i++) {
        struct message found = {0};
        assert_true(field_objects_next(&rest, &item));
        assert_int_equal(field_unpack(message_fields, item, &found), OK);
        assert_true(id_eq(found.id, wanted[i].message->id));
    }
    assert_int_equal(rest.len, 0);
    reply_close(&reply);
}

static void look_at_unread(struct model *model, struct query_context *ctx, int who)
{
    struct read_in in = {.id = model->channel};
    struct reply reply = {0};
    struct unread found = {0};
    int64_t unread = 0, mentions = 0;
    for (size_t i = 0; i < model->len; i++) {
        const struct m_message *message = &model->messages[i];
        bool new = i >= model->read[who];
        int at = told(model, message, who);
        unread += new && message->written > model->joined[who] && !message->gone && message->author != who;
        mentions += at > 0 && (new || at > model->marked[who]);
    }
    enum err err = message_unread_query(ctx, &in, &reply);
    assert_int_equal(err, model->member[who] ? OK : ERR_NOT_FOUND);
    if (err == OK) {
        assert_int_equal(field_unpack(unread_fields, buf_bytes(&reply.body), &found), OK);
        assert_int_equal(found.unread, level_of(model, who) == NOTIFY_ALL ? unread : 0);
        assert_int_equal(found.mentions, level_of(model, who) == NOTIFY_NOTHING ? 0 : mentions);
    }
    reply_close(&reply);
}

static void look(struct model *model)
{
    int who = some(model, PEOPLE);
    struct arena arena = {0};
    struct reading reading = {{&arena,
                               {.account = person(who), .role = ROLE_USER},
                               model->world.now,
                               test_wall(model->world.now),
                               1,
                               reading_rows,
                               NULL},
                              &model->world.replicas[0].rows.rows};
    look_into_inbox(model, &reading.ctx, who);
    look_at_unread(model, &reading.ctx, who);
    arena_close(&arena);
}

/* The index begins late, as after an upgrade, and so also has to cover earlier choices. */
static void build_and_check_index(struct model *model)
{
    enum { BEGINS = 200 };
    struct backfill_step one = {{.has = 3}, notify_index.table, 1};
    if (model->step >= BEGINS && model->step < BEGINS + 2 * PEOPLE) {
        assert_true(err_status(run(model, &backfill_kind, BACKFILL_STEP, (struct id){{0}}, 0, &one, NULL)) < 500);
    }
    for (int who = 0; who < PEOPLE && model->step >= BEGINS + 2 * PEOPLE; who++) {
        struct id_pair key = id_pair(model->space, person(who));
        struct bytes value;
        enum err err = rows_get(&model->world.replicas[0].rows.rows, TABLE_NOTIFY_ALL, id_pair_bytes(&key), &value);
        assert_int_equal(err == OK, model->chosen[0][who] == NOTIFY_ALL || model->chosen[1][who] == NOTIFY_ALL);
    }
}

static void step(struct model *model)
{
    int dice = some(model, 100);
    model->step++;
    if (dice < 30 || model->len == 0) {
        post(model);
    } else if (dice < 65) {
        change(model, dice < 33);
    } else if (dice < 80) {
        mark(model);
    } else if (dice < 86) {
        come_or_go(model);
    } else if (dice < 93) {
        change_role(model);
    } else {
        choose(model);
    }
}

static void test_who_is_told_of_what(void **state)
{
    const char *steps = getenv("STEPS");
    (void)state;
    for (int left = steps != NULL ? atoi(steps) : 3000; left > 0;) {
        struct model *model = mem_zalloc(sizeof *model);
        world_open(&model->world, test_seed(__func__) + (uint64_t)left);
        memset(model->chosen, 0xff, sizeof model->chosen);
        for (int i = 0; i < PEOPLE; i++) {
            world_account(&model->world, person(i), names[i]);
        }
        found(model);
        for (int i = 0; i < 500 && left > 0; i++, left--) {
            step(model);
            look(model);
            build_and_check_index(model);
        }
        assert_true(model->world.results[ERR_FORBIDDEN] > 0);
        world_lose_rows(&model->world);
        world_close(&model->world);
        free(model);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_who_is_told_of_what)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
