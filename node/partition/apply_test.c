/* Applies commands to the state as the log brings them. A repeated command is carried out once, and a replay gives the
 * same state. */
#include "actors/reminders/order.h"
#include "actors/reminders/schedule.h"
#include "actors/shared/packed_row.h"
#include "node/partition/apply.h"

#include "actors/auth/ask.h"
#include "actors/events/relay.h"
#include "actors/expiry/expiry.h"
#include "actors/features.h"
#include "actors/messages/messages.h"
#include "actors/people/people.h"
#include "actors/shared/coalesced.h"
#include "actors/shared/ordered_key.h"
#include "actors/versions.h"
#include "cluster/raft_group.h"
#include "node/base/limits.h"
#include "node/partition/command.h"
#include "node/partition/full_outbox.h"
#include "tests/support/test.h"

struct world {
    char dir[64];
    struct state *state;
    unsigned partitions;
    uint64_t index;
};

static int open_world(void **out)
{
    struct world *world = mem_zalloc(sizeof *world);
    (void)snprintf(world->dir, sizeof world->dir, "/tmp/belfry-apply-XXXXXX");
    assert_non_null(mkdtemp(world->dir));
    struct state_options options = {world->dir, 2, 1ULL << 30, 0};
    assert_int_equal(state_open(&options, &world->state), OK);
    world->partitions = 1;
    *out = world;
    return 0;
}

static int close_world(void **out)
{
    struct world *world = *out;
    char command[128];
    state_close(world->state);
    (void)snprintf(command, sizeof command, "rm -r %s", world->dir);
    assert_int_equal(system(command), 0);
    free(world);
    return 0;
}

/* A command of the account that reserves the name. The payload is allocated with malloc. */
static struct bytes reserve(struct id account, struct id request, int64_t now_ms, const char *idem, const char *body)
{
    struct name_in in = {.set.has = 1, .account = account};
    struct buf params = {0};
    struct digest key = digest_of(bytes_str(idem), BYTES_NONE), digest = digest_of(bytes_str(body), BYTES_NONE);
    field_pack(&params, name_in_fields, &in);
    struct command command = {.key = BYTES_LIT("uname"),
                              .account = account,
                              .params = buf_bytes(&params),
                              .kind = KIND_AUTH,
                              .op = AUTH_RESERVE_NAME,
                              .request_id = request,
                              .seed = 1};
    if (idem[0] != 0) {
        command.idem_key = digest_bytes(&key);
        command.idem_body = digest_bytes(&digest);
    }
    struct bytes payload = command_encode(&command);
    int64_t wall_ms = test_wall(now_ms) * (request.b[15] % 3); /* the date jumps; nothing is forgotten for that */
    command_stamp(payload, (struct stamp){now_ms, wall_ms}, now_ms);
    buf_free(&params);
    return payload;
}

static struct outcome *apply(struct world *world, struct bytes payload)
{
    struct apply_entry entry = {ENTRY_COMMAND, ++world->index, 1, payload, NULL};
    assert_int_equal(state_begin(world->state), OK);
    assert_int_equal(apply_entry(&world->partitions, world->state, 1, &entry), OK);
    state_partition_edit(world->state, 1)->applied_index = entry.index;
    assert_int_equal(state_commit(world->state), OK);
    free((void *)(uintptr_t)payload.ptr);
    return entry.outcome;
}

static void expect(struct world *world, struct bytes payload, enum err err, bool replayed)
{
    struct outcome *outcome = apply(world, payload);
    assert_int_equal(outcome->err, err);
    assert_int_equal(outcome->replayed, replayed);
    outcome_free(outcome);
}

enum { NOW = 1000000000 };
static struct id account_of(uint64_t n)
{
    return id_make(NOW, 1, n);
}

static void test_a_request_id_is_applied_once(void **state)
{
    struct world *world = *state;
    struct id request = id_make(NOW, 1, 7);
    expect(world, reserve(account_of(1), request, NOW, "", ""), OK, false);
    uint64_t names = state_partition(world->state, 1)->counts[TABLE_NAME],
             hash = state_partition(world->state, 1)->set_hash;
    /* A repeated command gets its first answer, although the name is taken by now, and changes nothing. */
    expect(world, reserve(account_of(1), request, NOW + 1000, "", ""), OK, false);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_NAME], names);
    assert_int_equal(state_partition(world->state, 1)->set_hash, hash);
    expect(world, reserve(account_of(2), id_make(NOW, 1, 8), NOW + 1000, "", ""), ERR_USERNAME_TAKEN, false);
    /* Errors are remembered like all answers. */
    expect(world, reserve(account_of(2), id_make(NOW, 1, 8), NOW + 1000, "", ""), ERR_USERNAME_TAKEN, false);
}

