/* Listeners read a growing log through shared tails: locally, and through a feed and remote views of different ages. */
#include "tests/support/test.h"

#include "actors/messages/log_feed.h"
#include "actors/messages/log_reader.h"
#include "node/base/map.h"
#include "node/base/memo.h"

enum { ROWS_MAX = 40000, QUESTIONS_MAX = 64, LISTENERS = 20, VIEWS = 3, SLOTS = 16, IN_FLIGHT = 8 };

/* A snapshot of the log's first rows. Row n has the time n + 1. */
struct view {
    struct rows local, remote;
    size_t len;
    uint64_t arrivals;
    struct memo memo;
    uint64_t questions[QUESTIONS_MAX];
    size_t asked, answered;
    struct part_result result;
    bool has_missed;
};

struct subscription {
    uint64_t version;
    bool slots[SLOTS];
};

struct sent_segment {
    struct buf packed;
    uint64_t number, version;
};

static struct {
    struct news log[ROWS_MAX];
    size_t len, seeks, fetches;
    struct log_tails *tails, *fed_tails;
    struct view views[VIEWS];
    int64_t now_ms;
    /* The subscriber. */
    struct subscription wanted, earlier;
    uint64_t since[SLOTS], taken;
    /* The leader, and its segments on their way. */
    struct subscription subscribed;
    size_t position, sent_len;
    uint64_t number;
    struct sent_segment sent[IN_FLIGHT];
} world;

static struct id channel_id(uint64_t number)
{
    return id_make(1, 1, number);
}

static void post(uint64_t channel)
{
    struct id id = id_make((int64_t)world.len + 1, 1, 0);
    assert_true(world.len < ROWS_MAX);
    world.log[world.len++] = (struct news){id, channel_id(channel), id};
}

static enum err row_at(struct rows *rows, size_t at, struct bytes *key, struct bytes *value)
{
    world.seeks++;
    TRY(at < container_of(rows, struct view, local)->len ? OK : ERR_NOT_FOUND);
    *key = id_bytes(&world.log[at].change);
    *value = bytes_of((const uint8_t *)&world.log[at] + sizeof(struct id), 2 * sizeof(struct id));
    return OK;
}

static enum err seek_next(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key, struct bytes *value)
{
    struct id id;
    (void)table;
    memcpy(id.b, from.ptr, sizeof id.b);
    return row_at(rows, (size_t)id_ms(id), key, value);
}

static enum err seek_last(struct rows *rows, uint8_t table, struct bytes before, struct bytes *key, struct bytes *value)
{
    (void)table;
    (void)before;
    return row_at(rows, container_of(rows, struct view, local)->len - 1, key, value);
}

static enum err get_nothing(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    (void)rows;
    (void)table;
    (void)key;
    (void)out;
    return ERR_NOT_FOUND;
}

static void ignore_hint(struct rows *rows, uint8_t probe, struct bytes args, bool forces)
{
    (void)rows;
    (void)probe;
    (void)args;
    (void)forces;
}

static enum part_status compute(struct rows *rows, uint8_t id, struct bytes args, struct bytes *out)
{
    struct view *view = container_of(rows, struct view, remote);
    struct probe probe = {.rows = &view->local, .partition = 1, .shipped = &view->local, .result = &view->result};
    struct hint hint;
    const uint64_t hash = map_hash(args);
    size_t at = 0;
    assert_int_equal(id, PROBE_LOG_FILTER);
    while (at < view->asked && view->questions[at] != hash) {
        at++;
    }
    if (at == view->asked && at < QUESTIONS_MAX) {
        view->questions[view->asked++] = hash;
        world.fetches++;
    }
    if (at >= view->answered) {
        view->has_missed = true;
        return PART_MISSED;
    }
    view->result.bytes.len = 0;
    assert_int_equal(hint_unpack(args, &hint), OK);
    assert_int_equal(probe_log_filter(&probe, &hint), OK);
    *out = buf_bytes(&view->result.bytes);
    return PART_READY;
}

static struct view *renew(struct view *view)
{
    static const struct rows_ops local = {.get = get_nothing, .seek_ge = seek_next, .seek_lt = seek_last};
    static const struct rows_ops remote = {.hint = ignore_hint, .compute = compute};
    buf_free(&view->result.bytes);
    memo_close(&view->memo);
    *view = (struct view){
        .local = {&local}, .remote = {&remote}, .len = world.len, .arrivals = log_tails_arrivals(world.fed_tails)};
    return view;
}

