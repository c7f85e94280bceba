/* Random interleavings of claims, decisions, verdicts, alarms and deletions, with requests that stall or die. */
#include "actors/auth/claim.h"

#include <stdio.h>

#include "actors/auth/identity.h"
#include "actors/auth/username.h"
#include "actors/shared/follow_up_row.h"
#include "actors/versions.h"
#include "node/base/walk.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { PARTITIONS = 2, ACCOUNTS = 3, REQUESTS = 5, STEPS = 200, WORLDS = 150 };
static const char *const keys[] = {"uann", "ubea", "ea@x", "eb@x", "ec@x", "i1", "i2", "i3"};

struct request {
    enum { IDLE, HAS_READ, HAS_CLAIMED } stage;
    struct claim_in claim;
    struct bytes key;
};
struct cluster {
    struct model_rows partitions[1 + PARTITIONS];
    struct id accounts[ACCOUNTS];
    struct request requests[REQUESTS];
    struct random random;
    struct arena arena;
    int64_t now_ms;
    unsigned completed, fenced;
};

static struct rows *rows_of(struct cluster *c, unsigned partition)
{
    return &c->partitions[partition].rows;
}

static struct command_context context(struct cluster *c, struct address address)
{
    c->now_ms++;
    return (struct command_context){.rows = rows_of(c, address.partition),
                                    .arena = &c->arena,
                                    .partition = address.partition,
                                    .partitions = PARTITIONS,
                                    .key = address.key,
                                    .now_ms = c->now_ms,
                                    .order_ms = c->now_ms,
                                    .known = version_own()};
}

static enum err run(struct cluster *c, uint8_t op, struct address address, const void *in)
{
    struct command_context ctx = context(c, address);
    struct reply reply = {0};
    enum err err = kind_op(&auth_kind, op)->reduce(&ctx, in, &reply);
    assert_int_equal(auth_kind.check(ctx.rows, &c->arena), OK);
    reply_close(&reply);
    buf_free(&ctx.touched);
    return err;
}

static void create_account(struct cluster *c, struct id *out)
{
    char name[32];
    struct auth_create in = {0};
    (void)snprintf(name, sizeof name, "user%lld", (long long)c->now_ms);
    *out = id_make(c->now_ms, 1 + (unsigned)below(&c->random, PARTITIONS), 1);
    FIELD_SET(auth_create_fields, &in, struct auth_create, username, bytes_str(name));
    FIELD_SET(auth_create_fields, &in, struct auth_create, password, BYTES_LIT("hash"));
    assert_int_equal(run(c, AUTH_CREATE, address_of_account(out), &in), OK);
}

static enum err decide(struct cluster *c, const struct request *r)
{
    struct address account = address_of_account(&r->claim.account);
    struct bytes text = bytes_of(r->key.ptr + 1, r->key.len - 1);
    if (r->key.ptr[0] == NAME_USERNAME) {
        return run(c, AUTH_RENAME, account, &(struct username_rename){.username = text, .epoch = r->claim.epoch});
    }
    if (r->key.ptr[0] == NAME_IDENTITY) {
        struct identity_link link = {.epoch = r->claim.epoch};
        FIELD_SET(identity_fields, &link.identity, struct identity, key, r->key);
        return run(c, AUTH_LINK_IDENTITY, account, &link);
    }
    struct email_ask ask = {.verb = EMAIL_WANT, .email = text, .epoch = r->claim.epoch};
    if (r->claim.verified) {
        TRY(run(c, AUTH_CHANGE_EMAIL, account, &ask));
        ask.verb = EMAIL_LINK;
        ask.link = BYTES_LIT("link");
        TRY(run(c, AUTH_CHANGE_EMAIL, account, &ask));
    }
    ask.verb = EMAIL_SET;
    return run(c, AUTH_CHANGE_EMAIL, account, &ask);
}

static void advance_request(struct cluster *c, struct request *r, struct id account)
{
    if (r->stage == IDLE) {
        *r = (struct request){HAS_READ, {.account = account}, bytes_str(keys[below(&c->random, ARRAY_LEN(keys))])};
        r->claim.verified = r->key.ptr[0] == NAME_EMAIL && below(&c->random, 2) == 0;
        assert_int_equal(claim_epoch(rows_of(c, id_partition(account)), account, &r->claim.epoch), OK);
    } else if (r->stage == HAS_READ) {
        bool is_open = run(c, AUTH_OPEN_CLAIM, address_of_name(r->key, PARTITIONS), &r->claim) == OK;
        r->stage = is_open && below(&c->random, 5) > 0 ? HAS_CLAIMED : IDLE;
    } else {
        enum err err = decide(c, r);
        c->completed += err == OK;
        c->fenced += err == ERR_OVERLOADED;
        r->stage = IDLE;
    }
}