/* An answer names the entry that carried out the command, also when it is given again. */
static void test_an_answer_names_its_entry(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1), request = id_make(NOW, 1, 7);
    struct outcome *first = apply(world, reserve(account, request, NOW, "key", "body"));
    struct outcome *again = apply(world, reserve(account, request, NOW, "key", "body"));
    struct outcome *replayed = apply(world, reserve(account, id_make(NOW, 1, 8), NOW, "key", "body"));
    struct outcome *refused = apply(world, reserve(account_of(2), id_make(NOW, 1, 9), NOW, "", ""));
    int64_t later = NOW + LIMIT_REQUEST_WINDOW_MS + 1;
    struct outcome *stale = apply(world, reserve(account, id_make(NOW, 1, 1), later, "", ""));
    assert_int_equal(first->reply.index, 1);
    assert_int_equal(again->reply.index, 1);
    assert_int_equal(replayed->reply.index, 1);
    assert_int_equal(refused->reply.index, 4);
    assert_int_equal(stale->reply.index, 5);
    outcome_free(first);
    outcome_free(again);
    outcome_free(replayed);
    outcome_free(refused);
    outcome_free(stale);
}

static void test_a_request_id_older_than_the_window_is_refused(void **state)
{
    struct world *world = *state;
    int64_t later = NOW + LIMIT_REQUEST_WINDOW_MS + 1;
    expect(world, reserve(account_of(1), id_make(NOW, 1, 1), later, "", ""), ERR_STALE_REQUEST, false);
    expect(world, reserve(account_of(1), id_make(NOW + 1, 1, 1), later, "", ""), OK, false);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_REQUESTS], 1);
    later += LIMIT_REQUEST_WINDOW_MS + 1; /* ids older than the window are forgotten */
    expect(world, reserve(account_of(1), id_make(later, 1, 1), later, "", ""), ERR_USERNAME_TAKEN, false);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_REQUESTS], 1);
}

static void expire(struct world *world, int64_t now_ms, uint64_t requests_left, uint64_t keys_left)
{
    struct command command = {.key = BYTES_LIT("expiry"),
                              .kind = KIND_EXPIRY,
                              .op = EXPIRY_ERASE,
                              .version = EXPIRY_SINCE,
                              .request_id = id_make(now_ms, 1, world->index)};
    struct bytes payload = command_encode(&command);
    command_stamp(payload, (struct stamp){now_ms, test_wall(now_ms)}, now_ms);
    expect(world, payload, OK, false);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_REQUESTS], requests_left);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_IDEM], keys_left);
}

/* The log entry with this index is an expiry of that size; 0: another command. */
static void expect_keys_erased(struct world *world, uint64_t index, int64_t max_items, uint64_t erased)
{
    const int64_t now_ms = NOW + LIMIT_IDEMPOTENCY_MS;
    const uint64_t before = state_partition(world->state, 1)->counts[TABLE_IDEM];
    const struct command expiry = {.key = BYTES_LIT("expiry"),
                                   .kind = KIND_EXPIRY,
                                   .op = EXPIRY_ERASE,
                                   .max_items = max_items,
                                   .request_id = id_make(now_ms, 1, index)};
    struct bytes payload =
        max_items > 0 ? command_encode(&expiry) : reserve(account_of(1), expiry.request_id, now_ms, "", "");
    command_raise(payload, PAGE_BUDGET_SINCE);
    command_stamp(payload, (struct stamp){now_ms, test_wall(now_ms)}, now_ms);
    world->index = index - 1;
    outcome_free(apply(world, payload));
    assert_int_equal(before - state_partition(world->state, 1)->counts[TABLE_IDEM], erased);
}

/* Stored rows depend on these numbers. */
static void test_commands_of_version_8_erase_few_keys(void **state)
{
    struct world *world = *state;
    for (uint64_t i = 1; i <= 200; i++) {
        outcome_free(apply(world, reserve(account_of(i), id_make(NOW, 1, i), NOW, "key", "body")));
    }
    expect_keys_erased(world, 205, 12, 6); /* the other half are responses to requests */
    expect_keys_erased(world, 207, 0, 0);
    expect_keys_erased(world, 208, 0, 24);
    expect_keys_erased(world, 224, 12, 6);
    expect_keys_erased(world, 226, 1, 1);
    expect_keys_erased(world, 227, 4096, 163);
}

