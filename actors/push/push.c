/* The kind's tables and operations. */
#include "actors/push/inner.h"

static enum err take_notification(struct command_context *ctx, struct id account, struct bytes data)
{
    struct push_notification notification = {0};
    TRY(field_unpack(push_notification_fields, data, &notification));
    return push_put(ctx, account, &notification);
}

static const struct table tables[] = {{TABLE_PUSH_SUBSCRIPTION, "push_subscriptions", true},
                                      {TABLE_PUSH_OUTBOX, "push_outbox", true},
                                      {TABLE_PUSH_QUEUE, "push_queues", false},
                                      {TABLE_PUSH_KEY, "push_keys", false},
                                      {TABLE_PUSH_BROADCAST, "push_broadcasts", false},
                                      {0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define STEPS(table, type) .steps = table, .state_size = sizeof(struct type), .since = PUSH_SINCE
#define REDUCE(function) .reduce = function, .since = PUSH_SINCE
static const struct op ops[] = {
    {PUSH_GET_KEY, OP_PROCEDURE, 0, ROLE_USER, 200, "get_push_key", METHOD_GET, "/v1/push/key",
     "Get the cluster's VAPID public key, a browser's applicationServerKey", .out = push_key_fields,
     STEPS(push_get_key_steps, push_key_change)},
    {PUSH_DELETE_KEY, OP_PROCEDURE, 0, ROLE_ADMIN, 204, "delete_push_key", METHOD_DELETE, "/v1/push/key",
     "Discard the VAPID key; browsers must subscribe again", STEPS(push_delete_key_steps, push_key_change)},
    {PUSH_SUBSCRIBE, OP_PROCEDURE, 0, ROLE_USER, 201, "create_push_subscription", METHOD_POST, "/v1/push/subscriptions",
     "Subscribe this session to Web Push notifications", IN(push_subscribe_fields, push_subscribe_in),
     .out = push_subscription_fields, .also = 200, STEPS(push_subscribe_steps, push_subscription)},
    {PUSH_LIST, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_push_subscriptions", METHOD_GET, "/v1/push/subscriptions",
     "List your push subscriptions", .out = push_subscription_fields, .address = caller_address,
     .query = push_list_query},
    {PUSH_GET, OP_QUERY, 0, ROLE_USER, 200, "get_push_subscription", METHOD_GET, "/v1/push/subscriptions/{id}",
     "Get a push subscription", IN(push_id_fields, push_id_in), .out = push_subscription_fields,
     .address = caller_address, .query = push_get_query},
    {PUSH_UNSUBSCRIBE, OP_PROCEDURE, 0, ROLE_USER, 204, "delete_push_subscription", METHOD_DELETE,
     "/v1/push/subscriptions/{id}", "Delete a push subscription", IN(push_id_fields, push_id_in),
     .steps = push_unsubscribe_steps, .since = PUSH_SINCE},
    {PUSH_SEND, OP_PROCEDURE, .name = "send", STEPS(push_send_steps, push_run)},
    {PUSH_RESEAL, OP_PROCEDURE, .name = "reseal", STEPS(push_reseal_steps, push_key_change)},
    {PUSH_FAN_OUT, OP_PROCEDURE, .name = "fan_out", STEPS(push_fan_out_steps, push_batch)},
    {PUSH_DO_KEY, OP_COMMAND, .name = "do_key", IN(push_key_change_fields, push_key_change), .out = push_key_fields,
     REDUCE(push_key_reduce)},
    {PUSH_DO_SUBSCRIBE, OP_COMMAND, .name = "do_subscribe", IN(push_subscription_fields, push_subscription),
     .out = push_subscription_fields, REDUCE(push_subscribe_reduce)},
    {PUSH_DO_UNSUBSCRIBE, OP_COMMAND, OP_WHEN_FULL, .name = "do_unsubscribe", IN(push_id_fields, push_id_in),
     REDUCE(push_unsubscribe_reduce)},
    {PUSH_DO_SETTLE, OP_COMMAND, OP_WHEN_FULL, .name = "settle", IN(push_settle_fields, push_settle),
     REDUCE(push_settle_reduce)},
    {PUSH_DO_FAN_OUT, OP_COMMAND, .name = "do_fan_out", IN(push_batch_fields, push_batch), REDUCE(push_fan_out_reduce)},
    {0}};

static const struct parcel_type parcels[] = {{PARCEL_PUSH, "push", take_notification}, {0}};
static const struct errand errands[] = {{"send push notifications", PUSH_SEND, TABLE_PUSH_QUEUE},
                                        {"fan out push notifications", PUSH_FAN_OUT, TABLE_PUSH_BROADCAST},
                                        {"reseal the push key", PUSH_RESEAL, TABLE_PUSH_KEY},
                                        {0}};
static const struct export_part exports[] = {{"push_subscription", TABLE_PUSH_SUBSCRIPTION, push_subscription_fields},
                                             {0}};

const struct kind push_kind = {.id = KIND_PUSH,
                               .name = "push",
                               .tables = tables,
                               .ops = ops,
                               .parcels = parcels,
                               .errands = errands,
                               .forget = push_forget,
                               .exports = exports,
                               .check = push_check,
                               .repair = push_repair};
