/* A stream that has messages from a feed, and remote rows that are newer than those. */
#include "actors/auth/auth.h"
#include "actors/events/activity.h"
#include "actors/features.h"
#include "actors/hint.h"
#include "actors/messages/inner.h"
#include "actors/messages/log_feed.h"
#include "actors/shared/coalesced.h"
#include "node/base/event_list.h"
#include "node/base/memo.h"
#include "node/base/walk.h"
#include "tests/support/world.h"

static struct {
    struct world world;
    struct rows remote;
    struct log_tails *tails;
    struct buf place, heard;
    struct id wall, reader, position;
    struct buf mentions; /* of the next post */
    unsigned message_reads;
    bool ignores_other_partitions;
    bool lacks_details; /* the feed leaves them out, as for a message with many reactions */
    bool is_touch_late; /* the stream is not woken for its account */
} site;

static struct rows *leader_rows(void)
{
    return &site.world.replicas[0].rows.rows;
}

static enum err remote_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    (void)rows;
    site.message_reads += table == TABLE_MESSAGE;
    return rows_get(leader_rows(), table, key, out);
}

static enum err remote_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key,
                               struct bytes *value)
{
    (void)rows;
    return rows_seek_ge(leader_rows(), table, from, key, value);
}

static enum err remote_seek_lt(struct rows *rows, uint8_t table, struct bytes end, struct bytes *key,
                               struct bytes *value)
{
    (void)rows;
    return rows_seek_lt(leader_rows(), table, end, key, value);
}

static void ignore_hint(struct rows *rows, uint8_t probe, struct bytes args, bool forces)
{
    (void)rows;
    (void)probe;
    (void)args;
    (void)forces;
}

static uint64_t always_subscribed(void *data, struct id channel)
{
    (void)data;
    (void)channel;
    return 1;
}

/* Runs the stream, and returns the first letters of the texts in its events. */
static const char *hear(void)
{
    char channel[ID_TEXT_BYTES];
    struct arena arena = {0};
    struct memo memo = {0};
    struct buf out = {0};
    struct world_view view;
    struct listed_event event;
    uint64_t cursor = 0;
    const struct feed_reader feeds = {
        .tails = site.tails, .visible = UINT64_MAX, .subscribed_since = always_subscribed};
    struct stream_memory stream = {.place = &site.place, .memo = &memo, .woken = UINT64_MAX, .feeds = &feeds};
    stream.woken -= site.is_touch_late;
    id_format(site.wall, channel);
    world_look(&view, &site.world, site.reader, &arena);
    view.rows = &site.remote;
    view.ctx.stream = &stream;
    view.ctx.known = QUERY_PARTS_SINCE;
    const struct live_in in = {.channels = bytes_of(channel, sizeof channel)};
    assert_int_equal(message_live_stream(&view.ctx, &in, &cursor, LIMIT_STREAM_BYTES, &out), OK);
    site.ignores_other_partitions = stream.ignores_other_partitions;
    site.heard.len = 0;
    for (struct bytes rest = buf_bytes(&out); event_list_next(&rest, &event);) {
        static const char before[] = "\"text\":\"";
        const char *text = memmem(event.data.ptr, event.data.len, before, strlen(before));
        if (text != NULL) {
            buf_add_char(&site.heard, text[strlen(before)]);
        }
    }
    buf_add_char(&site.heard, 0);
    buf_free(&out);
    memo_close(&memo);
    arena_close(&arena);
    return (const char *)site.heard.ptr;
}

static void drop_details(struct buf *changes)
{
    struct buf kept = {0};
    struct bytes item;
    for (struct bytes rest = buf_bytes(changes); field_objects_next(&rest, &item);) {
        struct feed_change change = {0};
        assert_int_equal(field_unpack(feed_change_fields, item, &change), OK);
        FIELD_CLEAR(feed_change_fields, &change, struct feed_change, details);
        field_objects_add(&kept, feed_change_fields, &change);
    }
    buf_free(changes);
    *changes = kept;
}

/* Sends the log's new changes. */
static void feed(bool with_messages)
{
    struct change_batch batch;
    struct buf changes = {0};
    assert_int_equal(log_filter_scan(leader_rows(), site.position, NULL, CHANGE_BATCH_MAX, &batch), OK);
    for (size_t i = 0; i < batch.len; i++) {
        if (with_messages) {
            assert_true(feed_add_message(&changes, leader_rows(), &batch.changes[i], true));
        } else {
            feed_add_ids(&changes, &batch.changes[i]);
        }
    }
    if (site.lacks_details) {
        drop_details(&changes);
    }
    const struct feed_segment segment = {
        .partition = 1, .after = site.position, .reached = batch.reached, .changes = buf_bytes(&changes)};
    feed_take_segment(site.tails, &segment, 1, 0);
    site.position = batch.reached;
    buf_free(&changes);
}

static void run(uint8_t op, struct id caller, const void *in)
{
    struct reply reply = {0};
    assert_int_equal(world_run(&site.world, &messages_kind, op, id_bytes(&site.wall), caller, in, &reply), OK);
    reply_close(&reply);
}