static void test_expiry_is_bounded_never_early_and_leaves_no_response(void **state)
{
    enum { COUNT = EXPIRY_STEP_ROWS + LIMIT_EXPIRE_STEP + 5 };
    struct world *world = *state;
    for (uint64_t i = 1; i <= COUNT; i++) {
        outcome_free(apply(world, reserve(account_of(i), id_make(NOW, 1, i), NOW, "key", "body")));
    }
    expire(world, NOW + LIMIT_REQUEST_WINDOW_MS, COUNT, COUNT);
    expire(world, NOW + LIMIT_REQUEST_WINDOW_MS + 1, 5, COUNT);
    expire(world, NOW + LIMIT_IDEMPOTENCY_MS - 1, 0, COUNT);
    expire(world, NOW + LIMIT_IDEMPOTENCY_MS, 0, COUNT - EXPIRY_STEP_ROWS);
    expire(world, NOW + LIMIT_IDEMPOTENCY_MS, 0, 0);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_IDEM_COUNT], 0);
}

static void test_an_idempotency_key_lives_for_a_day(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1);
    int64_t now = NOW;
    expect(world, reserve(account, id_make(now, 1, 1), now, "key", "body"), OK, false);
    expect(world, reserve(account, id_make(now, 1, 2), now, "key", "body"), OK, true);
    expect(world, reserve(account, id_make(now, 1, 3), now, "key", "other"), ERR_IDEMPOTENCY_KEY_REUSE, false);
    expect(world, reserve(account_of(2), id_make(now, 1, 4), now, "key", "body"), ERR_USERNAME_TAKEN, false);
    now += LIMIT_IDEMPOTENCY_MS - 1;
    expect(world, reserve(account, id_make(now, 1, 5), now, "key", "body"), OK, true);
    now += 2;
    expect(world, reserve(account, id_make(now, 1, 6), now, "key", "body"), ERR_USERNAME_TAKEN, false);
    const struct state_partition *metadata = state_partition(world->state, 1);
    assert_int_equal(metadata->counts[TABLE_IDEM], metadata->counts[TABLE_IDEM_TIME]);
    assert_int_equal(metadata->counts[TABLE_IDEM_COUNT], 1); /* the second account's count went with its key */
}

/* The same command from a node that knows ordered keys. */
static struct bytes with_key_time(struct bytes payload, int64_t time)
{
    struct command command;
    uint8_t key[DIGEST_BYTES + KEY_TIME_BYTES];
    assert_int_equal(command_decode(payload, &command), OK);
    memcpy(key, command.idem_key.ptr, DIGEST_BYTES);
    memcpy(key + DIGEST_BYTES, &time, sizeof time);
    command.idem_key = bytes_of(key, sizeof key);
    command.version = ORDERED_KEYS_SINCE;
    struct bytes timed = command_encode(&command);
    command_stamp(timed, command.stamp, command.order_ms);
    free((void *)(uintptr_t)payload.ptr);
    return timed;
}

static void test_an_ordered_key_is_found_without_its_time_and_expires_by_cluster_time(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1), other = account_of(2);
    int64_t now = NOW;
    expect(world, reserve(account, id_make(now, 1, 1), now, "old", "body"), OK, false);
    expect(world, with_key_time(reserve(account, id_make(now, 1, 2), now, "old", "body"), 1), OK, true);
    expect(world, with_key_time(reserve(other, id_make(now, 1, 3), now, "new", "body"), 1), ERR_USERNAME_TAKEN, false);
    now += LIMIT_IDEMPOTENCY_MS - 1;
    expect(world, reserve(other, id_make(now, 1, 4), now, "new", "body"), ERR_USERNAME_TAKEN, true);
    now += 2;
    expect(world, reserve(account_of(3), id_make(now, 1, 5), now, "new", "body"), ERR_USERNAME_TAKEN, false);
    const struct state_partition *metadata = state_partition(world->state, 1);
    assert_int_equal(metadata->counts[TABLE_IDEM], 1);
    assert_int_equal(metadata->counts[TABLE_IDEM_COUNT], 1);
}

