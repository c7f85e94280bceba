/* The rows of push subscriptions and of their outbox. */
#include "actors/shared/push_outbox.h"

#include "actors/features.h"
#include "actors/shared/packed_row.h"
#include "node/base/walk.h"

const char *const push_types[] = {"reminder",           "message",           "mention",    "channel_message",
                                  "friend_request",     "assignment",        "invitation", "reminder_upcoming",
                                  "reminder_completed", "reminder_declined", NULL};
_Static_assert(ARRAY_LEN(push_types) == PUSH_TYPES + 1, "each type has a name");

const struct field push_notification_fields[] = {
    FIELD_ENUM(1, push_notification, type, push_types, 0),
    FIELD_ID(2, push_notification, about, 0),
    FIELD_INT(3, push_notification, created_ms, 0, INT64_MAX, 0),
    FIELD_ID(4, push_notification, channel, 0),
    FIELD_ID(5, push_notification, at, 0),
    FIELD_ID(6, push_notification, space, 0),
    FIELD_ID(7, push_notification, after, 0),
    {FIELD_AT(TYPE_STRING, 20, push_notification, from, 0), .since = ASSIGNMENT_NOTICES_SINCE},
    FIELDS_END};

const struct field push_subscription_fields[] = {FIELD_ID(1, push_subscription, id, FIELD_REQUIRED),
                                                 FIELD_ID(2, push_subscription, session, FIELD_REQUIRED),
                                                 FIELD_STRING(3, push_subscription, endpoint, 0, 0, FIELD_REQUIRED),
                                                 FIELD_TIME(4, push_subscription, created_at, FIELD_REQUIRED),
                                                 FIELD_STRING(5, push_subscription, failure, 0, 0, 0),
                                                 FIELD_TIME(6, push_subscription, failed_at, 0),
                                                 FIELD_BLOB(7, push_subscription, p256dh, 0),
                                                 FIELD_BLOB(8, push_subscription, auth, 0),
                                                 FIELDS_NAMED("PushSubscription")};

const struct field push_queue_fields[] = {FIELD_INT(1, push_queue, waiting, 0, INT64_MAX, 0),
                                          FIELD_INT(2, push_queue, failures, 0, INT64_MAX, 0),
                                          FIELD_INT(3, push_queue, due_ms, 0, INT64_MAX, 0), FIELDS_END};

#define QUEUE_SET(queue, member, value) FIELD_SET(push_queue_fields, queue, struct push_queue, member, value)

enum { KEY_BYTES = sizeof(struct id_pair), OUTBOX_KEY_BYTES = KEY_BYTES + sizeof(struct id) };

static struct bytes outbox_key(struct bytes key, struct id id, uint8_t out[OUTBOX_KEY_BYTES])
{
    CHECK(key.len == KEY_BYTES);
    memcpy(out, key.ptr, KEY_BYTES);
    memcpy(out + KEY_BYTES, id.b, sizeof id.b);
    return bytes_of(out, OUTBOX_KEY_BYTES);
}

static enum err unless_missing(enum err err)
{
    return err == ERR_NOT_FOUND ? OK : err;
}

struct push_notification push_notification_of(const struct command_context *ctx, enum push_type type, struct id about)
{
    struct push_notification notification = {0};
    PUSH_SET(&notification, type, (int)type);
    PUSH_SET(&notification, about, about);
    PUSH_SET(&notification, created_ms, ctx->now_ms);
    return notification;
}

enum err push_subscription_find(struct rows *rows, struct bytes key, struct arena *arena, struct push_subscription *out)
{
    struct bytes packed;
    *out = (struct push_subscription){0};
    TRY(rows_get(rows, TABLE_PUSH_SUBSCRIPTION, key, &packed));
    return field_unpack(push_subscription_fields, arena_copy(arena, packed), out);
}

enum err push_queue_find(struct rows *rows, struct bytes key, struct push_queue *out)
{
    struct bytes packed;
    *out = (struct push_queue){0};
    TRY(rows_get(rows, TABLE_PUSH_QUEUE, key, &packed));
    return field_unpack(push_queue_fields, packed, out);
}

