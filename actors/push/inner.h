/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_PUSH_INNER_H
#define BELFRY_ACTORS_PUSH_INNER_H

#include "actors/push/push.h"
#include "actors/services/push.h"
#include "actors/shared/push_outbox.h"

/* In logs for ever: never reused. */
enum push_op {
    PUSH_GET_KEY = 1,
    PUSH_DELETE_KEY,
    PUSH_SUBSCRIBE,
    PUSH_LIST,
    PUSH_GET,
    PUSH_UNSUBSCRIBE,
    PUSH_SEND,
    PUSH_FAN_OUT = 9,
    PUSH_CHANNEL,
    PUSH_GET_DO_NOT_DISTURB,
    PUSH_PUT_DO_NOT_DISTURB,
    PUSH_LIST_LEVELS,
    PUSH_DO_KEY = 32,
    PUSH_DO_SUBSCRIBE,
    PUSH_DO_UNSUBSCRIBE,
    PUSH_DO_SETTLE,
    PUSH_DO_FAN_OUT,
    PUSH_DO_CHANNEL,
    PUSH_DO_SET_DO_NOT_DISTURB
};
enum { PARCEL_PUSH_KEY_DELETED = 251 }; /* never reused */

/* ---- key.c: the cluster's VAPID key ---- */

enum { PUSH_KEY_PARTITION = 1 };

/* The only row of TABLE_PUSH_KEY. */
struct push_key {
    struct fieldset set;
    struct bytes public_key; /* base64url */
    struct bytes sealed;
};
extern const struct field push_key_fields[];

enum push_key_verb { PUSH_KEY_CREATE, PUSH_KEY_RESEAL, PUSH_KEY_DELETE };
struct push_key_change {
    struct fieldset set;
    int64_t verb;
    struct push_key key;
};
extern const struct field push_key_change_fields[];

/* The key pair as a procedure sees it. Errors: ERR_NOT_FOUND. */
enum err push_key_find(struct procedure *p, struct push_key *out, struct sealed_secret *out_secret) MUST_USE;
enum err push_key_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err push_key_deleted_take(struct command_context *ctx, struct id nobody, struct bytes data);
/* Their state is a struct push_key_change. */
extern const struct step push_get_key_steps[], push_delete_key_steps[];

/* ---- subscriptions.c ---- */

struct push_browser_keys {
    struct fieldset set;
    struct bytes p256dh, auth; /* base64url */
};
/* What PushSubscription.toJSON() gives in a browser. */
struct push_subscribe_in {
    struct fieldset set;
    struct bytes endpoint;
    struct push_browser_keys keys;
    int64_t expiration_time;
};
struct push_id_in {
    struct fieldset set;
    struct id id;
};
extern const struct field push_subscribe_fields[], push_id_fields[];

/* The state of the first is a struct push_subscription, which is also its command's input. */
extern const struct step push_subscribe_steps[], push_unsubscribe_steps[];
enum err push_subscribe_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err push_unsubscribe_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err push_list_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err push_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err push_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);

/* ---- payload.c: what a notification says ---- */

struct push_payload {
    struct fieldset set;
    int type;
    struct id id; /* the notification's `about` */
    struct bytes title, body;
    int64_t due_at;
    bool all_day;
    struct id channel, space;
    struct bytes from, channel_name;
    struct id webhook; /* that posted the message */
};
/* Reads the partition of notification->about. The strings are arena memory. ERR_NOT_FOUND: it is obsolete. */
enum err push_payload_read(struct procedure *p, struct id account, const struct push_notification *notification,
                           struct push_payload *out) MUST_USE;
/* In arena memory. A brief one has no body, and a short title. */
enum err push_payload_json(const struct push_payload *payload, bool is_brief, struct arena *arena,
                           struct bytes *out) MUST_USE;

/* ---- fan_out.c: the background job of a mention of roles ---- */

/* The actor is the broadcast: the key is that of its row. */
struct push_batch {
    struct fieldset set;
    struct id after, last; /* the accounts that were looked at; `last` is none at the end */
    struct bytes accounts; /* those to be notified: ids, one after the other */
};
extern const struct field push_batch_fields[];
enum err push_fan_out_reduce(struct command_context *ctx, const void *in, struct reply *reply);
struct push_fan_out {
    struct push_batch batch;
    struct id space, position; /* the accounts up to `position` were searched */
    struct id *found;          /* members with a subscription */
    size_t found_len;
    unsigned pages;
};
extern const struct step push_fan_out_steps[];
/* A job's last step. Its next run must find what this one has written, or it would do the same work again. */
enum err push_await_rows(struct procedure *p);

/* ---- channel_messages.c: the background job of a channel; the actor is the channel ---- */

extern const struct field push_channel_step_fields[];
enum err push_channel_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step push_channel_steps[];

/* ---- do_not_disturb.c ---- */

enum err do_not_disturb_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err do_not_disturb_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct step do_not_disturb_put_steps[];
enum err do_not_disturb_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);

/* ---- send.c: the background job of a queue ---- */

enum push_outcome {
    PUSH_SENT,
    PUSH_DROPPED, /* it is obsolete, or was refused */
    PUSH_DELAYED,
    PUSH_GONE /* the subscription */
};
/* The actor is the subscription: the key is that of its row. */
struct push_settle {
    struct fieldset set;
    int64_t outcome, pause_ms;
    struct id notification;
    struct bytes failure;
};
extern const struct field push_settle_fields[];
enum err push_settle_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct push_run {
    struct id account, id;
    struct push_queue queue;
    struct push_subscription subscription;
    struct push_notification notification;
    struct push_payload payload;
    struct push_post post;
    struct push_settle settle;
    bool is_brief;
};
extern const struct step push_send_steps[];

#endif
