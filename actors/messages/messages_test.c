/* Messages on walls beside a plain model: random commands of several people, who block each other now and then, and
 * after them what each of these finds in lists, in the public timeline and in his inbox, and has not read. SEED chooses
 * the commands, STEPS says how many. */
#include <stdlib.h>

#include "actors/auth/ask.h"
#include "actors/messages/inner.h"
#include "actors/people/people.h"
#include "actors/shared/coalesced.h"
#include "tests/support/world.h"

enum { PEOPLE = 4, MESSAGES = 4000, SIGNS = 3, NONCES = 40, NOBODY = -1 };
static const char *const names[PEOPLE] = {"amy", "bob", "cat", "dan"};
static const char *const signs[SIGNS] = {"+", "++", "heart"}; /* one begins like another */

struct m_message {
    struct id id;
    int wall; /* and author */
    int answered;
    uint64_t text;
    bool gone, hidden, pinned, names[PEOPLE], reacted[PEOPLE][SIGNS];
    unsigned written, named[PEOPLE]; /* when: an edit tells those whom it names anew */
};
struct model {
    struct world world;
    struct m_message messages[MESSAGES];
    size_t len;
    unsigned changes;
    struct id nonces[PEOPLE][NONCES];
    struct id read[PEOPLE][PEOPLE];  /* who, which wall */
    unsigned marked[PEOPLE][PEOPLE]; /* and when he said so */
    bool blocks[PEOPLE][PEOPLE];     /* who, whom */
};

static struct id person(int n)
{
    return id_make(1000, 1, (uint64_t)n + 1);
}

static int some(struct model *model, int count)
{
    return (int)below(&model->world.random, (uint64_t)count);
}

static bool shows(const struct m_message *message, int who)
{
    return !message->gone && (!message->hidden || message->wall == who);
}

static struct m_message *some_message(struct model *model)
{
    size_t newest = model->len < 30 ? model->len : 30;
    return &model->messages[model->len - 1 - below(&model->world.random, newest)];
}

static enum err run(struct model *model, uint8_t op, struct id key, int caller, const void *in)
{
    struct reply reply = {0};
    enum err err = world_run(&model->world, &messages_kind, op, id_bytes(&key), person(caller), in, &reply);
    reply_close(&reply);
    return err;
}

/* ---- random commands ---- */

static void add_mentions(struct model *model, struct m_message *message, struct buf *out)
{
    for (int n = 0; n < PEOPLE; n++) {
        struct mention mention = {0};
        message->names[n] = some(model, 4) == 0;
        FIELD_SET(mention_fields, &mention, struct mention, id, person(n));
        FIELD_SET(mention_fields, &mention, struct mention, username, bytes_str(names[n]));
        if (message->names[n]) {
            field_objects_add(out, mention_fields, &mention);
        }
    }
}

/* An item, and what is to come of it. */
static enum err make_post(struct model *model, int caller, int wall, struct m_message *out, struct buf *items,
                          int *out_nonce)
{
    struct message_post post = {0};
    struct buf mentions = {0}, packed = {0};
    struct caller who = {.account = person(caller), .role = ROLE_USER};
    const struct m_message *answered = model->len > 0 && some(model, 3) == 0 ? some_message(model) : NULL;
    *out = (struct m_message){.wall = wall, .answered = NOBODY, .text = random_u64(&model->world.random)};
    *out_nonce = some(model, NONCES);
    add_mentions(model, out, &mentions);
    POST_SET(&post, text, bytes_of(&out->text, sizeof out->text));
    POST_SET(&post, author, bytes_str(names[caller]));
    POST_SET(&post, mentions, buf_bytes(&mentions));
    if (*out_nonce > 0) {
        POST_SET(&post, nonce, bytes_of(out_nonce, sizeof *out_nonce));
    }
    if (answered != NULL) {
        bool quiet = some(model, 4) == 0;
        POST_SET(&post, reply_to, answered->id);
        POST_SET(&post, quiet, quiet);
        out->answered = quiet ? NOBODY : answered->wall;
    }
    field_pack(&packed, message_post_fields, &post);
    coalesced_add(items, &who, buf_bytes(&packed));
    buf_free(&packed);
    buf_free(&mentions);
    bool again = caller == wall && *out_nonce > 0 && !id_is_none(model->nonces[caller][*out_nonce]);
    return again                                                                      ? OK
           : caller != wall                                                           ? ERR_FORBIDDEN
           : answered != NULL && (answered->wall != wall || !shows(answered, caller)) ? ERR_INVALID_FIELDS
                                                                                      : OK;
}