static struct id post(const char *text)
{
    struct message_post post = {0};
    struct buf packed = {0}, items = {0};
    struct id id;
    POST_SET(&post, text, bytes_str(text));
    POST_SET(&post, author, BYTES_LIT("ada"));
    POST_SET(&post, mentions, buf_bytes(&site.mentions));
    field_pack(&packed, message_post_fields, &post);
    coalesced_add(&items, &(struct caller){.account = site.wall, .role = ROLE_USER}, buf_bytes(&packed));
    run(MESSAGES_POST, (struct id){{0}}, &(struct coalesced){.set.has = 1, .items = buf_bytes(&items)});
    buf_free(&packed);
    buf_free(&items);
    assert_int_equal(message_log_newest(leader_rows(), 1, &id), OK);
    return id;
}

static void edit(struct id message, const char *text)
{
    struct message_in in = {0};
    FIELD_SET(message_change_fields, &in, struct message_in, id, site.wall);
    FIELD_SET(message_change_fields, &in, struct message_in, message, message);
    FIELD_SET(message_change_fields, &in, struct message_in, text, bytes_str(text));
    run(MESSAGES_DO_CHANGE, site.wall, &in);
}

static int open_stream(void **state)
{
    static const struct rows_ops remote = {
        .get = remote_get, .seek_ge = remote_seek_ge, .seek_lt = remote_seek_lt, .hint = ignore_hint};
    (void)state;
    memset(&site, 0, sizeof site);
    site.remote.ops = &remote;
    site.tails = log_tails_new();
    site.wall = id_make(1000, 1, 1);
    site.reader = id_make(1000, 1, 2);
    site.position = id_make(0, 1, 0);
    world_open(&site.world, 1);
    world_account(&site.world, site.wall, "ada");
    world_account(&site.world, site.reader, "bob");
    assert_string_equal(hear(), "");
    feed(true);
    assert_string_equal(hear(), "");
    return 0;
}

