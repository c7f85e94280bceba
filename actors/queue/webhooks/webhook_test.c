/* Webhooks as rows: random commands on two replicas, compared with a model of what is there. */
#include "actors/queue/webhooks/webhook.h"
#include "tests/support/world.h"

enum { TOPICS = 2, GROUPS = 3, STEPS = 4000 };
static const char *const topics[TOPICS] = {"orders", "bills"}, *const groups[GROUPS] = {"a", "b", "ab"};

/* What a webhook is to be like. */
struct model_webhook {
    bool is, disabled;
    unsigned url, secret;
};
struct model {
    struct world world;
    struct id owner, other;
    bool is[TOPICS];
    int64_t tids[TOPICS];
    struct model_webhook webhooks[TOPICS][GROUPS];
};

static struct rows *rows_of(struct model *model)
{
    return &model->world.replicas[0].rows.rows;
}

static enum err run(struct model *model, uint8_t tag, unsigned t, struct id caller, const void *in)
{
    struct reply reply = {0};
    enum err err = world_run(&model->world, &queue_kind, tag, bytes_str(topics[t]), caller, in, &reply);
    reply_close(&reply);
    return err;
}

static void put_topic(struct model *model, unsigned t)
{
    struct topic topic = {0}, made;
    struct put_topic in = {0};
    struct buf packed = {0};
    FIELD_SET(topic_fields, &topic, struct topic, name, bytes_str(topics[t]));
    FIELD_SET(topic_fields, &topic, struct topic, owner, model->owner);
    field_pack(&packed, topic_fields, &topic);
    FIELD_SET(put_topic_fields, &in, struct put_topic, topic, buf_bytes(&packed));
    assert_int_equal(run(model, QUEUE_DO_PUT, t, model->owner, &in), OK);
    buf_free(&packed);
    assert_int_equal(topic_find(rows_of(model), bytes_str(topics[t]), &made), OK);
    model->is[t] = true;
    model->tids[t] = made.tid;
}

static void delete_topic(struct model *model, unsigned t)
{
    static const struct topic_deletion none;
    assert_int_equal(run(model, QUEUE_DO_DELETE, t, model->owner, &none), model->is[t] ? OK : ERR_NOT_FOUND);
    model->is[t] = false;
    memset(model->webhooks[t], 0, sizeof model->webhooks[t]);
}

static void delete_group(struct model *model, unsigned t, unsigned g)
{
    struct queue_group_ask in = {0};
    FIELD_SET(queue_group_ask_fields, &in, struct queue_group_ask, group, bytes_str(groups[g]));
    FIELD_SET(queue_group_ask_fields, &in, struct queue_group_ask, verb, QUEUE_GROUP_END);
    assert_int_equal(run(model, QUEUE_DO_GROUP, t, model->owner, &in),
                     model->is[t] && model->webhooks[t][g].is ? OK : ERR_NOT_FOUND);
    model->webhooks[t][g].is = false;
}

#define ASK(member, value) FIELD_SET(webhook_ask_fields, &in, struct webhook_ask, member, value)

static void change(struct model *model, unsigned t, unsigned g)
{
    struct model_webhook *webhook = &model->webhooks[t][g];
    enum webhook_verb verb = (enum webhook_verb)below(&model->world.random, WEBHOOK_RESEAL + 1);
    unsigned url = (unsigned)below(&model->world.random, 100), secret = (unsigned)below(&model->world.random, 100);
    bool stale = below(&model->world.random, 10) == 0, foreign = below(&model->world.random, 10) == 0;
    char url_text[40], secret_text[40];
    struct webhook_ask in = {0};
    (void)snprintf(url_text, sizeof url_text, "https://example.org/%u", url);
    (void)snprintf(secret_text, sizeof secret_text, "sealed %u", secret);
    ASK(verb, (int64_t)verb);
    ASK(tid, model->tids[t] + stale);
    ASK(group, bytes_str(groups[g]));
    ASK(url, bytes_str(url_text));
    ASK(sealed, bytes_str(secret_text));
    ASK(failure, BYTES_LIT("the server responded with status 500"));
    ASK(changes_secret, below(&model->world.random, 2) == 0);
    enum err err = run(model, QUEUE_DO_WEBHOOK, t, foreign ? model->other : model->owner, &in);
    bool fresh = verb == WEBHOOK_PUT && !webhook->is;
    if (!model->is[t] || stale) {
        assert_int_equal(err, ERR_NOT_FOUND);
        return;
    }
    assert_int_equal(err, foreign ? ERR_FORBIDDEN : webhook->is || fresh ? OK : ERR_NOT_FOUND);
    if (err != OK) {
        return;
    }
    webhook->is = verb != WEBHOOK_DELETE;
    webhook->disabled = verb == WEBHOOK_DISABLE || (webhook->disabled && verb != WEBHOOK_PUT);
    webhook->url = verb == WEBHOOK_PUT ? url : webhook->url;
    webhook->secret =
        fresh || verb == WEBHOOK_RESEAL || (verb == WEBHOOK_PUT && in.changes_secret) ? secret : webhook->secret;
}

static void compare(struct model *model, unsigned t, unsigned g)
{
    const struct model_webhook *expected = &model->webhooks[t][g];
    struct queue_key key = webhook_key((uint64_t)model->tids[t], bytes_str(groups[g]));
    struct webhook webhook;
    char url[40], secret[40];
    assert_int_equal(webhook_find(rows_of(model), TABLE_QUEUE_WEBHOOK, key_of(&key), &webhook),
                     expected->is ? OK : ERR_NOT_FOUND);
    if (!expected->is) {
        return;
    }
    (void)snprintf(url, sizeof url, "https://example.org/%u", expected->url);
    (void)snprintf(secret, sizeof secret, "sealed %u", expected->secret);
    assert_true(bytes_is(webhook.url, url) && bytes_is(webhook.sealed, secret));
    assert_int_equal(webhook.disabled_at > 0, expected->disabled);
}

static void test_random_commands(void **state)
{
    (void)state;
    struct model model = {.owner = {{1}}, .other = {{2}}};
    world_open(&model.world, test_seed("webhooks"));
    for (unsigned i = 0; i < STEPS; i++) {
        unsigned t = (unsigned)below(&model.world.random, TOPICS), g = (unsigned)below(&model.world.random, GROUPS);
        switch (below(&model.world.random, 20)) {
        case 0: delete_topic(&model, t); break;
        case 1:
        case 2: put_topic(&model, t); break;
        case 3: delete_group(&model, t, g); break;
        default: change(&model, t, g); break;
        }
        compare(&model, t, g);
    }
    assert_true(model.world.results[ERR_FORBIDDEN] > 0 && model.world.results[ERR_NOT_FOUND] > 0);
    world_close(&model.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_commands)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