/* ---- the feed ---- */

static unsigned slot_of(struct id channel)
{
    return channel.b[sizeof channel.b - 1] % SLOTS;
}

static uint64_t subscribed_since(void *data, struct id channel)
{
    (void)data;
    return world.since[slot_of(channel)];
}

static void toggle_slot(unsigned slot)
{
    world.earlier = world.wanted;
    world.wanted.version++;
    world.wanted.slots[slot] = !world.wanted.slots[slot];
    world.since[slot] = world.wanted.slots[slot] ? world.wanted.version : 0;
}

/* A segment that `restarts` leaves out all changes. One that finds no room is lost. */
static void send_segment(bool restarts)
{
    struct buf changes = {0};
    const size_t after = restarts ? world.len : world.position;
    for (size_t at = after; at < world.len; at++) {
        if (world.subscribed.slots[slot_of(world.log[at].channel)]) {
            feed_add_ids(&changes, &world.log[at]);
        }
    }
    world.position = world.len;
    world.number++;
    if (world.sent_len < IN_FLIGHT) {
        struct sent_segment *sent = &world.sent[world.sent_len++];
        *sent = (struct sent_segment){.number = world.number, .version = world.subscribed.version};
        feed_add_segment(&sent->packed, (struct feed_segment){.partition = 1,
                                                              .after = id_make((int64_t)after, 1, 0),
                                                              .reached = id_make((int64_t)world.len, 1, 0),
                                                              .restarts = restarts,
                                                              .changes = buf_bytes(&changes)});
    }
    buf_free(&changes);
}

static void subscribe(const struct subscription *subscription)
{
    world.subscribed = *subscription;
    send_segment(false);
}

static void take_segments(size_t count)
{
    for (; count > 0 && world.sent_len > 0; count--) {
        struct sent_segment sent = world.sent[0];
        struct feed_segment segment = {0};
        struct bytes rest = buf_bytes(&sent.packed), packed;
        memmove(world.sent, world.sent + 1, --world.sent_len * sizeof sent);
        assert_true(field_objects_next(&rest, &packed));
        assert_int_equal(field_unpack(feed_segment_fields, packed, &segment), OK);
        segment.restarts = segment.restarts || sent.number != world.taken + 1;
        world.taken = sent.number;
        feed_take_segment(world.fed_tails, &segment, sent.version, world.now_ms);
        buf_free(&sent.packed);
    }
}

static void subscribe_to_all(void)
{
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        toggle_slot(slot);
    }
    subscribe(&world.wanted);
}

/* ---- listeners ---- */

static struct feed_reader reader_of(const struct view *view)
{
    return (struct feed_reader){.tails = world.fed_tails,
                                .now_ms = world.now_ms,
                                .visible = view->arrivals,
                                .subscribed_since = subscribed_since};
}

static bool follows(const struct log_request *listener, struct id channel)
{
    for (size_t i = 0; i < listener->len; i++) {
        if (id_eq(listener->channels[i], channel)) {
            return true;
        }
    }
    return false;
}

/* Reads one batch, and compares it with the log. Returns whether the listener has reached the view's end. */
static bool read_batch(struct log_request *listener, struct view *view, bool is_remote)
{
    const struct feed_reader feeds = reader_of(view);
    struct stream_memory memory = {.memo = &view->memo, .tails = world.tails, .feeds = &feeds};
    struct query_context ctx = {.stream = &memory};
    struct change_batch batch;
    view->has_missed = false;
    assert_int_equal(message_log_read(&ctx, is_remote ? &view->remote : &view->local, listener, &batch), OK);
    if (view->has_missed) {
        return false;
    }
    size_t from = (size_t)id_ms(listener->after), to = (size_t)id_ms(batch.reached), taken = 0;
    assert_true(to == from || (to > from && (batch.is_fed || to <= view->len)));
    assert_true(batch.len == 0 || (size_t)id_ms(batch.changes[batch.len - 1].change) <= view->len);
    assert_true(batch.has_more || batch.is_fed || to >= view->len);
    for (size_t at = from; at < to; at++) {
        bool is_given = taken < batch.len && memcmp(&batch.changes[taken], &world.log[at], sizeof(struct news)) == 0;
        assert_true(is_given || !follows(listener, world.log[at].channel));
        taken += is_given;
    }
    assert_int_equal(taken, batch.len);
    listener->after = batch.reached;
    return !batch.has_more;
}