static void took_post(struct model *model, int caller, int nonce, struct m_message *made, struct bytes part)
{
    struct message message = {0};
    struct id *known = &model->nonces[caller][nonce];
    assert_int_equal(field_unpack(message_fields, part, &message), OK);
    if (nonce > 0 && !id_is_none(*known)) {
        assert_true(id_eq(*known, message.id));
        return;
    }
    assert_true(bytes_eq(message.text, bytes_of(&made->text, sizeof made->text)));
    made->id = message.id;
    *known = nonce > 0 ? message.id : *known;
    assert_true(model->len < MESSAGES);
    made->written = ++model->changes;
    for (int n = 0; n < PEOPLE; n++) {
        made->named[n] = made->written;
    }
    model->messages[model->len++] = *made;
}

/* Several people at once: those who may not write do not disturb the others. */
static void post(struct model *model)
{
    enum { ITEMS = 3 };
    struct m_message made[ITEMS];
    int callers[ITEMS], nonces[ITEMS], wall = some(model, PEOPLE);
    enum err wanted[ITEMS], err;
    struct buf items = {0};
    struct reply reply = {0};
    struct id key = person(wall);
    struct bytes part;
    for (int i = 0; i < ITEMS; i++) {
        callers[i] = some(model, 3) == 0 ? some(model, PEOPLE) : wall;
        wanted[i] = make_post(model, callers[i], wall, &made[i], &items, &nonces[i]);
    }
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    assert_int_equal(
        world_run(&model->world, &messages_kind, MESSAGES_POST, id_bytes(&key), (struct id){{0}}, &in, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body);
    for (int i = 0; i < ITEMS; i++) {
        assert_true(coalesced_part(&rest, &err, &part));
        if (err == OK && wanted[i] == ERR_INVALID_FIELDS) { /* the one before it had the same nonce */
            assert_false(id_is_none(model->nonces[callers[i]][nonces[i]]));
        } else {
            assert_int_equal(err, wanted[i]);
        }
        if (err == OK) {
            took_post(model, callers[i], nonces[i], &made[i], part);
        }
    }
    reply_close(&reply);
    buf_free(&items);
}

#define CHANGE(ptr, member, value) FIELD_SET(message_change_fields, ptr, struct message_in, member, value)
static void change(struct model *model)
{
    struct m_message *message = some_message(model), after = *message;
    struct message_in in = {0};
    struct buf mentions = {0};
    int caller = some(model, 2) == 0 ? message->wall : some(model, PEOPLE);
    CHANGE(&in, id, person(message->wall));
    CHANGE(&in, message, message->id);
    switch (some(model, 4)) {
    case 0:
        after.text = random_u64(&model->world.random);
        add_mentions(model, &after, &mentions);
        model->changes++;
        for (int n = 0; n < PEOPLE; n++) {
            after.named[n] = message->names[n] ? message->named[n] : model->changes;
        }
        CHANGE(&in, text, bytes_of(&after.text, sizeof after.text));
        CHANGE(&in, mentions, buf_bytes(&mentions));
        break;
    case 1: CHANGE(&in, hidden, after.hidden = some(model, 2) == 0); break;
    case 2: CHANGE(&in, pinned, after.pinned = some(model, 2) == 0); break;
    default: CHANGE(&in, deleted, after.gone = true); break;
    }
    enum err err = run(model, MESSAGES_DO_CHANGE, person(message->wall), caller, &in);
    assert_int_equal(err, !shows(message, caller) ? ERR_NOT_FOUND : caller != message->wall ? ERR_FORBIDDEN : OK);
    if (err == OK) {
        *message = after;
    }
    buf_free(&mentions);
}

static void react(struct model *model)
{
    struct m_message *message = some_message(model);
    int caller = some(model, PEOPLE), sign = some(model, SIGNS);
    struct react_in in = {.set.has = field_bit(5) - 1,
                          .id = person(message->wall),
                          .message = message->id,
                          .emoji = bytes_str(signs[sign]),
                          .username = bytes_str(names[caller]),
                          .off = some(model, 2) == 0};
    enum err err = run(model, MESSAGES_DO_REACT, person(message->wall), caller, &in);
    assert_int_equal(err, shows(message, caller) ? OK : ERR_NOT_FOUND);
    if (err == OK && (in.off || !model->blocks[message->wall][caller])) {
        message->reacted[caller][sign] = !in.off;
    }
}

static void mark(struct model *model)
{
    const struct m_message *message = some_message(model);
    struct id_pair item = id_pair(person(message->wall), message->id);
    int caller = some(model, PEOPLE);
    struct caller who = {.account = person(caller), .role = ROLE_USER};
    struct buf items = {0};
    coalesced_add(&items, &who, id_pair_bytes(&item));
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    assert_int_equal(run(model, MESSAGES_DO_READ, (struct id){{0}}, caller, &in), OK);
    buf_free(&items);
    struct id *at = &model->read[caller][message->wall];
    if (memcmp(at->b, message->id.b, sizeof at->b) <= 0) {
        *at = message->id;
        model->marked[caller][message->wall] = model->changes;
    }
}

static void block(struct model *model)
{
    int who = some(model, PEOPLE), whom = some(model, PEOPLE);
    bool blocks = some(model, 2) == 0;
    struct pair_in in = {0};
    FIELD_SET(pair_in_fields, &in, struct pair_in, other, person(whom));
    FIELD_SET(pair_in_fields, &in, struct pair_in, action, blocks ? PAIR_BLOCK : PAIR_UNBLOCK);
    struct reply reply = {0};
    struct id key = person(who);
    model->world.now++;
    enum err err = world_run(&model->world, &people_kind, PEOPLE_PAIR, id_bytes(&key), key, &in, &reply);
    reply_close(&reply);
    model->blocks[who][whom] = err == OK ? blocks : model->blocks[who][whom]; /* who was forgotten is refused a while */
}

static void deliver_all(struct model *model)
{
    while (world_deliver(&model->world, 10) > 0) {
    }
}

static void erase(struct model *model)
{
    struct erase_in none = {0};
    assert_int_equal(run(model, MESSAGES_DO_ERASE, (struct id){{0}}, 0, &none), OK);
}

/* Nothing names him any more, but his account, what keeps him from coming back, how far others have read his wall, and
 * that the alarm of search is to look at it. */
static void look_for_traces(struct model *model, struct id who)
{
    const struct model_rows *rows = &model->world.replicas[0].rows;
    for (size_t i = 0; i < rows->len; i++) {
        const struct model_row *row = &rows->list[i];
        bool may = row->table == TABLE_ACCOUNT || row->table == TABLE_SESSION || row->table == TABLE_SPACE_GONE ||
                   row->table == TABLE_SPACE_GONE_AGE || row->table == TABLE_READ_MARKER ||
                   row->table == TABLE_SEARCH_DUE;
        bool found = memmem(row->key.ptr, row->key.len, who.b, sizeof who.b) != NULL ||
                     memmem(row->value.ptr, row->value.len, who.b, sizeof who.b) != NULL;
        if (found && !may) {
            fail_msg("a row of table %u names who was forgotten", row->table);
        }
    }
}

/* Everything of somebody is erased; his account stays, for he goes on. */
static void forget(struct model *model)
{
    int who = some(model, PEOPLE);
    struct id key = person(who);
    struct auth_forget in = {.set.has = 1, .account = key};
    struct auth_forgot out = {.more = true};
    deliver_all(model); /* nothing arrives any more at an account that is being deleted; this one stays */
    while (out.more) {
        struct reply reply = {0};
        model->world.now++; /* numbers of parcels are told apart by time */
        assert_int_equal(world_run(&model->world, &auth_kind, AUTH_FORGET, id_bytes(&key), key, &in, &reply), OK);
        out = (struct auth_forgot){0};
        assert_int_equal(field_unpack(auth_forgot_fields, buf_bytes(&reply.body), &out), OK);
        reply_close(&reply);
    }
    deliver_all(model);
    while (messages_erase_due(&model->world.replicas[0].rows.rows) == 0) {
        erase(model);
    }
    look_for_traces(model, key);
    for (size_t i = 0; i < model->len; i++) {
        struct m_message *message = &model->messages[i];
        message->gone = message->gone || message->wall == who;
        message->names[who] = false;
        message->answered = message->answered == who ? NOBODY : message->answered;
        memset(message->reacted[who], 0, sizeof message->reacted[who]);
    }
    memset(model->read[who], 0, sizeof model->read[who]);
    memset(model->marked[who], 0, sizeof model->marked[who]);
    for (int other = 0; other < PEOPLE; other++) {
        model->blocks[who][other] = model->blocks[other][who] = false;
    }
}

/* ---- what they find ---- */

enum list { WALL, PUBLIC, INBOX, PINS, LISTS };

static bool tells(const struct m_message *message, int who)
{
    return message->wall != who && (message->names[who] || message->answered == who);
}

static bool is_in(const struct model *model, const struct m_message *message, enum list list, int wall, int who)
{
    return shows(message, who) && !model->blocks[who][message->wall] && !model->blocks[message->wall][who] &&
           (list == PUBLIC  ? !message->hidden
            : list == INBOX ? tells(message, who)
                            : message->wall == wall && (list == WALL || message->pinned));
}

/* Not those of users whom the reader blocks, except on the reader's own wall. */
static unsigned count_reactions(const struct m_message *message, const bool *blocks)
{
    unsigned count = 0;
    for (int i = 0; i < PEOPLE * SIGNS; i++) {
        count += message->reacted[i / SIGNS][i % SIGNS] && !blocks[i / SIGNS];
    }
    return count;
}

static void compare(const struct m_message *wanted, const bool *blocks, struct bytes packed)
{
    struct message found = {0};
    struct bytes item;
    int64_t reactions = 0;
    assert_int_equal(field_unpack(message_fields, packed, &found), OK);
    assert_true(id_eq(found.id, wanted->id));
    assert_true(bytes_eq(found.text, bytes_of(&wanted->text, sizeof wanted->text)));
    assert_int_equal(found.pinned, wanted->pinned);
    assert_int_equal(found.hidden, wanted->hidden);
    while (field_objects_next(&found.reactions, &item)) {
        struct reaction_count count = {0};
        assert_int_equal(field_unpack(reaction_count_fields, item, &count), OK);
        reactions += count.count;
    }
    assert_int_equal(reactions, count_reactions(wanted, blocks));
}

static int newest_first(const void *a, const void *b)
{
    return memcmp((*(const struct m_message *const *)b)->id.b, (*(const struct m_message *const *)a)->id.b,
                  sizeof(struct id));
}

/* When he was told of it. */
static unsigned told_at(const struct m_message *message, int who)
{
    return message->answered == who ? message->written : message->named[who];
}

static int reader; /* into whose inbox somebody looks */
static int last_told_first(const void *a, const void *b)
{
    const struct m_message *one = *(const struct m_message *const *)a, *other = *(const struct m_message *const *)b;
    unsigned one_at = told_at(one, reader), other_at = told_at(other, reader);
    return (one_at < other_at) - (one_at > other_at);
}

static struct reading reading_of(struct model *model, int who, struct arena *arena)
{
    return (struct reading){{arena,
                             {.account = person(who), .role = ROLE_USER},
                             model->world.now,
                             test_wall(model->world.now),
                             1,
                             reading_rows},
                            &model->world.replicas[0].rows.rows};
}

/* What is unread, while that is not so much that the count gives up. */
static void look_at_unread(struct model *model)
{
    int who = some(model, PEOPLE), wall = some(model, PEOPLE);
    struct arena arena = {0};
    struct reply reply = {0};
    struct reading reading = reading_of(model, who, &arena);
    struct read_in in = {.id = person(wall)};
    struct id read = model->read[who][wall];
    struct unread found = {0};
    int unread = 0, mentions = 0, rows = 0;
    for (size_t i = 0; i < model->len; i++) {
        const struct m_message *message = &model->messages[i];
        bool later = memcmp(message->id.b, read.b, sizeof read.b) > 0;
        bool counts = wall != who && is_in(model, message, WALL, wall, who);
        rows += later;
        unread += counts && later;
        mentions += counts && tells(message, who) && (later || told_at(message, who) > model->marked[who][wall]);
    }
    assert_int_equal(message_unread_query(&reading.ctx, &in, &reply), OK);
    assert_int_equal(field_unpack(unread_fields, buf_bytes(&reply.body), &found), OK);
    assert_true(id_eq(found.message, read));
    if (rows < LIMIT_UNREAD_SCAN) {
        assert_int_equal(found.unread, unread < LIMIT_UNREAD ? unread : LIMIT_UNREAD);
        assert_int_equal(found.mentions, mentions < LIMIT_UNREAD ? mentions : LIMIT_UNREAD);
    }
    reply_close(&reply);
    arena_close(&arena);
}

static void look(struct model *model)
{
    static enum err (*const queries[LISTS])(struct query_context *, const void *, struct reply *) = {
        messages_list_query, messages_public_query, messages_inbox_query, messages_pins_query};
    static const struct m_message *wanted[MESSAGES];
    enum { LIMIT = 20 };
    enum list list = (enum list)some(model, LISTS);
    int who = some(model, PEOPLE), wall = some(model, PEOPLE);
    struct arena arena = {0};
    struct reply reply = {0};
    struct list_in in = {.id = person(wall), .limit = LIMIT};
    struct reading reading = reading_of(model, who, &arena);
    size_t len = 0;
    for (size_t i = 0; i < model->len; i++) {
        if (is_in(model, &model->messages[i], list, wall, who)) {
            wanted[len++] = &model->messages[i];
        }
    }
    reader = who;
    qsort(wanted, len, sizeof *wanted, list == INBOX ? last_told_first : newest_first);
    assert_int_equal(queries[list](&reading.ctx, &in, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), item;
    for (size_t i = 0; i < len && i < LIMIT; i++) {
        assert_true(field_objects_next(&rest, &item));
        compare(wanted[i], wanted[i]->wall == who ? (bool[PEOPLE]){0} : model->blocks[who], item);
    }
    assert_int_equal(rest.len, 0);
    reply_close(&reply);
    arena_close(&arena);
}

static void test_people_find_what_the_model_says(void **state)
{
    struct model *model = mem_zalloc(sizeof *model);
    const char *steps = getenv("STEPS");
    (void)state;
    world_open(&model->world, test_seed(__func__));
    for (int i = 0; i < PEOPLE; i++) {
        world_account(&model->world, person(i), names[i]);
    }
    post(model);
    while (model->len == 0) {
        post(model);
    }
    for (int left = steps != NULL ? atoi(steps) : 3000; left > 0 && model->len + 3 < MESSAGES; left--) {
        int what = some(model, 100);
        what < 25   ? post(model)
        : what < 50 ? change(model)
        : what < 75 ? react(model)
        : what < 85 ? mark(model)
                    : erase(model);
        if (some(model, 60) == 0) {
            model->world.now += LIMIT_MESSAGE_LOG_MS + 1; /* the log forgets */
        }
        if (some(model, 40) == 0) {
            block(model);
        }
        if (some(model, 200) == 0) {
            forget(model);
        }
        deliver_all(model);
        look(model);
        look_at_unread(model);
    }
    assert_true(model->world.results[ERR_FORBIDDEN] > 0 && model->world.results[ERR_NOT_FOUND] > 0);
    for (int i = 0; i < 20; i++) {
        world_lose_rows(&model->world);
    }
    world_close(&model->world);
    free(model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_people_find_what_the_model_says)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
