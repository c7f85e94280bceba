#include "actors/queue/rows/topic.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/limits.h"
#include "node/base/backoff.h"
#include "node/base/digest.h"
#include "node/base/endian.h"

const char *const topic_overflows[] = {"reject", "drop_oldest", NULL};

#define STORED(name, type, presence, usual, since_, row, in, out, ...) \
    {FIELD_AT(TYPE_##type, row, topic, name, 0), .since = (since_), __VA_ARGS__},
/* clang-format off */
const struct field topic_fields[] = {
    FIELD_STRING(1, topic, name, 1, LIMIT_TOPIC_BYTES, 0),
    TOPIC_SETTINGS_FIRST(STORED) TOPIC_SETTINGS_PARTITIONS(STORED) TOPIC_SETTINGS_IDLE(STORED)
    FIELD_STRINGS(10, topic, publish, 0),
    FIELD_STRINGS(11, topic, consume, 0),
    FIELD_TIME(12, topic, created_at, 0),
    FIELD_TIME(13, topic, updated_at, 0),
    FIELD_ID(14, topic, owner, 0),
    FIELD_BLOB(15, topic, publish_ids, 0),
    FIELD_BLOB(16, topic, consume_ids, 0),
    {FIELD_AT(TYPE_BOOL, 17, topic, publish_all, FIELD_HIDDEN)},
    {FIELD_AT(TYPE_BOOL, 18, topic, consume_all, FIELD_HIDDEN)},
    {FIELD_AT(TYPE_INT, 19, topic, tid, FIELD_HIDDEN), .min = 0, .max = INT64_MAX},
    TOPIC_SETTINGS_BACKOFF(STORED)
    {FIELD_AT(TYPE_ID, 23, topic, giver, FIELD_HIDDEN), .since = TOPIC_GIFTS_SINCE},
    {FIELD_AT(TYPE_BOOL, 24, topic, is_given, FIELD_HIDDEN), .since = TOPIC_GIFTS_SINCE},
    TOPIC_SETTINGS_BYTES(STORED) TOPIC_SETTINGS_JITTER(STORED) TOPIC_SETTINGS_LATEST(STORED)
    {FIELD_AT(TYPE_INT, 27, topic, published_when_given, FIELD_HIDDEN), .max = INT64_MAX, .since = GIFT_IN_USE_SINCE},
    {FIELD_AT(TYPE_INT, 28, topic, version, FIELD_HIDDEN), .max = INT64_MAX, .since = TOPIC_VERSIONS_SINCE},
    {FIELD_AT(TYPE_BOOL, 70, topic, is_retention_named, FIELD_HIDDEN), .since = KEEP_SINCE},
    FIELDS_END};
/* clang-format on */

/* Rows from before KEEP_SINCE do not say. The default's value then counts as not named, so the upgrade protects those
 * topics without a migration. But an SQS queue, which is known by its settings, always has a retention. */
bool topic_names_retention(const struct topic *topic)
{
    if (FIELD_HAS(topic_fields, topic, struct topic, is_retention_named)) {
        return topic->is_retention_named;
    }
    const bool is_sqs_queue = topic->batch_retries && topic->keep_metadata && !topic->retain_acked;
    return topic->retention_ms != LIMIT_RETENTION_DEFAULT_MS || is_sqs_queue;
}

bool topic_keeps_unfinished(const struct topic *topic, unsigned known)
{
    return known >= KEEP_SINCE && !topic_names_retention(topic);
}

bool topic_has_no_users(const struct topic *topic)
{
    return id_is_none(topic->owner) && topic->publish_ids.len + topic->consume_ids.len == 0 && !topic->publish_all &&
           !topic->consume_all;
}

static bool holds(struct bytes ids, struct id account)
{
    for (size_t at = 0; at + sizeof account <= ids.len; at += sizeof account) {
        if (memcmp(ids.ptr + at, account.b, sizeof account.b) == 0) {
            return true;
        }
    }
    return false;
}

bool topic_allows(const struct topic *topic, const struct caller *caller, enum topic_use use)
{
    bool account = !id_is_none(caller->account);
    if (caller->role == ROLE_ADMIN || (account && id_eq(caller->account, topic->owner))) {
        return true;
    }
    switch (use) {
    case USE_PUBLISH: return account && (topic->publish_all || holds(topic->publish_ids, caller->account));
    case USE_CONSUME: return account && (topic->consume_all || holds(topic->consume_ids, caller->account));
    case USE_MANAGE: break;
    }
    return false;
}

size_t topic_message_bytes_max(const struct topic *topic)
{
    return topic->max_message_bytes > 0 ? (size_t)topic->max_message_bytes : LIMIT_QUEUE_MESSAGE_BYTES;
}

int64_t topic_backoff_max_ms(const struct topic *topic)
{
    return topic->backoff_max_ms > 0 ? topic->backoff_max_ms : MAX(topic->backoff_ms, LIMIT_BACKOFF_MAX_DEFAULT_MS);
}

int64_t topic_backoff_ms(const struct topic *topic, uint32_t attempt, unsigned known)
{
    int64_t delay = topic->backoff_ms, most = topic_backoff_max_ms(topic);
    if (known < LONG_BACKOFF_SINCE && topic->backoff_max_ms <= 0) {
        most = LIMIT_BACKOFF_MAX_DEFAULT_MS;
    }
    if (delay <= 0 || most > LIMIT_BACKOFF_MS) {
        return 0;
    }
    return backoff_delay_ms(delay, (int64_t)attempt - 1, most);
}

int64_t topic_jitter_ms(const struct topic *topic, int64_t delay_ms, uint64_t seed, uint64_t number)
{
    if (topic->backoff_jitter_percent == 0) {
        return delay_ms;
    }
    struct digest chance = digest_of(bytes_of(&seed, sizeof seed), bytes_of(&number, sizeof number));
    return delay_ms -
           (int64_t)(key_read_u64(chance.b) % (uint64_t)(delay_ms * topic->backoff_jitter_percent / 100 + 1));
}

struct id topic_watch_id(struct bytes name)
{
    struct id id;
    struct digest digest = digest_of(BYTES_LIT("topic"), name);
    memcpy(id.b, digest.b, sizeof id.b);
    return id;
}

/* ---- keys ---- */

void key_u32(struct queue_key *key, uint32_t value)
{
    CHECK(key->len + 4 <= sizeof key->b);
    put_be(key->b + key->len, 4, value);
    key->len += 4;
}

void key_u64_add(struct queue_key *key, uint64_t value)
{
    CHECK(key->len + 8 <= sizeof key->b);
    put_be(key->b + key->len, 8, value);
    key->len += 8;
}

void key_bytes_add(struct queue_key *key, struct bytes bytes)
{
    CHECK(key->len + bytes.len <= sizeof key->b);
    if (bytes.len > 0) {
        memcpy(key->b + key->len, bytes.ptr, bytes.len);
    }
    key->len += bytes.len;
}

struct queue_key webhook_key(uint64_t tid, struct bytes group)
{
    struct queue_key key = {.len = 0};
    key_u64_add(&key, tid);
    key_bytes_add(&key, group);
    return key;
}

struct queue_key topic_key(uint64_t tid)
{
    struct queue_key key;
    key.len = 8;
    put_be(key.b, 8, tid);
    return key;
}

struct queue_key queue_key(uint64_t tid, enum queue_row row)
{
    struct queue_key key = topic_key(tid);
    key.b[key.len++] = (uint8_t)row;
    return key;
}

struct queue_key queue_group_key(uint64_t tid, uint32_t gid, enum queue_group_row row)
{
    struct queue_key key = topic_key(tid);
    key_u32(&key, gid);
    key.b[key.len++] = (uint8_t)row;
    return key;
}

struct queue_key queue_message_key(uint64_t tid, uint64_t number)
{
    struct queue_key key = topic_key(tid);
    key_u64_add(&key, number);
    return key;
}

uint32_t key_read_u32(const uint8_t *at)
{
    return (uint32_t)get_be(at, 4);
}

uint64_t key_read_u64(const uint8_t *at)
{
    return get_be(at, 8);
}

enum err queue_seek_ge(struct rows *rows, uint8_t table, const struct queue_key *from, size_t prefix_len,
                       struct bytes *out_key, struct bytes *out_value)
{
    TRY(rows_seek_ge(rows, table, key_of(from), out_key, out_value));
    return bytes_start_with(*out_key, bytes_of(from->b, prefix_len)) ? OK : ERR_NOT_FOUND;
}

struct walk queue_rows(struct rows *rows, uint8_t table, struct queue_key prefix)
{
    return walk_of(rows, table, key_of(&prefix));
}

enum err queue_rows_count(struct rows *rows, uint8_t table, struct queue_key prefix, uint64_t *out)
{
    return walk_count(rows, table, key_of(&prefix), out);
}

enum err queue_rows_erase(struct rows *rows, uint8_t table, struct queue_key prefix)
{
    return walk_erase(rows, table, key_of(&prefix));
}

struct queue_key time_key(int64_t at, enum queue_time type, uint64_t tid)
{
    struct queue_key key;
    key.len = 9;
    put_be(key.b, 8, (uint64_t)at);
    key.b[8] = (uint8_t)type;
    key_u64_add(&key, tid);
    return key;
}

struct queue_key delayed_time(uint64_t tid, const struct queue_message *message, uint8_t *out_table)
{
    struct queue_key key = time_key(message->available_at, TIME_DELAYED, tid);
    key_u64_add(&key, message->id);
    *out_table = (message->flags & QUEUE_MESSAGE_DATED) != 0 ? TABLE_QUEUE_DATE : TABLE_QUEUE_TIME;
    return key;
}

/* ---- loading ---- */

enum err topic_find(struct rows *rows, struct bytes name, struct topic *out)
{
    struct bytes packed;
    TRY(rows_get(rows, TABLE_TOPIC, name, &packed));
    *out = (struct topic){0};
    return field_unpack(topic_fields, packed, out);
}

#define COMPLETE(member)                                                        \
    do {                                                                        \
        if (!FIELD_HAS(topic_fields, topic, struct topic, member)) {            \
            FIELD_SET(topic_fields, topic, struct topic, member, from->member); \
        }                                                                       \
    } while (0)

#define DEFAULT(name, type, presence, usual, ...) .name = usual, /* NOLINT(bugprone-macro-parentheses): may be {0} */
#define COMPLETE_SETTING(name, type, presence, ...)                                                \
    if (SETTING_##presence == SETTING_IF_GIVEN ? FIELD_HAS(topic_fields, from, struct topic, name) \
                                               : SETTING_IS_IN_USE(from->name, type, presence)) {  \
        COMPLETE(name);                                                                            \
    }

void topic_complete(struct topic *topic, const struct topic *as_it_is)
{
    static const struct topic usual = {TOPIC_SETTINGS(DEFAULT)};
    const struct topic *from = as_it_is != NULL ? as_it_is : &usual;
    if (!FIELD_HAS(topic_fields, topic, struct topic, retention_ms) &&
        FIELD_HAS(topic_fields, from, struct topic, is_retention_named)) {
        COMPLETE(is_retention_named);
    }
    TOPIC_SETTINGS(COMPLETE_SETTING)
    COMPLETE(publish);
    COMPLETE(publish_ids);
    COMPLETE(publish_all);
    COMPLETE(consume);
    COMPLETE(consume_ids);
    COMPLETE(consume_all);
}

#define COMPARE(name, ...) is_same = is_same && SETTING_EQ(x.name, y.name);

bool topic_is_same(const struct topic *a, const struct topic *b)
{
    struct topic x = *a, y = *b;
    x.backoff_max_ms = topic_backoff_max_ms(a); /* as responses show it, which a client may send back */
    y.backoff_max_ms = topic_backoff_max_ms(b);
    bool is_same = bytes_eq(a->publish_ids, b->publish_ids) && bytes_eq(a->consume_ids, b->consume_ids) &&
                   a->publish_all == b->publish_all && a->consume_all == b->consume_all && id_eq(a->owner, b->owner);
    TOPIC_SETTINGS(COMPARE)
    return is_same && topic_names_retention(a) == topic_names_retention(b);
}

void state_row_add(struct buf *row, const void *state, size_t size, struct bytes name)
{
    uint32_t len = (uint32_t)size;
    buf_add(row, &len, sizeof len);
    buf_add(row, state, size);
    buf_add_bytes(row, name);
}

bool state_row_read(struct bytes row, void *out, size_t size, struct bytes *out_name)
{
    uint32_t len;
    memset(out, 0, size);
    if (row.len < sizeof len) {
        return false;
    }
    memcpy(&len, row.ptr, sizeof len);
    if (len > row.len - sizeof len) {
        return false;
    }
    memcpy(out, row.ptr + sizeof len, len < size ? len : size);
    *out_name = bytes_of(row.ptr + sizeof len + len, row.len - sizeof len - len);
    return true;
}

enum err topic_state_find(struct rows *rows, uint64_t tid, struct topic_state *out, struct bytes *out_name)
{
    struct queue_key key = queue_key(tid, ROW_STATE);
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE, key_of(&key), &value));
    return state_row_read(value, out, sizeof *out, out_name) && out->span.len <= KEY_SPAN_KEYS ? OK : ERR_CORRUPT;
}