static void test_the_time_of_each_form_of_key(void **state)
{
    (void)state;
    const struct {
        const char *key;
        int64_t time;
    } forms[] = {{"017F22E2-79B0-7CC3-98C4-DC0C0C07398F", 1645557742000}, /* RFC 9562, A.6 */
                 {"\"017f22e2-79b0-7cc3-98c4-dc0c0c07398f\"", 1645557742000},
                 {"0000010z-abc-def", 1331},
                 {"919108f7-52d1-4320-9bac-f847db4148a8", KEY_TIME_NONE},
                 {"017f22e2-79bx-7cc3-98c4-dc0c0c07398f", KEY_TIME_NONE},
                 {"order_17-1", KEY_TIME_NONE},
                 {"0000010z", KEY_TIME_NONE},
                 {"\"", KEY_TIME_NONE}};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        assert_int_equal(ordered_key_time(bytes_str(forms[i].key)), forms[i].time);
    }
}

/* A command that changes the account's first name. */
static struct outcome *rename_if(struct world *world, struct id account, uint64_t request, const char *if_match,
                                 bool check)
{
    struct account_patch in = {0};
    struct buf params = {0};
    FIELD_SET(account_patch_fields, &in, struct account_patch, first_name, BYTES_LIT("Ada"));
    field_pack(&params, account_patch_fields, &in);
    struct command command = {.key = id_bytes(&account),
                              .account = account,
                              .params = buf_bytes(&params),
                              .if_match = bytes_str(if_match),
                              .check = check,
                              .kind = KIND_AUTH,
                              .op = AUTH_UPDATE,
                              .request_id = id_make(NOW, 1, request)};
    struct bytes payload = command_encode(&command);
    command_stamp(payload, (struct stamp){NOW, test_wall(NOW)}, NOW);
    buf_free(&params);
    return apply(world, payload);
}

/* The account's row after the last entry. */
static struct bytes row_of(struct world *world, struct id account, struct arena *arena)
{
    struct bytes row;
    assert_int_equal(state_begin(world->state), OK);
    assert_int_equal(rows_get(state_rows(world->state, 1), TABLE_ACCOUNT, id_bytes(&account), &row), OK);
    row = arena_copy(arena, row);
    state_abort(world->state);
    return row;
}

static void put_account(struct world *world, struct id id, uint64_t *out_tag)
{
    struct account account = {0};
    struct buf row = {0};
    FIELD_SET(account_fields, &account, struct account, id, id);
    field_pack(&row, account_fields, &account);
    assert_int_equal(state_begin(world->state), OK);
    assert_int_equal(rows_put(state_rows(world->state, 1), TABLE_ACCOUNT, id_bytes(&id), buf_bytes(&row)), OK);
    assert_int_equal(state_commit(world->state), OK);
    *out_tag = tag_of(id_bytes(&id), buf_bytes(&row));
    buf_free(&row);
}

static void test_preconditions_are_part_of_the_entry(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1), nobody = account_of(2);
    char tag[32];
    uint64_t number;
    put_account(world, account, &number);
    (void)snprintf(tag, sizeof tag, "\"%llx\"", (unsigned long long)number);
    const struct {
        struct id account;
        const char *if_match;
        bool check;
        enum err err;
    } cases[] = {{account, "\"1\"", false, ERR_PRECONDITION_FAILED},
                 {account, "\"1\"", true, ERR_PRECONDITION_FAILED},
                 {nobody, "\"1\"", false, ERR_NOT_FOUND}, /* an error of the reducer comes first */
                 {account, tag, true, OK},                /* it would be carried out, and is not */
                 {account, tag, false, OK},
                 {account, tag, false, ERR_PRECONDITION_FAILED}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct arena arena = {0};
        struct bytes before = row_of(world, account, &arena);
        struct outcome *outcome = rename_if(world, cases[i].account, i, cases[i].if_match, cases[i].check);
        assert_int_equal(outcome->err, cases[i].err);
        assert_int_equal(bytes_eq(before, row_of(world, account, &arena)), i != 4);
        assert_int_equal(outcome->reply.tag != 0, i == 4);
        outcome_free(outcome);
        arena_close(&arena);
    }
}

/* A follow writes rows of its own, and then adds to the outbox. */
static struct bytes follow(struct id account, uint64_t other, uint8_t version)
{
    struct follow_in in = {0};
    struct buf params = {0};
    FIELD_SET(follow_in_fields, &in, struct follow_in, account, account_of(other));
    FIELD_SET(follow_in_fields, &in, struct follow_in, username, BYTES_LIT("other"));
    field_pack(&params, follow_in_fields, &in);
    struct bytes payload = command_encode(&(struct command){.key = id_bytes(&account),
                                                            .account = account,
                                                            .params = buf_bytes(&params),
                                                            .version = version,
                                                            .kind = KIND_PEOPLE,
                                                            .op = PEOPLE_FOLLOW,
                                                            .request_id = id_make(NOW, 1, 100 + other),
                                                            .seed = other});
    command_stamp(payload, (struct stamp){NOW, test_wall(NOW)}, NOW);
    buf_free(&params);
    return payload;
}

