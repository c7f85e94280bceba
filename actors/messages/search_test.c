/* Search beside a plain scan: random messages, edits, deletions and changes of rights in a community, and after them
 * what everybody finds in a channel and in all channels: what the lists show him, as far as it has the words. SEED
 * chooses the commands, STEPS says how many. */
#include "actors/messages/inner.h"
#include "actors/messages/search.h"

#include "actors/auth/ask.h"
#include "actors/shared/coalesced.h"
#include "actors/spaces/ask.h"
#include "node/base/walk.h"
#include "node/base/words.h"
#include "tests/support/world.h"

enum { PEOPLE = 3, CHANNELS = 3, WORDS = 9, VARIANTS = 3, FOUND_MOST = 5000 };
#define LINK "https://example.org"
enum { WANTS_LINK = 1U << WORDS };
static const char *const names[PEOPLE] = {"amy", "bob", "cat"};
/* Those of a line are the same to a search. The first three are the names of the people. */
static const char *const words[WORDS][VARIANTS] = {{"amy", "AMY", "amy!"},
                                                   {"bob", "Bob", "(bob)"},
                                                   {"cat", "cat.", "çat"},
                                                   {"école", "ecole", "ECOLE"},
                                                   {"garden", "Garden", "gardén"},
                                                   {"上海", "在上海东边", "上海。"},
                                                   {"ß", "ss", "SS"},
                                                   {"🍅", "🍅🍅", "x🍅"},
                                                   {"Łódź", "lodz", "łódź,"}};

struct finding {
    struct id channel, id, author;
};
struct findings {
    struct finding list[FOUND_MOST];
    size_t len;
};
struct model {
    struct world world;
    struct id people[PEOPLE], space, channels[CHANNELS];
    struct findings found, scanned;
    unsigned sealed, matches;
};

static int some(struct model *model, int count)
{
    return (int)below(&model->world.random, (uint64_t)count);
}

static enum err run(struct model *model, const struct kind *kind, int op, struct id caller, struct id key,
                    const void *in, struct id *out_id)
{
    struct reply reply = {0};
    enum err err = world_run(&model->world, kind, (uint8_t)op, id_bytes(&key), caller, in, &reply);
    if (out_id != NULL) {
        *out_id = reply.location;
    }
    reply_close(&reply);
    return err;
}

/* ---- a community ---- */

static void found(struct model *model)
{
    struct space_in space = {0};
    struct member_in join = {0};
    for (int i = 0; i < PEOPLE; i++) {
        model->people[i] = id_make(1000, 1, (uint64_t)i + 1);
        world_account(&model->world, model->people[i], names[i]);
    }
    FIELD_SET(space_create_fields, &space, struct space_in, name, BYTES_LIT("Garden"));
    FIELD_SET(space_create_fields, &space, struct space_in, public, true);
    assert_int_equal(
        run(model, &spaces_kind, SPACES_DO + SPACE_CREATE, model->people[0], (struct id){{0}}, &space, &model->space),
        OK);
    for (int i = 0; i < CHANNELS; i++) {
        struct channel_in channel = {0};
        FIELD_SET(channel_create_fields, &channel, struct channel_in, id, model->space);
        FIELD_SET(channel_create_fields, &channel, struct channel_in, name, BYTES_LIT("general"));
        assert_int_equal(run(model, &spaces_kind, SPACES_DO + CHANNEL_CREATE, model->people[0], model->space, &channel,
                             &model->channels[i]),
                         OK);
    }
    FIELD_SET(member_join_fields, &join, struct member_in, id, model->space);
    for (int i = 1; i < PEOPLE; i++) {
        FIELD_SET(member_join_fields, &join, struct member_in, username, bytes_str(names[i]));
        assert_int_equal(run(model, &spaces_kind, SPACES_DO + MEMBER_JOIN, model->people[i], model->space, &join, NULL),
                         OK);
    }
}

/* Closes a channel to all but its owner, or opens it: from then on. */
static void change_rights(struct model *model)
{
    struct override_in in = {0};
    FIELD_SET(override_put_fields, &in, struct override_in, id, model->channels[some(model, CHANNELS)]);
    FIELD_SET(override_put_fields, &in, struct override_in, role, model->space);
    FIELD_SET(override_put_fields, &in, struct override_in, deny, some(model, 3) == 0 ? RIGHT_VIEW : 0);
    assert_int_equal(run(model, &spaces_kind, SPACES_DO + OVERRIDE_PUT, model->people[0], in.id, &in, NULL), OK);
}

