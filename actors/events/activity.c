/* Sends activities to the partitions of their audiences, and keeps them there for a bounded time. */
#include "actors/events/activity.h"

#include "actors/auth/auth.h"
#include "actors/events/limits.h"
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/restored.h"
#include "actors/shared/push_outbox.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

enum { EXPIRE_STEP = 2, CURSOR_BYTES = 8 };

const struct field activity_fields[] = {
    FIELD_INT(1, activity, type, 0, 255, 0), FIELD_ID(2, activity, at, 0),      FIELD_ID(3, activity, account, 0),
    FIELD_ID(4, activity, space, 0),         FIELD_ID(5, activity, channel, 0), FIELD_ID(6, activity, message, 0),
    FIELD_BLOB(7, activity, before, 0),      FIELD_BLOB(8, activity, after, 0), FIELDS_END};
static const struct field head_fields[] = {FIELD_INT(1, activity_head, newest, 0, INT64_MAX, 0),
                                           FIELD_INT(2, activity_head, dropped, 0, INT64_MAX, 0),
                                           FIELD_ID(3, activity_head, sent, 0), FIELDS_END};
#define HEAD_SET(head, member, value) FIELD_SET(head_fields, head, struct activity_head, member, value)
#define HEAD_KEY BYTES_LIT("head")

/* ---- rows ---- */

struct activity_key {
    uint8_t b[sizeof(struct id) + CURSOR_BYTES];
};

static struct activity_key key_of(struct id audience, uint64_t cursor)
{
    struct activity_key key;
    memcpy(key.b, audience.b, sizeof audience.b);
    put_be(key.b + sizeof audience.b, CURSOR_BYTES, cursor);
    return key;
}

static struct bytes key_bytes(const struct activity_key *key)
{
    return bytes_of(key->b, sizeof key->b);
}

static struct bytes age_bytes(const struct activity_key *key)
{
    return bytes_of(key->b + sizeof(struct id), CURSOR_BYTES);
}