static size_t stored_size(const struct topic_state *state)
{
    if (state->keys_kept_until != 0) {
        return sizeof *state;
    }
    if (state->reserved_until != 0) {
        return offsetof(struct topic_state, keys_kept_until);
    }
    if (state->ordered_keys != 0) {
        return offsetof(struct topic_state, reserved_until);
    }
    if (memcmp(&state->ends, &(struct topic_ends){0}, sizeof state->ends) != 0) {
        return offsetof(struct topic_state, ordered_keys);
    }
    if (state->tenant_settings != 0) {
        return offsetof(struct topic_state, ends);
    }
    if (state->sealed_until != 0) {
        return offsetof(struct topic_state, has_tenant_bounds);
    }
    if (state->tenants.subqueues != 0 || state->tenants.catch_up_at != 0) {
        return offsetof(struct topic_state, sealed_until);
    }
    if (state->returned_bytes != 0) {
        return offsetof(struct topic_state, tenants);
    }
    if ((state->sized_from | state->spans | state->span.len) == 0) {
        return offsetof(struct topic_state, sized_from);
    }
    return offsetof(struct topic_state, span.keys) + state->span.len * sizeof state->span.keys[0];
}

enum err topic_state_put(struct rows *rows, uint64_t tid, const struct topic_state *state, struct bytes name)
{
    struct queue_key key = queue_key(tid, ROW_STATE);
    struct buf value = {0};
    state_row_add(&value, state, stored_size(state), name);
    enum err err = rows_put(rows, TABLE_QUEUE, key_of(&key), buf_bytes(&value));
    buf_free(&value);
    return err;
}