/* ---- messages ---- */

/* A few known words, and now and then many others, which fill a block soon. */
static void add_text(struct model *model, struct buf *out)
{
    for (int i = 1 + some(model, 5); i > 0; i--) {
        buf_add_str(out, words[some(model, WORDS)][some(model, VARIANTS)]);
        buf_add_char(out, ' ');
    }
    if (some(model, 4) == 0) {
        buf_add_str(out, LINK " ");
    }
    for (int i = some(model, 4) == 0 ? some(model, 400) : 0; i > 0; i--) {
        buf_printf(out, "n%d ", some(model, 100000));
    }
}

/* The text names somebody by his id. */
static void add_mention(struct model *model, struct buf *text, struct buf *mentions)
{
    struct mention mention = {0};
    char id[ID_TEXT_BYTES];
    int who = some(model, PEOPLE);
    FIELD_SET(mention_fields, &mention, struct mention, id, model->people[who]);
    FIELD_SET(mention_fields, &mention, struct mention, username, bytes_str(names[who]));
    field_objects_add(mentions, mention_fields, &mention);
    id_format(mention.id, id);
    buf_printf(text, "<@%.*s>", ID_TEXT_BYTES, id);
}

static void write(struct model *model)
{
    struct id channel = model->channels[some(model, CHANNELS)];
    struct buf items = {0}, text = {0}, mentions = {0}, packed = {0};
    for (int i = 1 + some(model, 12); i > 0; i--) {
        struct message_post post = {0};
        struct caller who = {.account = model->people[some(model, PEOPLE)], .role = ROLE_USER};
        text.len = mentions.len = packed.len = 0;
        add_text(model, &text);
        if (some(model, 4) == 0) {
            add_mention(model, &text, &mentions);
        }
        POST_SET(&post, text, buf_bytes(&text));
        POST_SET(&post, author, BYTES_LIT("somebody"));
        POST_SET(&post, mentions, buf_bytes(&mentions));
        field_pack(&packed, message_post_fields, &post);
        coalesced_add(&items, &who, buf_bytes(&packed));
    }
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    assert_int_equal(run(model, &messages_kind, MESSAGES_POST, (struct id){{0}}, channel, &in, NULL), OK);
    buf_free(&items);
    buf_free(&text);
    buf_free(&mentions);
    buf_free(&packed);
}

#define CHANGE(ptr, member, value) FIELD_SET(message_change_fields, ptr, struct message_in, member, value)
/* Some of them may not. */
static void change(struct model *model)
{
    struct message_in in = {0};
    struct buf text = {0};
    if (model->scanned.len == 0) {
        return;
    }
    const struct finding *one = &model->scanned.list[some(model, (int)model->scanned.len)];
    CHANGE(&in, id, one->channel);
    CHANGE(&in, message, one->id);
    switch (some(model, 4)) {
    case 0: CHANGE(&in, deleted, true); break;
    case 1: CHANGE(&in, hidden, some(model, 2) == 0); break;
    default:
        add_text(model, &text);
        CHANGE(&in, text, buf_bytes(&text));
        CHANGE(&in, mentions, BYTES_NONE);
    }
    struct id caller = some(model, 4) == 0 ? model->people[some(model, PEOPLE)] : one->author;
    (void)run(model, &messages_kind, MESSAGES_DO_CHANGE, caller, one->channel, &in, NULL);
    buf_free(&text);
}

/* What the leader's alarm does, up to `most` times. Messages are changed between its look and its command. */
static void seal(struct model *model, int most)
{
    struct arena arena = {0};
    model->world.now += LIMIT_SEARCH_SEAL_MS;
    while (most-- > 0) {
        struct seal_in in;
        const bool has_content = some(model, 3) > 0; /* or as release 0.8.0 did */
        enum err err =
            search_next_seal(&model->world.replicas[0].rows.rows, model->world.now, has_content, &arena, &in);
        if (err == ERR_NOT_FOUND) {
            break;
        }
        assert_int_equal(err, OK);
        for (int i = some(model, 8); i > 0; i--) {
            change(model);
        }
        err = run(model, &messages_kind, MESSAGES_DO_SEAL, (struct id){{0}}, (struct id){{0}}, &in, NULL);
        assert_true(err == OK || err == ERR_CONFLICT); /* the log may have dropped its last message */
        model->sealed += !id_is_none(in.last);
    }
    arena_close(&arena);
}