static void catch_up(struct log_request *listener, struct view *view, bool is_remote)
{
    for (int reads = 0; !read_batch(listener, view, is_remote); reads++) {
        assert_true(reads < 1000);
        view->answered = view->asked;
    }
}

static struct log_request listener_at(size_t position, uint64_t first, uint64_t second)
{
    return (struct log_request){.after = id_make((int64_t)position, 1, 0),
                                .len = 2,
                                .channels = {channel_id(first), channel_id(second)},
                                .is_woken = {true}};
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.tails = log_tails_new();
    world.fed_tails = log_tails_new();
    for (size_t i = 0; i < VIEWS; i++) {
        renew(&world.views[i]);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    take_segments(IN_FLIGHT);
    for (size_t i = 0; i < VIEWS; i++) {
        renew(&world.views[i]);
    }
    log_tails_free(world.tails);
    log_tails_free(world.fed_tails);
    return 0;
}

static void disturb_feed(struct random *random)
{
    const uint64_t choice = below(random, 100);
    const unsigned slot = (unsigned)below(random, SLOTS);
    if (choice < 10 && (!world.wanted.slots[slot] || choice < 2)) {
        toggle_slot(slot);
    } else if (choice < 20) {
        subscribe(choice == 19 ? &world.earlier : &world.wanted);
    } else if (choice < 55) {
        send_segment(choice == 20);
    } else {
        take_segments(1 + below(random, 2));
    }
}

static void test_no_change_is_lost_repeated_or_early(void **state)
{
    enum { CHANNELS = 30, BURST = 600 };
    static struct log_request listeners[LISTENERS];
    struct random random;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    subscribe_to_all();
    for (int64_t step = 0; world.len + BURST < ROWS_MAX; step++) {
        struct log_request *listener = &listeners[below(&random, LISTENERS)];
        struct view *view = &world.views[below(&random, VIEWS)];
        uint64_t choice = below(&random, 100);
        if (listener->len == 0 || choice < 5) {
            *listener = listener_at(below(&random, 2) == 0 ? view->len : world.len, below(&random, CHANNELS),
                                    below(&random, CHANNELS));
        } else if (choice < 20) {
            for (uint64_t left = below(&random, 200) == 0 ? BURST : 2; left > 0; left--) {
                post(below(&random, left > 2 ? 2 : CHANNELS));
            }
        } else if (choice < 27) {
            renew(view);
        } else if (choice < 42) {
            view->answered = view->asked;
        } else if (choice < 44) {
            log_tails_expire(world.tails, step * TAIL_IDLE_MS);
            log_tails_expire(world.fed_tails, step / 500 * TAIL_IDLE_MS);
        } else if (choice < 60) {
            disturb_feed(&random);
        } else {
            (void)read_batch(listener, view, choice > 65);
        }
    }
}

static void start_feed(struct log_request *listeners, size_t len)
{
    catch_up(listeners, renew(world.views), true);
    subscribe_to_all();
    take_segments(IN_FLIGHT);
    for (size_t i = 0; i < len; i++) {
        catch_up(&listeners[i], renew(world.views), true);
    }
}

static void test_listeners_share_one_scan_or_feed(void **state)
{
    enum { MANY = 1000, POSTS = 3000 };
    static struct log_request listeners[MANY];
    (void)state;
    post(0);
    renew(world.views);
    for (size_t i = 0; i < MANY; i++) {
        listeners[i] = listener_at(1, 2 * i + 1, 2 * i + 2);
        listeners[i].is_woken[0] = false;
        catch_up(&listeners[i], world.views, false);
    }
    for (int is_remote = 0; is_remote < 2; is_remote++) {
        if (is_remote) {
            start_feed(listeners, MANY);
        }
        for (uint64_t i = 0; i < POSTS; i++) {
            post(i % 100 == 0 ? 1 : 1000000 + i % 7);
        }
        if (is_remote) {
            send_segment(false);
            take_segments(1);
        }
        renew(world.views);
        world.seeks = world.fetches = 0;
        for (size_t i = 0; i < MANY; i++) {
            catch_up(&listeners[i], world.views, is_remote);
        }
        assert_in_range(world.seeks, is_remote ? 0 : POSTS, is_remote ? 0 : POSTS + 20);
        assert_int_equal(world.fetches, 0);
        assert_int_equal(id_ms(listeners[0].after), world.len);
    }
}

static void test_a_full_tail_sends_back_only_the_listeners_of_what_it_forgot(void **state)
{
    struct log_request fast = listener_at(1, 1, 1), slow = listener_at(1, 1, 2), quiet = listener_at(1, 2, 2);
    (void)state;
    post(0);
    catch_up(&slow, renew(world.views), false);
    for (int i = 0; i < TAIL_CHANGES_MAX + 1000; i++) {
        post(1);
    }
    catch_up(&fast, renew(world.views), false);
    world.seeks = 0;
    catch_up(&quiet, world.views, false);
    assert_int_equal(world.seeks, 0);
    catch_up(&slow, world.views, false);
    assert_in_range(world.seeks, 1000, 1000 + CHANGE_BATCH_MAX);
}

static void test_a_position_in_the_future_hides_nothing_from_others(void **state)
{
    struct log_request ahead = listener_at(1000, 1, 1), current = listener_at(1, 1, 1);
    (void)state;
    post(0);
    catch_up(&ahead, renew(world.views), true);
    post(1);
    catch_up(&current, renew(world.views), true);
    assert_int_equal(id_ms(current.after), 2);
}

static void test_listeners_scan_while_a_feed_is_broken_or_silent(void **state)
{
    struct log_request listener = listener_at(1, 1, 1);
    (void)state;
    post(0);
    start_feed(&listener, 1);
    for (int is_silent = 0; is_silent < 2; is_silent++) {
        post(1);
        if (is_silent) {
            world.now_ms += FEED_SILENT_MS;
        } else {
            partition_tail_break(log_tails_find(world.fed_tails, 1));
        }
        world.fetches = 0;
        catch_up(&listener, renew(world.views), true);
        assert_int_equal(id_ms(listener.after), world.len);
        post(1);
        send_segment(false);
        take_segments(1);
        catch_up(&listener, renew(world.views), true);
        assert_int_equal(id_ms(listener.after), world.len);
        assert_int_equal(world.fetches, 1);
    }
}

/* Returns how many of the listener's changes come with their messages. */
static size_t count_messages(const struct log_request *request, uint64_t held)
{
    struct feed_reader reader = reader_of(renew(world.views));
    struct tail_listener listener;
    struct change_batch batch;
    size_t count = 0;
    reader.held = held;
    assert_true(partition_tail_follow(world.fed_tails, request->channels, request->len, &listener));
    partition_tail_collect(&listener, request->after, partition_tail_end(listener.tail), &reader, &batch);
    assert_int_equal(batch.len, world.len - 1);
    for (size_t i = 0; i < batch.len; i++) {
        count += batch.messages[i] != NULL;
    }
    return count;
}

static void test_messages_are_kept_within_bounds(void **state)
{
    enum { KEPT = FED_BYTES_MAX / FEED_MESSAGE_BYTES_MAX - 1 };
    static const uint8_t row[FEED_MESSAGE_BYTES_MAX];
    struct log_request listener = listener_at(1, 1, 1);
    (void)state;
    post(0);
    start_feed(&listener, 1);
    while (world.len < CHANGE_BATCH_MAX) {
        post(1);
        partition_tail_add(log_tails_find(world.fed_tails, 1), &world.log[world.len - 1],
                           &(struct fed_message){.row = bytes_of(row, sizeof row), .read_ms = world.now_ms});
    }
    world.now_ms += FED_MESSAGE_MS - 1;
    assert_int_equal(count_messages(&listener, 0), KEPT);
    assert_int_equal(count_messages(&listener, log_tails_arrivals(world.fed_tails) - 3), 3);
    world.now_ms++;
    assert_int_equal(count_messages(&listener, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_listeners_scan_while_a_feed_is_broken_or_silent, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_messages_are_kept_within_bounds, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_change_is_lost_repeated_or_early, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_listeners_share_one_scan_or_feed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_full_tail_sends_back_only_the_listeners_of_what_it_forgot, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_position_in_the_future_hides_nothing_from_others, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