static void claim_outbox_rows(struct world *world, uint64_t rows)
{
    assert_int_equal(state_begin(world->state), OK);
    state_partition_edit(world->state, 1)->counts[TABLE_OUTBOX] = rows;
    assert_int_equal(state_commit(world->state), OK);
}

static void test_a_full_outbox_refuses_only_its_senders(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1);
    uint64_t tag;
    put_account(world, account, &tag);
    claim_outbox_rows(world, FULL_OUTBOX_ROWS);
    expect(world, follow(account, 2, 1), OK, false); /* as release 0.1.0 does */
    claim_outbox_rows(world, FULL_OUTBOX_ROWS - 1);
    expect(world, follow(account, 3, 2), OK, false);
    struct state_partition before = *state_partition(world->state, 1);
    expect(world, follow(account, 4, 2), ERR_OVERLOADED, false);
    before.counts[TABLE_REQUESTS]++;
    assert_memory_equal(state_partition(world->state, 1)->counts, before.counts, sizeof before.counts);
    expect(world, reserve(account, id_make(NOW, 1, 1), NOW, "", ""), OK, false);
    assert_int_equal(state_partition(world->state, 1)->counts[TABLE_NAME], 1);
}

static void test_a_full_outbox_lets_access_end(void **state)
{
    struct world *world = *state;
    struct id account = account_of(1);
    struct account_change disable = {0};
    const uint8_t ops[] = {AUTH_END_SESSIONS, AUTH_CHANGE};
    uint64_t tag;
    FIELD_SET(account_change_fields, &disable, struct account_change, disabled, true);
    put_account(world, account, &tag);
    claim_outbox_rows(world, FULL_OUTBOX_ROWS);
    for (size_t i = 0; i < ARRAY_LEN(ops); i++) {
        struct buf params = {0};
        field_pack(&params, account_change_fields, ops[i] == AUTH_CHANGE ? &disable : &(struct account_change){0});
        struct bytes payload = command_encode(&(struct command){.key = id_bytes(&account),
                                                                .params = buf_bytes(&params),
                                                                .version = FOLLOW_UPS_SINCE,
                                                                .kind = KIND_AUTH,
                                                                .op = ops[i],
                                                                .request_id = id_make(NOW, 1, 200 + i)});
        command_stamp(payload, (struct stamp){NOW, test_wall(NOW)}, NOW);
        buf_free(&params);
        expect(world, payload, OK, false);
        assert_int_equal(state_partition(world->state, 1)->counts[TABLE_OUTBOX], FULL_OUTBOX_ROWS + i + 1);
    }
}

static void test_what_the_log_cannot_hold_is_damage(void **state)
{
    struct world *world = *state;
    struct bytes good = reserve(account_of(1), id_make(NOW, 1, 1), NOW, "", "");
    for (size_t cut = 0; cut < good.len; cut++) {
        struct apply_entry entry = {ENTRY_COMMAND, 1, 1, bytes_of(good.ptr, cut), NULL};
        assert_int_equal(state_begin(world->state), OK);
        assert_int_equal(apply_entry(&world->partitions, world->state, 1, &entry), ERR_CORRUPT);
        state_abort(world->state);
    }
    free((void *)(uintptr_t)good.ptr);
    assert_int_equal(state_partition(world->state, 1)->set_hash, 0);
}

/* Such a command never comes here (node/core/upgrade.h). If one did, nobody must guess its meaning. */
static void test_what_a_later_release_wrote_is_not_applied(void **state)
{
    struct world *world = *state;
    expect(world, reserve(account_of(1), id_make(NOW, 1, 1), NOW, "", ""), OK, false);
    assert_int_equal(state_partition(world->state, 1)->version, 1);
    struct bytes later = reserve(account_of(2), id_make(NOW, 1, 2), NOW, "", "");
    command_raise(later, version_own() + 1);
    command_raise(later, 1); /* it does not fall */
    assert_int_equal(command_version(later), version_own() + 1);
    struct apply_entry entry = {ENTRY_COMMAND, 2, 1, later, NULL};
    assert_int_equal(state_begin(world->state), OK);
    assert_int_equal(apply_entry(&world->partitions, world->state, 1, &entry), ERR_CORRUPT);
    state_abort(world->state);
    free((void *)(uintptr_t)later.ptr);
}