/* As after an upgrade of utf8proc: the hashes of all blocks say nothing any more. */
static void grow_old(struct model *model)
{
    const uint8_t old_version[4] = {0};
    struct buf row = {0};
    for (int i = 0; i < 2; i++) {
        struct rows *rows = &model->world.replicas[i].rows.rows;
        struct walk walk = walk_of(rows, TABLE_SEARCH_BLOCK, BYTES_NONE);
        struct bytes key, value;
        while (walk_next(&walk, &key, &value) == OK) {
            struct search_block block;
            assert_int_equal(search_block_read(value, &block), OK);
            row.len = 0;
            buf_add_bytes(&row, value);
            memcpy(row.ptr, old_version, sizeof old_version);
            memset(row.ptr + (row.len - block.entries.len), 0, block.entries.len);
            assert_int_equal(rows_put(rows, TABLE_SEARCH_BLOCK, walk_key(&walk), buf_bytes(&row)), OK);
        }
        assert_int_equal(
            rows_put(rows, TABLE_SEARCH_RENEWED, search_renewed_key, bytes_of(old_version, sizeof old_version)), OK);
    }
    buf_free(&row);
}

static void check_renewed(struct model *model)
{
    struct walk walk = walk_of(&model->world.replicas[0].rows.rows, TABLE_SEARCH_BLOCK, BYTES_NONE);
    struct bytes key, value;
    while (walk_next(&walk, &key, &value) == OK) {
        struct search_block block;
        assert_int_equal(search_block_read(value, &block), OK);
        assert_int_equal(block.version, words_version());
    }
}

/* ---- what is found ---- */

static bool has_word(struct bytes text, int word)
{
    struct bytes rest = text, part;
    while ((part = bytes_cut(&rest, ' ')).len > 0) {
        for (int i = 0; i < VARIANTS; i++) {
            if (bytes_is(part, words[word][i])) {
                return true;
            }
        }
    }
    return false;
}

/* A mention is seen as a name. */
static bool mentions_word(const struct message *message, int word)
{
    struct bytes rest = message->mentions, item;
    while (word < PEOPLE && field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        assert_int_equal(field_unpack(mention_fields, item, &mention), OK);
        if (bytes_is(mention.username, names[word])) {
            return true;
        }
    }
    return false;
}

/* Adds a page to the list. wanted: bits of words that a message must have. Returns whether there are more pages. */
static bool take_page(struct reply *reply, unsigned wanted, struct buf *cursor, struct findings *out)
{
    struct bytes rest = buf_bytes(&reply->body), item;
    while (field_objects_next(&rest, &item)) {
        struct message message = {0};
        bool has = true;
        assert_int_equal(field_unpack(message_fields, item, &message), OK);
        for (int word = 0; word < WORDS; word++) {
            has = has && ((wanted & 1U << word) == 0 || has_word(message.text, word) || mentions_word(&message, word));
        }
        if (has &&
            ((wanted & WANTS_LINK) == 0 || memmem(message.text.ptr, message.text.len, LINK, strlen(LINK)) != NULL)) {
            assert_true(out->len < FOUND_MOST);
            out->list[out->len++] = (struct finding){message.channel, message.id, message.author_id};
        }
    }
    cursor->len = 0;
    buf_add_bytes(cursor, buf_bytes(&reply->cursor));
    reply_close(reply);
    *reply = (struct reply){0};
    return cursor->len > 0;
}

static int newest_first(const void *a, const void *b)
{
    return memcmp(((const struct finding *)b)->id.b, ((const struct finding *)a)->id.b, sizeof(struct id));
}

static void scan(struct query_context *ctx, struct id channel, unsigned wanted, struct findings *out)
{
    struct list_in in = {.id = channel, .limit = LIMIT_PAGE};
    struct reply reply = {0};
    struct buf cursor = {0};
    do {
        in.cursor = buf_bytes(&cursor);
        enum err err = messages_list_query(ctx, &in, &reply);
        assert_true(err == OK || err == ERR_NOT_FOUND);
    } while (take_page(&reply, wanted, &cursor, out));
    buf_free(&cursor);
}

