/* An account's Web Push subscriptions and the notifications that wait for them, as all kinds may use them. The rows are
 * in the account's partition, whose leader sends them (actors/push/push.md). */
#ifndef BELFRY_ACTORS_PUSH_OUTBOX_H
#define BELFRY_ACTORS_PUSH_OUTBOX_H

#include "actors/kind.h"

/* Never reused. */
enum {
    TABLE_PUSH_SUBSCRIPTION = 190,
    TABLE_PUSH_OUTBOX = 191,
    TABLE_PUSH_QUEUE = 192,
    TABLE_PUSH_KEY = 193,
    TABLE_PUSH_BROADCAST = 194,
    TABLE_DO_NOT_DISTURB = 196,
    TABLE_PUSH_CHANNEL = 197
};
enum { PARCEL_PUSH = 250 /* a struct push_notification, for an account of another partition */ };

#define LIMIT_PUSH_WAITING 256 /* notifications for one subscription; the oldest is dropped for a new one */

/* Stored: add at the end, with a name in push_types and a reader in actors/push/payload.c. */
enum push_type {
    PUSH_REMINDER,
    PUSH_MESSAGE,
    PUSH_MENTION,
    PUSH_CHANNEL_MESSAGE, /* since PUSH_NOTIFY_SINCE, as all that follow */
    PUSH_FRIEND_REQUEST,
    PUSH_ASSIGNMENT,
    PUSH_INVITATION,
    PUSH_REMINDER_UPCOMING,  /* since EARLY_ALERT_SINCE */
    PUSH_REMINDER_COMPLETED, /* since ASSIGNMENT_NOTICES_SINCE, as the next one */
    PUSH_REMINDER_DECLINED,
    PUSH_TYPES
};
extern const char *const push_types[];

/* TABLE_PUSH_OUTBOX, key = account | subscription | id. It holds no text: that is read when it is sent. */
struct push_notification {
    struct fieldset set;
    int type;
    struct id about;       /* the reminder, message or user; the text is read in its partition */
    struct id channel, at; /* of a message: as in its struct activity */
    struct id space;       /* set if the account is mentioned by one of its roles there, not by name */
    int64_t created_ms;    /* by now_ms */
    struct id after;       /* in TABLE_PUSH_BROADCAST: the accounts up to this one have it */
    struct bytes from;     /* the assignee who has completed or declined a reminder */
};
extern const struct field push_notification_fields[];
#define PUSH_SET(ptr, member, value) FIELD_SET(push_notification_fields, ptr, struct push_notification, member, value)
struct push_notification push_notification_of(const struct command_context *ctx, enum push_type type, struct id about);

/* In a reducer of the account's partition: queues a notification for each of its subscriptions. From another
 * partition, use push_send.h. */
enum err push_put(struct command_context *ctx, struct id account,
                  const struct push_notification *notification) MUST_USE;
/* The same for all accounts of this partition whom a mention of roles reaches. A background job finds them. */
enum err push_broadcast(struct command_context *ctx, const struct push_notification *notification) MUST_USE;
/* The session has ended, so its subscription ends. */
enum err push_end_session(struct rows *rows, struct id account, struct id session) MUST_USE;

/* ---- for the kind `push`; `key` is account | subscription ---- */

/* TABLE_PUSH_SUBSCRIPTION. */
struct push_subscription {
    struct fieldset set;
    struct id id, session;
    struct bytes endpoint;
    int64_t created_at;
    struct bytes failure; /* the last one, until a message is accepted */
    int64_t failed_at;
    struct bytes p256dh, auth;
};
extern const struct field push_subscription_fields[];

/* TABLE_PUSH_QUEUE: there while notifications wait for the subscription. */
struct push_queue {
    struct fieldset set;
    int64_t waiting;
    int64_t failures; /* in a row */
    int64_t due_ms;   /* by now_ms: nothing is sent before */
};
extern const struct field push_queue_fields[];

/* Errors of the next two: ERR_NOT_FOUND. The subscription's strings are arena memory. */
enum err push_subscription_find(struct rows *rows, struct bytes key, struct arena *arena,
                                struct push_subscription *out) MUST_USE;
enum err push_queue_find(struct rows *rows, struct bytes key, struct push_queue *out) MUST_USE;
/* The next notification of a walk through one subscription's outbox. Errors: ERR_NOT_FOUND. */
struct walk;
enum err push_next(struct walk *outbox, struct id *out_id, struct push_notification *out) MUST_USE;

enum err push_broadcast_store(struct rows *rows, struct bytes id, const struct push_notification *broadcast) MUST_USE;
enum err push_queue_store(struct rows *rows, struct bytes key, const struct push_queue *queue) MUST_USE;
/* Takes a notification out of the outbox, if it is there, and ends the queue's pause. */
enum err push_drop(struct rows *rows, struct bytes key, struct id id) MUST_USE;
/* Erases a subscription with its notifications. Errors: ERR_NOT_FOUND. */
enum err push_unsubscribe(struct rows *rows, struct bytes key) MUST_USE;

/* See struct kind. */
enum err push_check(struct rows *rows, struct arena *arena);
enum err push_repair(struct rows *rows);

#endif