static const struct rows_ops *sound_ops;
static unsigned reads, failing_read;

static enum err get_or_fail(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    return ++reads == failing_read ? ERR_IO : sound_ops->get(rows, table, key, out);
}

/* The reducer of posts makes each error an item's result. The other replicas would have another result. */
static void test_no_reducer_hides_a_storage_failure(void **state)
{
    struct world *world = *state;
    const struct caller caller = {.account = account_of(1), .role = ROLE_USER};
    struct buf items = {0}, params = {0};
    coalesced_add(&items, &caller, BYTES_LIT("\x80"));
    field_pack(&params, coalesced_fields, &(struct coalesced){.set.has = 1, .items = buf_bytes(&items)});
    struct bytes payload = command_encode(&(struct command){.key = id_bytes(&caller.account),
                                                            .params = buf_bytes(&params),
                                                            .kind = KIND_MESSAGES,
                                                            .op = MESSAGES_POST,
                                                            .request_id = id_make(NOW, 1, 1)});
    command_stamp(payload, (struct stamp){NOW, test_wall(NOW)}, NOW);
    do {
        struct apply_entry entry = {ENTRY_COMMAND, 1, 1, payload, NULL};
        assert_int_equal(state_begin(world->state), OK);
        struct rows *rows = state_rows(world->state, 1);
        struct rows_ops failing = *rows->ops;
        failing.get = get_or_fail;
        sound_ops = rows->ops;
        rows->ops = &failing;
        reads = 0;
        failing_read++;
        enum err err = apply_entry(&world->partitions, world->state, 1, &entry);
        rows->ops = sound_ops;
        state_abort(world->state);
        outcome_free(entry.outcome);
        assert_int_equal(err, reads >= failing_read ? ERR_IO : OK);
    } while (reads >= failing_read);
    assert_true(reads > 1); /* the first is that of the request id */
    free((void *)(uintptr_t)payload.ptr);
    buf_free(&params);
    buf_free(&items);
}

/* ---- keys whose row is all that remembers a command ---- */

/* A request that creates a dated reminder. */
struct keyed_write {
    uint64_t key, request;
    int64_t key_ms;
    struct stamp at;
    const char *if_match;
};

static struct bytes encode_at(struct command command, const void *in, struct stamp at)
{
    const struct field *fields = kind_op(kind_find(command.kind), command.op)->in;
    struct buf params = {0};
    field_pack(&params, fields, in);
    command.account = account_of(1);
    command.key = id_bytes(&command.account);
    command.params = buf_bytes(&params);
    command.version = FEWER_ROWS_SINCE;
    struct bytes payload = command_encode(&command);
    command_stamp(payload, at, at.now_ms);
    buf_free(&params);
    return payload;
}

static struct bytes keyed_write(struct keyed_write write)
{
    const struct {
        struct digest digest;
        int64_t time;
    } key = {digest_of(bytes_of(&write.key, sizeof write.key), BYTES_NONE), write.key_ms};
    struct reminder_body body = {0};
    struct reminder after, times = {0};
    BODY_SET(&body, title, BYTES_LIT("title"));
    BODY_SET(&body, due_at, write.at.wall_ms + LIMIT_IDEMPOTENCY_MS + (int64_t)(write.key * 37 % 101));
    assert_int_equal(schedule_change(&times, &body, true, write.at.wall_ms, &after, &(struct reply){0}), OK);
    schedule_copy(&times, &after);
    BODY_SET(&body, times, times);
    return encode_at((struct command){.kind = KIND_REMINDERS,
                                      .op = REMINDER_DO_CREATE,
                                      .idem_key = bytes_of(&key, sizeof key),
                                      .idem_body = digest_bytes(&key.digest),
                                      .if_match = write.if_match != NULL ? bytes_str(write.if_match) : BYTES_NONE,
                                      .request_id = id_make(write.at.now_ms, 1, write.request)},
                     &body, write.at);
}

static struct keyed_write write_number(uint64_t n)
{
    const int64_t now_ms = NOW + (int64_t)n;
    return (struct keyed_write){n, n, test_wall(now_ms), {now_ms, test_wall(now_ms)}, NULL};
}