/* The first message has the stream read its permissions. */
static int set_up(void **state)
{
    assert_int_equal(open_stream(state), 0);
    for (int i = 0; i < 2; i++) {
        site.message_reads = 0;
        post("0");
        feed(true);
        assert_string_equal(hear(), "0");
    }
    assert_int_equal(site.message_reads, 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    log_tails_free(site.tails);
    buf_free(&site.place);
    buf_free(&site.heard);
    buf_free(&site.mentions);
    world_close(&site.world);
    return 0;
}

static void test_a_stream_does_not_go_back_to_an_older_edit(void **state)
{
    (void)state;
    const struct id message = post("1");
    feed(false);
    edit(message, "2");
    feed(true);
    edit(message, "3");
    assert_string_equal(hear(), "3");
    feed(true);
    site.message_reads = 0;
    assert_string_equal(hear(), "3");
    assert_int_equal(site.message_reads, 0);
}

/* The reader may have got access only after the edit. */
static void test_permissions_from_the_rows_need_their_text(void **state)
{
    (void)state;
    const struct id message = post("1");
    feed(true);
    edit(message, "2");
    assert_string_equal(hear(), "2");
}

static void test_a_later_change_replaces_a_waiting_text(void **state)
{
    (void)state;
    const struct id message = post("1");
    feed(true);
    edit(message, "2");
    feed(false);
    assert_string_equal(hear(), "22");
    site.message_reads = 0;
    edit(message, "3");
    feed(true);
    edit(message, "4");
    feed(true);
    assert_string_equal(hear(), "4");
    assert_int_equal(site.message_reads, 0);
}

/* Without details, a text with a channel's tag is read again for each reader. The wall ends with its owner's account.
 */
static void test_a_text_from_the_rows_needs_their_permissions(void **state)
{
    struct bytes key = id_bytes(&site.wall), row;
    struct buf account = {0};
    (void)state;
    site.lacks_details = true;
    const struct id message = post("1 <#01ba60d3-3cac-8001-8000-000062afd041>");
    feed(true);
    edit(message, "2 <#01ba60d3-3cac-8001-8000-000062afd041>");
    assert_int_equal(rows_get(leader_rows(), TABLE_ACCOUNT, key, &row), OK);
    buf_add_bytes(&account, row);
    assert_int_equal(rows_del(leader_rows(), TABLE_ACCOUNT, key), OK);
    assert_string_equal(hear(), "");
    assert_int_equal(rows_put(leader_rows(), TABLE_ACCOUNT, key, buf_bytes(&account)), OK);
    buf_free(&account);
}

static void test_an_unblock_holds_before_its_touch_arrives(void **state)
{
    const struct id_pair key = id_pair(site.reader, site.wall);
    (void)state;
    post("1");
    feed(true);
    assert_int_equal(rows_put(leader_rows(), TABLE_BLOCKED, id_pair_bytes(&key), BYTES_NONE), OK);
    assert_string_equal(hear(), "");
    assert_int_equal(rows_del(leader_rows(), TABLE_BLOCKED, id_pair_bytes(&key)), OK);
    site.is_touch_late = true;
    post("2");
    feed(true);
    assert_string_equal(hear(), "2");
}

/* One account may have 10,000 such places on a node, and no memory pool counts them. */
static void test_a_stream_keeps_four_bytes_for_a_block(void **state)
{
    enum { BLOCKS = 1000 };
    const size_t before = site.place.len;
    (void)state;
    post("1");
    feed(true);
    for (uint64_t i = 0; i < BLOCKS; i++) {
        const struct id_pair key = id_pair(site.reader, id_make(2000, 1, i));
        assert_int_equal(rows_put(leader_rows(), TABLE_BLOCKED, id_pair_bytes(&key), BYTES_NONE), OK);
    }
    assert_string_equal(hear(), "1");
    assert_in_range(site.place.len - before, 1, 4 * BLOCKS);
    assert_int_equal(walk_erase(leader_rows(), TABLE_BLOCKED, BYTES_NONE), OK);
}

static enum part_status compute_too_many_ids(struct rows *rows, uint8_t probe, struct bytes args, struct bytes *out)
{
    static const uint8_t ids[(1 << 20) + 1];
    (void)rows;
    (void)args;
    *out = bytes_of(ids, sizeof ids);
    return probe == PROBE_PREFIX ? PART_READY : PART_BY_ROWS;
}

static void test_a_malformed_list_of_blocks_means_lookups(void **state)
{
    static struct rows_ops ops;
    const struct id_pair key = id_pair(site.reader, site.wall);
    (void)state;
    ops = *site.remote.ops;
    ops.compute = compute_too_many_ids;
    site.remote.ops = &ops;
    post("1");
    feed(true);
    assert_int_equal(rows_put(leader_rows(), TABLE_BLOCKED, id_pair_bytes(&key), BYTES_NONE), OK);
    assert_string_equal(hear(), "");
    assert_int_equal(rows_del(leader_rows(), TABLE_BLOCKED, id_pair_bytes(&key)), OK);
    post("2");
    feed(true);
    assert_string_equal(hear(), "2");
}

static void test_a_malformed_segment_means_a_scan(void **state)
{
    struct buf changes = {0};
    (void)state;
    const struct id message = post("1");
    feed_add_ids(&changes, &(struct news){message, id_make(1000, 2, 1), message});
    const struct feed_segment segment = {
        .partition = 1, .after = site.position, .reached = message, .changes = buf_bytes(&changes)};
    feed_take_segment(site.tails, &segment, 1, 0);
    assert_string_equal(hear(), "1");
    buf_free(&changes);
}

/* With an older `sent` in its head, the partition looks as if it had yet to apply the activity's cause. */
static void test_an_activity_that_waits_for_its_cause_needs_every_touch(void **state)
{
    struct mention mention = {0};
    struct activity_head head;
    struct buf applied = {0}, behind = {0};
    struct bytes row;
    (void)state;
    assert_true(site.ignores_other_partitions);
    FIELD_SET(mention_fields, &mention, struct mention, id, site.reader);
    FIELD_SET(mention_fields, &mention, struct mention, username, BYTES_LIT("bob"));
    field_objects_add(&site.mentions, mention_fields, &mention);
    post("1");
    feed(true);
    assert_int_equal(activity_head_load(leader_rows(), &head), OK);
    assert_int_equal(rows_get(leader_rows(), TABLE_ACTIVITY_HEAD, BYTES_LIT("head"), &row), OK);
    buf_add_bytes(&applied, row);
    buf_add_bytes(&behind, row);
    void *sent = memmem(behind.ptr, behind.len, head.sent.b, sizeof head.sent.b);
    assert_non_null(sent);
    memcpy(sent, site.wall.b, sizeof site.wall.b);

    assert_int_equal(rows_put(leader_rows(), TABLE_ACTIVITY_HEAD, BYTES_LIT("head"), buf_bytes(&behind)), OK);
    assert_string_equal(hear(), "1"); /* message.created */
    assert_false(site.ignores_other_partitions);
    assert_int_equal(rows_put(leader_rows(), TABLE_ACTIVITY_HEAD, BYTES_LIT("head"), buf_bytes(&applied)), OK);
    assert_string_equal(hear(), "1"); /* message.mentioned */
    assert_true(site.ignores_other_partitions);
    buf_free(&applied);
    buf_free(&behind);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_activity_that_waits_for_its_cause_needs_every_touch, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_stream_does_not_go_back_to_an_older_edit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_permissions_from_the_rows_need_their_text, open_stream, tear_down),
        cmocka_unit_test_setup_teardown(test_a_later_change_replaces_a_waiting_text, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_text_from_the_rows_needs_their_permissions, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_unblock_holds_before_its_touch_arrives, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_stream_keeps_four_bytes_for_a_block, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_malformed_list_of_blocks_means_lookups, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_malformed_segment_means_a_scan, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
