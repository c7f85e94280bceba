/* Queues a Web Push notification for an account, in a reducer of any partition. */
#ifndef BELFRY_ACTORS_PUSH_SEND_H
#define BELFRY_ACTORS_PUSH_SEND_H

#include "actors/shared/push_outbox.h"

enum err push_send(struct command_context *ctx, struct id account,
                   const struct push_notification *notification) MUST_USE;
/* As push_send, for a type that needs nothing but `about`. Does nothing before PUSH_NOTIFY_SINCE. */
enum err push_notify(struct command_context *ctx, struct id account, enum push_type type, struct id about) MUST_USE;

#endif
