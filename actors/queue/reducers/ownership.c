/* Decides who pays for a topic, and keeps the count of each account's topics. */
#include "actors/queue/reducers/ownership.h"

#include "actors/features.h"
#include "actors/queue/copies/copy.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/quota.h"

/* ---- reducers ---- */

void topic_set_payer(struct topic *topic, struct id payer)
{
    if (id_eq(payer, topic->owner)) {
        FIELD_CLEAR(topic_fields, topic, struct topic, is_given);
        FIELD_CLEAR(topic_fields, topic, struct topic, giver);
        topic->is_given = false;
    } else {
        FIELD_SET(topic_fields, topic, struct topic, is_given, true);
        FIELD_SET(topic_fields, topic, struct topic, giver, payer);
    }
}

void topic_choose_payer(const struct command_context *ctx, const struct topic *before, const struct put_topic *put,
                        struct topic *topic)
{
    bool is_admin = ctx->caller.role == ROLE_ADMIN;
    bool returns_to_payer = before != NULL && id_eq(*topic_payer(before), topic->owner);
    if (ctx->known < TOPIC_GIFTS_SINCE || returns_to_payer || put->owner_pays ||
        (is_admin && (before == NULL || !id_is_none(put->owner)))) {
        topic_set_payer(topic, topic->owner);
    } else if (is_admin && !id_eq(ctx->caller.account, topic->owner)) {
        topic_set_payer(topic, *topic_payer(before));
    } else {
        topic_set_payer(topic, ctx->caller.account);
    }
}

struct queue_key topic_given_key(struct id giver, struct bytes name)
{
    struct queue_key key = queue_key(0, ROW_GIVEN);
    key_bytes_add(&key, id_bytes(&giver));
    key_bytes_add(&key, name);
    return key;
}

static bool has_giver(const struct topic *topic)
{
    return topic->is_given && !id_is_none(topic->giver);
}

bool topic_allows_deletion(const struct topic *topic, const struct caller *caller)
{
    return topic_allows(topic, caller, USE_MANAGE) || (has_giver(topic) && id_eq(topic->giver, caller->account));
}

/* A message that replaces another counts as a duplicate. */
static int64_t publishes_of(const struct topic_state *state)
{
    return (int64_t)(state->published + state->duplicates);
}

bool topic_gift_is_in_use(const struct topic *topic, const struct topic_state *state, const struct caller *caller,
                          unsigned known)
{
    return known >= GIFT_IN_USE_SINCE && !topic_allows(topic, caller, USE_MANAGE) &&
           publishes_of(state) > topic->published_when_given &&
           state->retained + state->delayed + state->returned_bytes > 0;
}

enum err topic_check_deletion(const struct queue *queue)
{
    struct command_context *ctx = queue->ctx;
    if (!topic_allows_deletion(&queue->topic, &ctx->caller)) {
        return ERR_FORBIDDEN;
    }
    if (topic_gift_is_in_use(&queue->topic, &queue->state, &ctx->caller, ctx->known)) {
        return context_limit(ctx, ERR_FORBIDDEN, TOPIC_GIFT_IN_USE);
    }
    return OK;
}

void topic_note_gift(const struct queue *queue, struct topic *topic)
{
    FIELD_CLEAR(topic_fields, topic, struct topic, published_when_given);
    if (queue != NULL && topic->is_given && queue->ctx->known >= GIFT_IN_USE_SINCE) {
        bool is_new = !id_eq(queue->topic.owner, topic->owner);
        FIELD_SET(topic_fields, topic, struct topic, published_when_given,
                  is_new ? publishes_of(&queue->state) : queue->topic.published_when_given);
    }
}

enum err topic_count(struct rows *rows, const struct topic *topic, int by)
{
    if (has_giver(topic)) {
        struct queue_key key = topic_given_key(topic->giver, topic->name);
        TRY(by > 0 ? rows_put(rows, TABLE_QUEUE, key_of(&key), BYTES_NONE) : rows_del(rows, TABLE_QUEUE, key_of(&key)));
    }
    return quota_count(rows, TABLE_TOPIC_COUNT, *topic_payer(topic), by);
}

static enum err change_payer(struct queue *queue, struct id payer)
{
    TRY(topic_count(queue->rows, &queue->topic, -1));
    topic_set_payer(&queue->topic, payer);
    TRY(topic_count(queue->rows, &queue->topic, 1));
    return packed_row_put(queue->rows, TABLE_TOPIC, queue->name, topic_fields, &queue->topic);
}

enum err topic_forget_giver(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased)
{
    struct walk walk = queue_rows(ctx->rows, TABLE_QUEUE, topic_given_key(account, BYTES_NONE));
    struct bytes name, value;
    enum err err = OK;
    while (*erased < limit && (err = walk_next(&walk, &name, &value)) == OK) {
        struct queue queue;
        TRY(queue_open(&queue, ctx, name));
        TRY(change_payer(&queue, (struct id){{0}}));
        ++*erased;
        TRY(copy_send_forgotten(ctx, &queue.topic, limit, erased));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- invariants ---- */

/* Subtracts the topics of an index that the account pays for. */
static enum err subtract_paid(struct walk index, struct id account, bool given, int64_t *count)
{
    struct bytes name, value;
    enum err err;
    while ((err = walk_next(&index, &name, &value)) == OK) {
        struct topic topic;
        TRY(topic_find(index.rows, name, &topic) == OK ? OK : ERR_CORRUPT);
        *count -= topic.is_given == given && id_eq(*topic_payer(&topic), account);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err check_totals(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_TOPIC, BYTES_NONE);
    struct bytes name, value;
    uint64_t given = 0, indexed;
    int64_t paid = 0;
    enum err err;
    while ((err = walk_next(&walk, &name, &value)) == OK) {
        struct topic topic = {0};
        TRY(field_unpack(topic_fields, value, &topic));
        paid += !id_is_none(*topic_payer(&topic));
        given += has_giver(&topic);
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(queue_rows_count(rows, TABLE_QUEUE, queue_key(0, ROW_GIVEN), &indexed));
    return indexed == given ? quota_check(rows, TABLE_TOPIC_COUNT, paid) : ERR_CORRUPT;
}

enum err topic_check_counts(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_TOPIC_COUNT, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id account;
        int64_t count;
        TRY(key.len == sizeof account.b ? OK : ERR_CORRUPT);
        memcpy(account.b, key.ptr, sizeof account.b);
        TRY(quota_used(rows, TABLE_TOPIC_COUNT, account, &count));
        TRY(subtract_paid(walk_of(rows, TABLE_TOPIC_USER, key), account, false, &count));
        TRY(subtract_paid(queue_rows(rows, TABLE_QUEUE, topic_given_key(account, BYTES_NONE)), account, true, &count));
        TRY(count == 0 ? OK : ERR_CORRUPT);
    }
    return err == ERR_NOT_FOUND ? check_totals(rows) : err;
}
