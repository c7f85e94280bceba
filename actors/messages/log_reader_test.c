/* Listeners read a growing log through shared tails: locally, and through remote views of different ages. */
#include "tests/support/test.h"

#include "actors/features.h"
#include "actors/messages/log_reader.h"
#include "actors/messages/log_tail.h"
#include "node/base/map.h"
#include "node/base/memo.h"

enum { ROWS_MAX = 40000, QUESTIONS_MAX = 64, LISTENERS = 20, VIEWS = 3 };

/* A snapshot of the log's first rows. Row n has the time n + 1. */
struct view {
    struct rows local, remote;
    size_t len;
    struct buf scans;
    struct memo memo;
    uint64_t questions[QUESTIONS_MAX];
    size_t asked, answered;
    struct part_result result;
    bool has_missed;
};

static struct {
    struct news log[ROWS_MAX];
    size_t len, seeks, fetches;
    struct log_tails *tails;
    struct view views[VIEWS];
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
    buf_free(&view->scans);
    buf_free(&view->result.bytes);
    memo_close(&view->memo);
    *view = (struct view){.local = {&local}, .remote = {&remote}, .len = world.len};
    return view;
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
    struct stream_memory memory = {.memo = &view->memo, .tails = world.tails, .tail_scans = &view->scans};
    struct query_context ctx = {.stream = &memory, .known = QUERY_PARTS_SINCE};
    struct change_batch batch;
    view->has_missed = false;
    assert_int_equal(message_log_read(&ctx, is_remote ? &view->remote : &view->local, listener, &batch), OK);
    if (view->has_missed) {
        return false;
    }
    size_t from = (size_t)id_ms(listener->after), to = (size_t)id_ms(batch.reached), taken = 0;
    assert_true(to == from || (to > from && to <= view->len));
    assert_true(batch.has_more || to >= view->len);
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
    world.len = 0;
    world.tails = log_tails_new();
    for (size_t i = 0; i < VIEWS; i++) {
        renew(&world.views[i]);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    log_tails_free(world.tails);
    return 0;
}

static void test_no_change_is_lost_repeated_or_early(void **state)
{
    enum { CHANNELS = 30, BURST = 600 };
    static struct log_request listeners[LISTENERS];
    struct random random;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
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
        } else {
            (void)read_batch(listener, view, choice > 48);
        }
    }
}

static void test_listeners_share_one_scan(void **state)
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
        for (uint64_t i = 0; i < POSTS; i++) {
            post(i % 100 == 0 ? 1 : 1000000 + i % 7);
        }
        renew(world.views);
        world.seeks = world.fetches = 0;
        for (size_t i = 0; i < MANY; i++) {
            catch_up(&listeners[i], world.views, is_remote);
        }
        assert_in_range(world.seeks, POSTS, POSTS + 20);
        assert_in_range(world.fetches, is_remote, POSTS / CHANGE_BATCH_MAX + 1);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_no_change_is_lost_repeated_or_early, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_listeners_share_one_scan, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_full_tail_sends_back_only_the_listeners_of_what_it_forgot, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_position_in_the_future_hides_nothing_from_others, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