static void search(struct query_context *ctx, struct model *model, int channel, struct bytes q)
{
    struct search_in in = {.id = channel < CHANNELS ? model->channels[channel] : model->space,
                           .q = q,
                           .limit = 1 + some(model, LIMIT_PAGE)};
    struct reply reply = {0};
    struct buf cursor = {0};
    do {
        in.cursor = buf_bytes(&cursor);
        enum err err = channel < CHANNELS ? messages_search_query(ctx, &in, &reply)
                                          : messages_search_space_query(ctx, &in, &reply);
        assert_true(err == OK || err == (channel < CHANNELS ? ERR_NOT_FOUND : ERR_FORBIDDEN)); /* he was erased */
    } while (take_page(&reply, 0, &cursor, &model->found));
    buf_free(&cursor);
}

static void look(struct model *model)
{
    struct arena arena = {0};
    struct buf q = {0};
    struct caller caller = {.account = model->people[some(model, PEOPLE)], .role = ROLE_USER};
    struct reading reading = {{&arena, caller, model->world.now, test_wall(model->world.now), 1, reading_rows, NULL},
                              &model->world.replicas[0].rows.rows};
    int channel = some(model, CHANNELS + 1);
    unsigned wanted = 0;
    if (some(model, 3) == 0) {
        wanted = WANTS_LINK;
        buf_add_str(&q, "has:link ");
    }
    for (int i = (wanted == 0) + some(model, 3); i > 0; i--) {
        int word = some(model, WORDS);
        wanted |= 1U << word;
        buf_printf(&q, "%s ", words[word][0]);
    }
    model->found.len = model->scanned.len = 0;
    for (int i = 0; i < CHANNELS; i++) {
        if (channel == i || channel == CHANNELS) {
            scan(&reading.ctx, model->channels[i], wanted, &model->scanned);
        }
    }
    qsort(model->scanned.list, model->scanned.len, sizeof *model->scanned.list, newest_first);
    search(&reading.ctx, model, channel, buf_bytes(&q));
    assert_int_equal(model->found.len, model->scanned.len);
    assert_memory_equal(model->found.list, model->scanned.list, model->found.len * sizeof *model->found.list);
    model->matches += (unsigned)model->found.len;
    buf_free(&q);
    arena_close(&arena);
}

/* ---- */

/* Everything of somebody is erased; his account stays, for he goes on. */
static void forget(struct model *model, int who)
{
    struct auth_forget in = {.set.has = 1, .account = model->people[who]};
    struct auth_forgot out = {.more = true};
    while (out.more) {
        struct reply reply = {0};
        assert_int_equal(
            world_run(&model->world, &auth_kind, AUTH_FORGET, id_bytes(&in.account), in.account, &in, &reply), OK);
        out = (struct auth_forgot){0};
        assert_int_equal(field_unpack(auth_forgot_fields, buf_bytes(&reply.body), &out), OK);
        reply_close(&reply);
    }
}

static void test_search_finds_what_a_scan_finds(void **state)
{
    struct model *model = mem_zalloc(sizeof *model);
    const char *steps = getenv("STEPS");
    (void)state;
    world_open(&model->world, test_seed(__func__));
    found(model);
    for (int left = steps != NULL ? atoi(steps) : 300; left > 0; left--) {
        int what = some(model, 100);
        what < 25   ? write(model)
        : what < 65 ? change(model)
        : what < 75 ? change_rights(model)
        : what < 99 ? seal(model, some(model, 4))
                    : (void)(model->world.now += LIMIT_MESSAGE_LOG_MS + 1); /* the log forgets: deleted ones go */
        if (some(model, 60) == 0) {
            grow_old(model);
        }
        look(model);
    }
    grow_old(model);
    look(model);
    seal(model, 1000);
    check_renewed(model);
    forget(model, 2);
    seal(model, 1000);
    look(model);
    assert_true(model->sealed > 5 && model->matches > 500);
    for (int i = 0; i < 5; i++) {
        world_lose_rows(&model->world);
    }
    world_close(&model->world);
    free(model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_search_finds_what_a_scan_finds)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
