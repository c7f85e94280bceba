/* Takes a notification to the partition of its account. */
#include "actors/parcels/push_send.h"

#include "actors/events/relay.h"
#include "actors/features.h"

enum err push_send(struct command_context *ctx, struct id account, const struct push_notification *notification)
{
    return id_partition(account) == ctx->partition
               ? push_put(ctx, account, notification)
               : relay_send_record(ctx, account, PARCEL_PUSH, push_notification_fields, notification);
}

enum err push_notify(struct command_context *ctx, struct id account, enum push_type type, struct id about)
{
    struct push_notification notification = push_notification_of(ctx, type, about);
    return ctx->known < PUSH_NOTIFY_SINCE ? OK : push_send(ctx, account, &notification);
}