/* ---- ordinals ---- */

static enum err u64_row(struct rows *rows, const struct queue_key *key, uint64_t *out)
{
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE, key_of(key), &value));
    TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
    memcpy(out, value.ptr, sizeof *out);
    return OK;
}

static struct queue_key ordinal_key(uint64_t ordinal)
{
    struct queue_key key = queue_key(0, ROW_ORDINAL);
    key_u64_add(&key, ordinal);
    return key;
}

enum err ordinal_find(struct rows *rows, uint64_t ordinal, uint64_t *out_tid)
{
    struct queue_key key = ordinal_key(ordinal);
    return u64_row(rows, &key, out_tid);
}

enum err ordinal_put(struct rows *rows, uint64_t ordinal, uint64_t tid)
{
    struct queue_key key = ordinal_key(ordinal), last_key = queue_key(0, ROW_ORDINALS);
    uint64_t last = 0;
    enum err err = u64_row(rows, &last_key, &last);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    last = ordinal > last ? ordinal : last;
    TRY(rows_put(rows, TABLE_QUEUE, key_of(&last_key), bytes_of(&last, sizeof last)));
    return rows_put(rows, TABLE_QUEUE, key_of(&key), bytes_of(&tid, sizeof tid));
}

enum err ordinal_give(struct rows *rows, uint64_t tid, uint64_t *out)
{
    struct queue_key key = queue_key(0, ROW_ORDINALS);
    uint64_t last = 0;
    enum err err = u64_row(rows, &key, &last);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    *out = last + 1;
    return ordinal_put(rows, *out, tid);
}

enum err ordinal_forget(struct rows *rows, uint64_t ordinal)
{
    struct queue_key key = ordinal_key(ordinal);
    enum err err = rows_del(rows, TABLE_QUEUE, key_of(&key));
    return err == ERR_NOT_FOUND ? OK : err; /* of a topic that damage has taken it from */
}