enum err push_queue_store(struct rows *rows, struct bytes key, const struct push_queue *queue)
{
    return queue->waiting > 0 ? packed_row_put(rows, TABLE_PUSH_QUEUE, key, push_queue_fields, queue)
                              : rows_del(rows, TABLE_PUSH_QUEUE, key);
}

enum err push_next(struct walk *outbox, struct id *out_id, struct push_notification *out)
{
    struct bytes id, packed;
    *out = (struct push_notification){0};
    TRY(walk_next(outbox, &id, &packed));
    TRY(id.len == sizeof out_id->b ? OK : ERR_CORRUPT);
    memcpy(out_id->b, id.ptr, id.len);
    return field_unpack(push_notification_fields, packed, out);
}

/* Finds the waiting notification of that type and reminder. Errors: ERR_NOT_FOUND. */
static enum err find_reminder(struct rows *rows, struct bytes key, const struct push_notification *like, struct id *out)
{
    struct walk outbox = walk_of(rows, TABLE_PUSH_OUTBOX, key);
    struct push_notification waiting;
    do {
        TRY(push_next(&outbox, out, &waiting));
    } while (waiting.type != like->type || !id_eq(waiting.about, like->about));
    return OK;
}

/* Finds the notification that a full queue drops: the oldest that is no reminder, or else the oldest. */
static enum err find_dispensable(const struct command_context *ctx, struct bytes key, struct id *out)
{
    struct walk outbox = walk_of(ctx->rows, TABLE_PUSH_OUTBOX, key);
    struct push_notification waiting;
    TRY(push_next(&outbox, out, &waiting));
    struct id id = *out;
    while (ctx->known >= PUSH_NOTIFY_SINCE && waiting.type == PUSH_REMINDER) {
        enum err err = push_next(&outbox, &id, &waiting);
        if (err != OK) {
            return unless_missing(err);
        }
    }
    *out = id;
    return OK;
}

/* A reminder that fires again replaces its waiting notification, which would say the same. */
static enum err enqueue(struct command_context *ctx, struct bytes key, struct id id,
                        const struct push_notification *notification)
{
    struct rows *rows = ctx->rows;
    uint8_t room[OUTBOX_KEY_BYTES];
    struct push_queue queue;
    struct id displaced;
    enum err found = ERR_NOT_FOUND;
    TRY(unless_missing(push_queue_find(rows, key, &queue)));
    if (ctx->known >= PUSH_NOTIFY_SINCE &&
        (notification->type == PUSH_REMINDER || notification->type == PUSH_REMINDER_UPCOMING)) {
        found = find_reminder(rows, key, notification, &displaced);
    }
    if (found == ERR_NOT_FOUND && queue.waiting >= LIMIT_PUSH_WAITING) {
        found = find_dispensable(ctx, key, &displaced);
    }
    TRY(unless_missing(found));
    if (found == OK) {
        TRY(rows_del(rows, TABLE_PUSH_OUTBOX, outbox_key(key, displaced, room)));
        queue.waiting--;
    }
    QUEUE_SET(&queue, waiting, queue.waiting + 1);
    TRY(packed_row_put(rows, TABLE_PUSH_OUTBOX, outbox_key(key, id, room), push_notification_fields, notification));
    return push_queue_store(rows, key, &queue);
}

enum err push_put(struct command_context *ctx, struct id account, const struct push_notification *notification)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PUSH_SUBSCRIPTION, id_bytes(&account));
    struct bytes rest, value;
    struct id id = {{0}};
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        if (id_is_none(id)) { /* only now: without a subscription, the command makes the ids that it always made */
            id = context_new_id(ctx);
        }
        TRY(enqueue(ctx, walk_key(&walk), id, notification));
    }
    return unless_missing(err);
}

enum err push_broadcast_store(struct rows *rows, struct bytes id, const struct push_notification *broadcast)
{
    return packed_row_put(rows, TABLE_PUSH_BROADCAST, id, push_notification_fields, broadcast);
}

