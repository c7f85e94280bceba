/* The emails, scripts and push notifications that a reminder causes.
 *
 * A user's settings, mail queue and scripts are in their own partition, which need not be the reminder's. So only the
 * event travels, and the reducer that receives it queues the rest. What is queued names the reminder without its text,
 * and the sender checks again that the user may have it. */
#ifndef BELFRY_ACTORS_REMINDERS_NOTICES_H
#define BELFRY_ACTORS_REMINDERS_NOTICES_H

#include "actors/reminders/record.h"
#include "actors/shared/push_outbox.h"

/* Sends EVENT_REMINDER_FIRED or EVENT_REMINDER_UPCOMING to the author, and perhaps to the assignee. */
enum err notice_send(struct command_context *ctx, const struct reminder *r, uint8_t type, bool with_assignee) MUST_USE;
/* Call it in the partition of a recipient other than the owner, for each event of a reminder. */
enum err notice_receive(struct command_context *ctx, struct id account, uint8_t type, struct bytes packed) MUST_USE;
/* If the caller is the assignee, sends PUSH_REMINDER_COMPLETED or PUSH_REMINDER_DECLINED to the author. */
enum err notice_outcome(struct command_context *ctx, const struct reminder *r, enum push_type type) MUST_USE;

/* The checks before sending. Errors: ERR_NOT_FOUND, the notification must be dropped. */
enum err notice_check_recipient(struct procedure *p, const struct reminder *r, struct id account) MUST_USE;
enum err notice_check_outcome(struct rows *rows, struct id account, enum push_type type) MUST_USE;

#endif