enum err activity_head_load(struct rows *rows, struct activity_head *out)
{
    struct bytes value;
    *out = (struct activity_head){0};
    enum err err = rows_get(rows, TABLE_ACTIVITY_HEAD, HEAD_KEY, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(head_fields, value, out);
}

static enum err head_store(struct rows *rows, const struct activity_head *head)
{
    struct buf packed = {0};
    field_pack(&packed, head_fields, head);
    enum err err = rows_put(rows, TABLE_ACTIVITY_HEAD, HEAD_KEY, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err activity_next(struct rows *rows, struct id audience, uint64_t *cursor, struct activity *out)
{
    struct activity_key from = key_of(audience, *cursor + 1);
    struct bytes key, value;
    TRY(rows_seek_ge(rows, TABLE_ACTIVITY, key_bytes(&from), &key, &value));
    TRY(bytes_start_with(key, id_bytes(&audience)) ? OK : ERR_NOT_FOUND);
    TRY(key.len == sizeof from.b ? OK : ERR_CORRUPT);
    *cursor = get_be(key.ptr + sizeof audience.b, CURSOR_BYTES);
    *out = (struct activity){0};
    return field_unpack(activity_fields, value, out);
}

bool activity_cursor_is_lost(struct rows *rows, const struct activity_head *head, uint64_t cursor)
{
    struct activity_key key = key_of((struct id){{0}}, cursor);
    struct bytes value;
    return cursor != (uint64_t)head->dropped && rows_get(rows, TABLE_ACTIVITY_AGE, age_bytes(&key), &value) != OK;
}

enum err activity_cursor_at(struct rows *rows, const struct activity_head *head, uint64_t *cursor)
{
    struct activity_key after = key_of((struct id){{0}}, *cursor + 1);
    struct bytes age, value;
    enum err err =
        head->newest == 0 ? ERR_NOT_FOUND : rows_seek_lt(rows, TABLE_ACTIVITY_AGE, age_bytes(&after), &age, &value);
    *cursor = err == OK ? key_u64(age) : (uint64_t)head->dropped;
    return err == ERR_NOT_FOUND ? OK : err;
}

struct id activity_watch_id(struct id space, unsigned partition)
{
    put_be(space.b, 2, 0x8000 | partition); /* no real id is from that far in the future */
    return space;
}

/* ---- storing ---- */

static enum err expire(struct command_context *ctx, struct activity_head *head)
{
    for (int i = 0; i < EXPIRE_STEP; i++) {
        struct id audience = {{0}};
        struct bytes age, value;
        enum err err = rows_seek_ge(ctx->rows, TABLE_ACTIVITY_AGE, BYTES_NONE, &age, &value);
        if (err != OK || events_cursor_ms(key_u64(age)) > ctx->now_ms - LIMIT_EVENTS_MS) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (value.len == sizeof audience.b) {
            memcpy(audience.b, value.ptr, sizeof audience.b);
        }
        struct activity_key key = key_of(audience, key_u64(age));
        HEAD_SET(head, dropped, (int64_t)key_u64(age));
        TRY(id_is_none(audience) ? OK : rows_del(ctx->rows, TABLE_ACTIVITY, key_bytes(&key)));
        TRY(rows_del(ctx->rows, TABLE_ACTIVITY_AGE, age_bytes(&key)));
    }
    return OK;
}

static void wake_audience(struct command_context *ctx, const struct activity *activity, unsigned partition)
{
    bool for_members = id_is_none(activity->account);
    context_touch(ctx, for_members ? activity_watch_id(activity->space, partition) : activity->account);
}

/* Whether the account wants to hear of the message is decided when the notification is sent. */
static enum err push(struct command_context *ctx, const struct activity *activity)
{
    bool is_direct = activity->type == ACTIVITY_DIRECT_MESSAGE;
    if (!is_direct && activity->type != ACTIVITY_MENTION) {
        return OK;
    }
    struct push_notification notification =
        push_notification_of(ctx, is_direct ? PUSH_MESSAGE : PUSH_MENTION, activity->message);
    PUSH_SET(&notification, channel, activity->channel);
    PUSH_SET(&notification, at, activity->at);
    if (!id_is_none(activity->account)) {
        return push_put(ctx, activity->account, &notification);
    }
    PUSH_SET(&notification, space, activity->space);
    return push_broadcast(ctx, &notification);
}

/* The caller stores the head. Nothing is stored for an account that is gone. */
static enum err store(struct command_context *ctx, struct activity_head *head, struct bytes packed)
{
    struct activity activity = {0};
    struct account owner;
    TRY(field_unpack(activity_fields, packed, &activity));
    enum err err = id_is_none(activity.account) ? OK : account_find(ctx->rows, activity.account, &owner);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(expire(ctx, head));
    TRY(push(ctx, &activity));
    struct id audience = id_is_none(activity.account) ? activity.space : activity.account;
    uint64_t now = (uint64_t)ctx->order_ms << EVENT_CURSOR_SHIFT | restored_counter_start(ctx, RESTORED_CURSOR_MARK);
    uint64_t cursor = now > (uint64_t)head->newest ? now : (uint64_t)head->newest + 1;
    struct activity_key key = key_of(audience, cursor);
    HEAD_SET(head, newest, (int64_t)cursor);
    wake_audience(ctx, &activity, ctx->partition);
    TRY(rows_put(ctx->rows, TABLE_ACTIVITY, key_bytes(&key), packed));
    return rows_put(ctx->rows, TABLE_ACTIVITY_AGE, age_bytes(&key), id_bytes(&audience));
}

static enum err store_all(struct command_context *ctx, struct activity_head *head, struct bytes list)
{
    struct bytes item;
    while (field_objects_next(&list, &item)) {
        TRY(store(ctx, head, item));
    }
    return OK;
}

enum err activities_take(struct command_context *ctx, struct id nobody, struct bytes data)
{
    struct activity_head head;
    (void)nobody;
    TRY(activity_head_load(ctx->rows, &head));
    TRY(store_all(ctx, &head, data));
    return head_store(ctx->rows, &head);
}

/* ---- sending ---- */

static void add_packed(struct buf *list, const struct activity *activity)
{
    const struct id ids[] = {activity->at, activity->account, activity->space, activity->channel, activity->message};
    struct activity item = *activity;
    item.set = (struct fieldset){.has = field_bit(0)};
    for (unsigned i = 0; i < ARRAY_LEN(ids); i++) { /* in the order of activity_fields */
        item.set.has |= id_is_none(ids[i]) ? 0 : field_bit(i + 1);
    }
    if (activity->type == ACTIVITY_CHANNEL) {
        FIELD_SET(activity_fields, &item, struct activity, before, activity->before);
        FIELD_SET(activity_fields, &item, struct activity, after, activity->after);
    }
    field_objects_add(list, activity_fields, &item);
}

enum err activity_send_to(struct command_context *ctx, unsigned partition, const struct activity *activity)
{
    struct activity_head head;
    struct buf list = {0};
    if (ctx->known < ACTIVITY_SINCE) {
        return OK;
    }
    TRY(activity_head_load(ctx->rows, &head));
    bool is_local = partition == ctx->partition, is_newer = id_less(head.sent, activity->at);
    if (is_newer) {
        HEAD_SET(&head, sent, activity->at);
    }
    /* A node may apply the activity before this command. Its streams then wait for this touch. */
    wake_audience(ctx, activity, partition);
    add_packed(&list, activity);
    enum err err = is_local ? store_all(ctx, &head, buf_bytes(&list))
                            : relay_append(ctx, partition, PARCEL_ACTIVITIES, buf_bytes(&list));
    buf_free(&list);
    return err == OK && (is_local || is_newer) ? head_store(ctx->rows, &head) : err;
}

enum err activity_send(struct command_context *ctx, const struct activity *activity)
{
    return activity_send_to(ctx, id_partition(activity->account), activity);
}

/* ---- the whole table ---- */

/* The rows by age stay, because other accounts' cursors may name them. */
enum err activities_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    for (uint64_t cursor = 0; *out_erased < limit; ++*out_erased) {
        struct activity activity;
        enum err err = activity_next(ctx->rows, account, &cursor, &activity);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        struct activity_key key = key_of(account, cursor);
        TRY(rows_del(ctx->rows, TABLE_ACTIVITY, key_bytes(&key)));
        TRY(rows_put(ctx->rows, TABLE_ACTIVITY_AGE, age_bytes(&key), BYTES_NONE));
    }
    return OK;
}

enum err activities_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_ACTIVITY_AGE, BYTES_NONE);
    struct activity_head head;
    struct bytes age, value;
    uint64_t named = 0, stored;
    enum err err;
    TRY(activity_head_load(rows, &head));
    uint64_t last = (uint64_t)head.dropped;
    while ((err = walk_next(&walk, &age, &value)) == OK) {
        struct id audience;
        TRY(age.len == CURSOR_BYTES && key_u64(age) > last ? OK : ERR_CORRUPT);
        last = key_u64(age);
        if (value.len == sizeof audience.b) {
            memcpy(audience.b, value.ptr, sizeof audience.b);
            struct activity_key key = key_of(audience, last);
            TRY(rows_get(rows, TABLE_ACTIVITY, key_bytes(&key), &value) == OK ? OK : ERR_CORRUPT);
            named++;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_count(rows, TABLE_ACTIVITY, BYTES_NONE, &stored));
    return stored == named && last == (uint64_t)head.newest ? OK : ERR_CORRUPT;
}

/* Any activity may be lost, so all are dropped: clients that resume are told of a gap. */
enum err activities_repair(struct rows *rows)
{
    struct activity_head head;
    TRY(activity_head_load(rows, &head));
    TRY(walk_erase(rows, TABLE_ACTIVITY, BYTES_NONE));
    TRY(walk_erase(rows, TABLE_ACTIVITY_AGE, BYTES_NONE));
    if (head.newest == 0) {
        return OK;
    }
    HEAD_SET(&head, dropped, head.newest);
    return head_store(rows, &head);
}