static uint64_t rows_in(struct world *world, uint8_t table)
{
    return state_partition(world->state, 1)->counts[table];
}

static void test_a_resent_command_is_no_replay_and_needs_no_request_row(void **state)
{
    struct world *world = *state;
    struct keyed_write write = write_number(1), refused = write_number(2);
    uint64_t tag;
    put_account(world, account_of(1), &tag);
    expect(world, keyed_write(write), OK, false);
    expect(world, keyed_write(write), OK, false);
    assert_int_equal(rows_in(world, TABLE_REQUESTS) + rows_in(world, TABLE_IDEM_TIME), 0);
    refused.if_match = "\"1\"";
    expect(world, keyed_write(refused), ERR_PRECONDITION_FAILED, false);
    refused.if_match = NULL; /* as if the precondition held by now */
    expect(world, keyed_write(refused), ERR_PRECONDITION_FAILED, false);
    write.request = 3;
    expect(world, keyed_write(write), OK, true);
    assert_int_equal(rows_in(world, TABLE_REMINDER), 1);
}

static int64_t expiry_due(struct world *world)
{
    assert_int_equal(state_begin(world->state), OK);
    const int64_t due_ms = expiry_kind.alarms[0].due(state_rows(world->state, 1));
    state_abort(world->state);
    return due_ms;
}

/* Clients' clocks are wrong by any amount, and the date is set in both directions. */
static void test_a_key_is_erased_within_a_minute_after_its_day(void **state)
{
    enum { COUNT = 300, APART_MS = 5000, MINUTE_MS = 60000 };
    static const int64_t errors_ms[] = {0, 0, 0, -19000, 19000, -300000, 300000};
    struct world *world = *state;
    struct keyed_write writes[COUNT];
    int64_t date_ms = test_wall(NOW);
    uint64_t tag;
    put_account(world, account_of(1), &tag);
    for (uint64_t n = 0; n < COUNT; n++) {
        date_ms += APART_MS + (n % 40 == 39 ? (n % 80 == 39 ? -150000 : 100000) : 0) - (n == 250 ? 86400000 : 0);
        writes[n] = (struct keyed_write){
            n, n, date_ms + errors_ms[n % ARRAY_LEN(errors_ms)], {NOW + (int64_t)n * APART_MS, date_ms}, NULL};
        expect(world, keyed_write(writes[n]), OK, false);
    }
    assert_in_range(rows_in(world, TABLE_IDEM_TIME), COUNT / 4, 3 * COUNT / 4);
    for (uint64_t n = 0; n < COUNT; n++) {
        writes[n].at.now_ms = NOW + LIMIT_IDEMPOTENCY_MS - LIMIT_REQUEST_WINDOW_MS;
        expect(world, keyed_write(writes[n]), OK, true);
    }
    for (int64_t n = 0; n < COUNT + MINUTE_MS / APART_MS; n++) {
        const int64_t now_ms = NOW + LIMIT_IDEMPOTENCY_MS + n * APART_MS;
        const struct command erase = {
            .key = BYTES_LIT("expiry"), .kind = KIND_EXPIRY, .op = EXPIRY_ERASE, .request_id = id_make(now_ms, 1, 0)};
        if (expiry_due(world) <= now_ms) {
            const struct bytes payload = command_encode(&erase);
            command_stamp(payload, (struct stamp){now_ms, date_ms}, now_ms);
            expect(world, payload, OK, false);
        }
        const int64_t erased = COUNT - (int64_t)rows_in(world, TABLE_IDEM);
        assert_true(erased <= n + 1 && erased >= n + 1 - MINUTE_MS / APART_MS);
    }
    assert_int_equal(rows_in(world, TABLE_IDEM_TIME) + rows_in(world, TABLE_IDEM_COUNT), 0);
}

static void raise_version(struct world *world, int64_t keys_of_account)
{
    const struct id account = account_of(1);
    assert_int_equal(state_begin(world->state), OK);
    state_partition_edit(world->state, 1)->version = RARE_EXPIRY_SINCE;
    assert_int_equal(rows_put(state_rows(world->state, 1), TABLE_IDEM_COUNT, id_bytes(&account),
                              bytes_of(&keys_of_account, sizeof keys_of_account)),
                     OK);
    assert_int_equal(state_commit(world->state), OK);
}