enum err push_broadcast(struct command_context *ctx, const struct push_notification *notification)
{
    struct bytes key, value;
    enum err err = rows_seek_ge(ctx->rows, TABLE_PUSH_SUBSCRIPTION, BYTES_NONE, &key, &value);
    if (err != OK) {
        return unless_missing(err);
    }
    struct id id = context_new_id(ctx);
    return push_broadcast_store(ctx->rows, id_bytes(&id), notification);
}

enum err push_drop(struct rows *rows, struct bytes key, struct id id)
{
    uint8_t room[OUTBOX_KEY_BYTES];
    struct push_queue before, after = {0};
    enum err err = rows_del(rows, TABLE_PUSH_OUTBOX, outbox_key(key, id, room));
    if (err != OK) {
        return unless_missing(err);
    }
    TRY(push_queue_find(rows, key, &before));
    QUEUE_SET(&after, waiting, before.waiting - 1);
    return push_queue_store(rows, key, &after);
}

enum err push_unsubscribe(struct rows *rows, struct bytes key)
{
    TRY(rows_del(rows, TABLE_PUSH_SUBSCRIPTION, key));
    TRY(unless_missing(rows_del(rows, TABLE_PUSH_QUEUE, key)));
    return walk_erase(rows, TABLE_PUSH_OUTBOX, key);
}

enum err push_end_session(struct rows *rows, struct id account, struct id session)
{
    struct walk walk = walk_of(rows, TABLE_PUSH_SUBSCRIPTION, id_bytes(&account));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct push_subscription subscription = {0};
        TRY(field_unpack(push_subscription_fields, value, &subscription));
        if (id_eq(subscription.session, session)) {
            TRY(push_unsubscribe(rows, walk_key(&walk)));
        }
    }
    return unless_missing(err);
}

/* ---- invariants ---- */

enum err push_check(struct rows *rows, struct arena *arena)
{
    struct walk walk = walk_of(rows, TABLE_PUSH_QUEUE, BYTES_NONE);
    struct bytes key, value;
    uint64_t counted = 0, found;
    enum err err;
    (void)arena;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct push_queue queue = {0};
        TRY(field_unpack(push_queue_fields, value, &queue));
        TRY(walk_count(rows, TABLE_PUSH_OUTBOX, key, &found));
        bool is_subscribed = rows_get(rows, TABLE_PUSH_SUBSCRIPTION, key, &value) == OK;
        TRY(is_subscribed && found > 0 && found == (uint64_t)queue.waiting ? OK : ERR_CORRUPT);
        counted += found;
    }
    TRY(unless_missing(err));
    TRY(walk_count(rows, TABLE_PUSH_OUTBOX, BYTES_NONE, &found));
    return found == counted ? OK : ERR_CORRUPT;
}

/* Counts a notification in its queue, or erases it if its subscription is lost. */
static enum err count_in(struct rows *rows, struct bytes outbox_row)
{
    struct bytes key = bytes_of(outbox_row.ptr, KEY_BYTES), value;
    struct push_queue queue;
    enum err err =
        outbox_row.len == OUTBOX_KEY_BYTES ? rows_get(rows, TABLE_PUSH_SUBSCRIPTION, key, &value) : ERR_NOT_FOUND;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? rows_del(rows, TABLE_PUSH_OUTBOX, outbox_row) : err;
    }
    TRY(unless_missing(push_queue_find(rows, key, &queue)));
    QUEUE_SET(&queue, waiting, queue.waiting + 1);
    return push_queue_store(rows, key, &queue);
}

enum err push_repair(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_PUSH_OUTBOX, BYTES_NONE);
    struct bytes key, value;
    enum err err = push_check(rows, NULL);
    if (err != ERR_CORRUPT) {
        return err; /* the queues keep their pauses */
    }
    TRY(walk_erase(rows, TABLE_PUSH_QUEUE, BYTES_NONE));
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        TRY(count_in(rows, key));
    }
    return unless_missing(err);
}