static bool deliver_one(struct cluster *c, unsigned source)
{
    unsigned target = PARTITIONS + 1 - source;
    struct follow_up follow_up = {0};
    struct bytes value;
    uint64_t number = 0;
    if (outbox_seek(rows_of(c, source), OUTBOX_FOLLOW_UPS + target, &number, &value) != OK) {
        return false;
    }
    struct command_context ctx = context(c, (struct address){target, BYTES_NONE});
    assert_int_equal(field_unpack(follow_up_fields, value, &follow_up), OK);
    assert_int_equal(follow_up_apply(&ctx, &follow_up), OK);
    buf_free(&ctx.touched);
    struct outbox_key key = outbox_key(OUTBOX_FOLLOW_UPS + target, (uint64_t)follow_up.number);
    assert_int_equal(rows_del(rows_of(c, source), TABLE_OUTBOX, outbox_key_bytes(&key)), OK);
    return true;
}

static bool settle_one(struct cluster *c, unsigned partition)
{
    struct walk walk = walk_of(rows_of(c, partition), TABLE_PENDING, BYTES_NONE);
    struct claim_settle in = {0};
    struct name name;
    if (name_next_pending(&walk, &c->arena, &in.key, &name) != OK) {
        return false;
    }
    in.epoch = name.epoch;
    assert_int_equal(run(c, AUTH_SETTLE_CLAIM, address_of_account(&name.claimant), &in), OK);
    return true;
}

static void take_step(struct cluster *c)
{
    struct id *account = &c->accounts[below(&c->random, ACCOUNTS)];
    struct address address = address_of_account(account);
    unsigned partition = 1 + (unsigned)below(&c->random, PARTITIONS);
    uint64_t choice = below(&c->random, 100);
    struct identity identity;
    if (choice < 60) {
        advance_request(c, &c->requests[below(&c->random, REQUESTS)], *account);
    } else if (choice < 80) {
        (void)deliver_one(c, partition);
    } else if (choice < 88) {
        (void)settle_one(c, partition);
    } else if (choice < 92) { /* the repair pass, for a name that need not have leaked */
        struct claim_settle in = {.key = bytes_str(keys[below(&c->random, ARRAY_LEN(keys))])};
        assert_int_equal(run(c, AUTH_SETTLE_CLAIM, address, &in), OK);
    } else if (choice < 94) {
        assert_int_equal(run(c, AUTH_MARK_DELETED, address, &(struct auth_forget){0}), OK);
        assert_int_equal(run(c, AUTH_REMOVE, address, NULL), OK);
        create_account(c, account);
    } else if (identity_first(rows_of(c, address.partition), *account, &c->arena, &identity) == OK) {
        assert_int_equal(run(c, AUTH_DROP_IDENTITY, address, &(struct session_id_in){.id = identity.id}), OK);
    }
}

static bool has(struct cluster *c, struct id account, struct bytes key)
{
    bool is_held;
    assert_int_equal(claim_is_held(rows_of(c, id_partition(account)), account, key, &c->arena, &is_held), OK);
    return is_held;
}

/* Several accounts may show an unverified address. */
static bool has_exclusively(struct cluster *c, struct id account, struct bytes key)
{
    struct email email;
    assert_int_equal(email_read(rows_of(c, id_partition(account)), account, &c->arena, &email), OK);
    return (key.ptr[0] != NAME_EMAIL || email.verified) && has(c, account, key);
}

static void check_name(struct cluster *c, struct bytes key, bool has_settled)
{
    struct id holder = {{0}};
    unsigned owners = 0;
    enum err err = name_find(rows_of(c, partition_of_name(key, PARTITIONS)), key, &holder);
    for (size_t i = 0; i < ACCOUNTS; i++) {
        if (has_exclusively(c, c->accounts[i], key)) {
            assert_int_equal(++owners, 1);
            assert_int_equal(err, OK);
            assert_true(!has_settled || id_eq(holder, c->accounts[i]));
        }
    }
    assert_true(!has_settled || err == ERR_NOT_FOUND || has(c, holder, key));
}

static void run_world(struct cluster *c)
{
    for (size_t i = 0; i < ACCOUNTS; i++) {
        create_account(c, &c->accounts[i]);
    }
    for (size_t step = 0; step < STEPS; step++) {
        take_step(c);
        check_name(c, bytes_str(keys[step % ARRAY_LEN(keys)]), false);
    }
    for (unsigned n = 0; deliver_one(c, 1) || deliver_one(c, 2) || settle_one(c, 1) || settle_one(c, 2); n++) {
        assert_true(n < 2 * STEPS);
    }
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        check_name(c, bytes_str(keys[i]), true);
    }
}

static void test_a_name_has_one_owner_and_never_leaks(void **unused)
{
    (void)unused;
    unsigned completed = 0, fenced = 0;
    for (uint64_t world = 0, seed = test_seed("claims"), worlds = (uint64_t)test_runs(WORLDS); world < worlds;
         world++) {
        struct cluster c = {.now_ms = 1000000};
        random_init_seed(&c.random, seed + world);
        model_rows_init_strict(&c.partitions[1]);
        model_rows_init_strict(&c.partitions[2]);
        run_world(&c);
        completed += c.completed;
        fenced += c.fenced;
        model_rows_close(&c.partitions[1]);
        model_rows_close(&c.partitions[2]);
        arena_close(&c.arena);
    }
    assert_true(completed > 0 && fenced > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_name_has_one_owner_and_never_leaks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