static void test_one_command_in_sixteen_erases_expired_keys(void **state)
{
    struct world *world = *state;
    uint64_t tag;
    put_account(world, account_of(1), &tag);
    raise_version(world, 0);
    world->index = 0;
    for (uint64_t day = 1; day <= 40; day++) {
        expect(world, keyed_write(write_number(day * LIMIT_IDEMPOTENCY_MS)), OK, false);
        assert_int_equal(rows_in(world, TABLE_IDEM), day < 16 ? day : 1 + day % 16);
    }
}

static void test_an_expired_key_does_not_count_toward_the_limit(void **state)
{
    struct world *world = *state;
    uint64_t tag;
    put_account(world, account_of(1), &tag);
    raise_version(world, LIMIT_IDEMPOTENCY_KEYS - 1);
    expect(world, keyed_write(write_number(1)), OK, false);
    expect(world, keyed_write(write_number(LIMIT_IDEMPOTENCY_MS)), ERR_LIMIT_REACHED, false);
    expect(world, keyed_write(write_number(LIMIT_IDEMPOTENCY_MS + 1)), OK, false);
}

static unsigned changes;

static enum err count_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    reads += table != TABLE_REMINDER_DUE;
    return sound_ops->get(rows, table, key, out);
}

static enum err count_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key,
                              struct bytes *value)
{
    reads++;
    return sound_ops->seek_ge(rows, table, from, key, value);
}

static enum err count_seek_lt(struct rows *rows, uint8_t table, struct bytes from, struct bytes *key,
                              struct bytes *value)
{
    reads++;
    return sound_ops->seek_lt(rows, table, from, key, value);
}

static enum err count_put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    changes += table != TABLE_REMINDER_DUE;
    return sound_ops->put(rows, table, key, value);
}

static enum err count_del(struct rows *rows, uint8_t table, struct bytes key)
{
    changes += table != TABLE_REMINDER_DUE;
    return sound_ops->del(rows, table, key);
}

static void test_a_dated_reminder_with_a_key_takes_5_changes_and_15_reads(void **state)
{
    static const struct rows_ops counting = {
        .get = count_get, .seek_ge = count_seek_ge, .seek_lt = count_seek_lt, .put = count_put, .del = count_del};
    struct world *world = *state;
    uint64_t tag;
    put_account(world, account_of(1), &tag);
    assert_int_equal(state_begin(world->state), OK);
    struct rows *rows = state_rows(world->state, 1);
    const struct index_state complete = {0};
    assert_int_equal(
        packed_row_put(rows, TABLE_INDEX_STATE, bytes_of(&reminder_order.table, 1), index_state_fields, &complete), OK);
    sound_ops = rows->ops;
    for (uint64_t n = 1; n <= 50; n++) {
        struct apply_entry entry = {ENTRY_COMMAND, ++world->index, 1, keyed_write(write_number(n)), NULL};
        reads = changes = 0;
        rows->ops = &counting;
        assert_int_equal(apply_entry(&world->partitions, world->state, 1, &entry), OK);
        rows->ops = sound_ops;
        assert_int_equal(changes, 5);
        assert_in_range(reads, 1, 15);
        outcome_free(entry.outcome);
        free((void *)(uintptr_t)entry.payload.ptr);
    }
    state_abort(world->state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_request_id_is_applied_once, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_no_reducer_hides_a_storage_failure, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_commands_of_version_8_erase_few_keys, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_one_command_in_sixteen_erases_expired_keys, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_an_expired_key_does_not_count_toward_the_limit, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_an_answer_names_its_entry, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_a_request_id_older_than_the_window_is_refused, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_an_idempotency_key_lives_for_a_day, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_an_ordered_key_is_found_without_its_time_and_expires_by_cluster_time,
                                        open_world, close_world),
        cmocka_unit_test_setup_teardown(test_a_resent_command_is_no_replay_and_needs_no_request_row, open_world,
                                        close_world),
        cmocka_unit_test_setup_teardown(test_a_key_is_erased_within_a_minute_after_its_day, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_a_dated_reminder_with_a_key_takes_5_changes_and_15_reads, open_world,
                                        close_world),
        cmocka_unit_test(test_the_time_of_each_form_of_key),
        cmocka_unit_test_setup_teardown(test_expiry_is_bounded_never_early_and_leaves_no_response, open_world,
                                        close_world),
        cmocka_unit_test_setup_teardown(test_preconditions_are_part_of_the_entry, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_a_full_outbox_refuses_only_its_senders, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_a_full_outbox_lets_access_end, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_what_a_later_release_wrote_is_not_applied, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_what_the_log_cannot_hold_is_damage, open_world, close_world)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
