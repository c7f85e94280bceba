/* The kind's tables and operations. */
#include "actors/features.h"
#include "actors/push/do_not_disturb.h"
#include "actors/push/inner.h"
#include "actors/shared/sealed_field.h"
#include "actors/spaces/notify.h"

static enum err take_notification(struct command_context *ctx, struct id account, struct bytes data)
{
    struct push_notification notification = {0};
    TRY(field_unpack(push_notification_fields, data, &notification));
    return push_put(ctx, account, &notification);
}

static enum err space_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                              struct address *out)
{
    (void)caller;
    (void)arena;
    return address_of_id(&((const struct push_id_in *)in)->id, partitions, out);
}

static enum err list_levels(struct query_context *ctx, const void *in, struct reply *reply)
{
    return notify_list(ctx, ((const struct push_id_in *)in)->id, reply);
}

static enum err forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    TRY(push_forget(ctx, account, limit, out_erased));
    return do_not_disturb_forget(ctx, account, limit, out_erased);
}

static const struct table tables[] = {
    {TABLE_PUSH_SUBSCRIPTION, "push_subscriptions", true, .bound = "one for each session",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_PUSH_OUTBOX, "push_outbox", true, .bound = "LIMIT_PUSH_WAITING of a subscription",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_PUSH_QUEUE, "push_queues", false, .follows = TABLE_PUSH_SUBSCRIPTION, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_PUSH_KEY, "push_keys", false, .bound = "one row"},
    {TABLE_PUSH_BROADCAST, "push_broadcasts", false, .bound = "until a background job has notified all accounts"},
    {TABLE_DO_NOT_DISTURB, "do_not_disturb", false, .bound = "one for each account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_PUSH_CHANNEL, "push_channels", false, .bound = "one for each channel", .parent = {KEY_PARENT(CHANNEL, 0)}},
    {0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define STEPS(table, type) .steps = table, .state_size = sizeof(struct type), .since = PUSH_SINCE
#define REDUCE(function) .reduce = function, .since = PUSH_SINCE
#define DO_NOT_DISTURB \
    IN(do_not_disturb_in_fields, do_not_disturb), .out = do_not_disturb_fields, .since = PUSH_NOTIFY_SINCE
static const struct op ops[] = {
    {PUSH_GET_KEY, OP_PROCEDURE, 0, ROLE_USER, 200, "get_push_key", METHOD_GET, "/v1/push/key",
     "Get the cluster's VAPID public key, a browser's applicationServerKey", .out = push_key_fields,
     STEPS(push_get_key_steps, push_key_change), .scope = NEEDS_SESSION},
    {PUSH_DELETE_KEY, OP_PROCEDURE, 0, ROLE_ADMIN, 204, "delete_push_key", METHOD_DELETE, "/v1/push/key",
     "Discard the VAPID key and all subscriptions; browsers must subscribe again",
     STEPS(push_delete_key_steps, push_key_change), .scope = NEEDS_SESSION},
    {PUSH_SUBSCRIBE, OP_PROCEDURE, 0, ROLE_USER, 201, "create_push_subscription", METHOD_POST, "/v1/push/subscriptions",
     "Subscribe this session to Web Push notifications", IN(push_subscribe_fields, push_subscribe_in),
     .out = push_subscription_fields, .also = 200, STEPS(push_subscribe_steps, push_subscription),
     .scope = NEEDS_SESSION},
    {PUSH_LIST, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_push_subscriptions", METHOD_GET, "/v1/push/subscriptions",
     "List your push subscriptions", .out = push_subscription_fields, .address = caller_address,
     .query = push_list_query, .scope = NEEDS_SESSION},
    {PUSH_GET, OP_QUERY, 0, ROLE_USER, 200, "get_push_subscription", METHOD_GET, "/v1/push/subscriptions/{id}",
     "Get a push subscription", IN(push_id_fields, push_id_in), .out = push_subscription_fields,
     .address = caller_address, .query = push_get_query, .scope = NEEDS_SESSION},
    {PUSH_UNSUBSCRIBE, OP_PROCEDURE, 0, ROLE_USER, 204, "delete_push_subscription", METHOD_DELETE,
     "/v1/push/subscriptions/{id}", "Delete a push subscription", IN(push_id_fields, push_id_in),
     .steps = push_unsubscribe_steps, .since = PUSH_SINCE, .scope = NEEDS_SESSION},
    {PUSH_GET_DO_NOT_DISTURB, OP_QUERY, 0, ROLE_USER, 200, "get_do_not_disturb", METHOD_GET,
     "/v1/users/me/do-not-disturb", "Get your do-not-disturb setting", .out = do_not_disturb_fields,
     .address = caller_address, .query = do_not_disturb_query, .scope = NEEDS_UNSCOPED},
    {PUSH_PUT_DO_NOT_DISTURB, OP_PROCEDURE, 0, ROLE_USER, 200, "put_do_not_disturb", METHOD_PUT,
     "/v1/users/me/do-not-disturb", "Pause or resume your notifications on all devices", DO_NOT_DISTURB,
     .steps = do_not_disturb_put_steps, .scope = NEEDS_UNSCOPED},
    {PUSH_LIST_LEVELS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_notification_settings", METHOD_GET,
     "/v1/spaces/{id}/notification-settings", "List the notification levels that you have chosen in a community",
     IN(push_id_fields, push_id_in), .out = notify_listed_fields, .address = space_address, .query = list_levels,
     .scope = NEEDS_CHANNELS_READ},
    {PUSH_CHANNEL, OP_PROCEDURE, .name = "channel", .steps = push_channel_steps, .since = PUSH_NOTIFY_SINCE},
    {PUSH_SEND, OP_PROCEDURE, .name = "send", STEPS(push_send_steps, push_run)},
    {PUSH_FAN_OUT, OP_PROCEDURE, .name = "fan_out", STEPS(push_fan_out_steps, push_fan_out)},
    {PUSH_DO_KEY, OP_COMMAND, .name = "do_key", IN(push_key_change_fields, push_key_change), .out = push_key_fields,
     REDUCE(push_key_reduce)},
    {PUSH_DO_SUBSCRIBE, OP_COMMAND, .name = "do_subscribe", IN(push_subscription_fields, push_subscription),
     .out = push_subscription_fields, REDUCE(push_subscribe_reduce)},
    {PUSH_DO_UNSUBSCRIBE, OP_COMMAND, OP_WHEN_FULL, .name = "do_unsubscribe", IN(push_id_fields, push_id_in),
     REDUCE(push_unsubscribe_reduce)},
    {PUSH_DO_SETTLE, OP_COMMAND, OP_WHEN_FULL, .name = "settle", IN(push_settle_fields, push_settle),
     REDUCE(push_settle_reduce)},
    {PUSH_DO_FAN_OUT, OP_COMMAND, .name = "do_fan_out", IN(push_batch_fields, push_batch), REDUCE(push_fan_out_reduce)},
    {PUSH_DO_CHANNEL, OP_COMMAND, .name = "do_channel", IN(push_channel_step_fields, fieldset),
     .reduce = push_channel_reduce, .since = PUSH_NOTIFY_SINCE},
    {PUSH_DO_SET_DO_NOT_DISTURB, OP_COMMAND, .name = "set_do_not_disturb", DO_NOT_DISTURB,
     .reduce = do_not_disturb_reduce},
    {0}};

static const struct event_type events[] = {{EVENT_DO_NOT_DISTURB, "do_not_disturb.changed", do_not_disturb_fields},
                                           {0}};
static const struct parcel_type parcels[] = {{PARCEL_PUSH, "push", take_notification},
                                             {PARCEL_PUSH_KEY_DELETED, "push_key_deleted", push_key_deleted_take},
                                             {0}};
static const struct errand errands[] = {{"send push notifications", PUSH_SEND, TABLE_PUSH_QUEUE, ERRAND_EXCLUSIVE},
                                        {"fan out push notifications", PUSH_FAN_OUT, TABLE_PUSH_BROADCAST},
                                        {"push channel messages", PUSH_CHANNEL, TABLE_PUSH_CHANNEL},
                                        {0}};
static const struct export_part exports[] = {{"push_subscription", TABLE_PUSH_SUBSCRIPTION, push_subscription_fields},
                                             {"do_not_disturb", TABLE_DO_NOT_DISTURB, do_not_disturb_fields},
                                             {0}};

static const struct sealed_field sealed[] = {{SEALED_FIELD("push_keys", TABLE_PUSH_KEY, push_key, sealed)}, {0}};

const struct kind push_kind = {.id = KIND_PUSH,
                               .name = "push",
                               .tables = tables,
                               .ops = ops,
                               .sealed = sealed,
                               .events = events,
                               .parcels = parcels,
                               .errands = errands,
                               .forget = forget,
                               .exports = exports,
                               .check = push_check,
                               .repair = push_repair};
