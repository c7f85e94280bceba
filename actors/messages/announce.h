/* Tells accounts of direct messages, mentions and their own read markers (actors/events/activity.h). These functions
 * are for reducers, and do nothing before command version 2. */
#ifndef BELFRY_ACTORS_MESSAGES_ANNOUNCE_H
#define BELFRY_ACTORS_MESSAGES_ANNOUNCE_H

#include "actors/messages/messages.h"

/* A message was written. `access` is its author's. */
enum err announce_message(struct command_context *ctx, const struct channel_access *access,
                          const struct message *message) MUST_USE;
/* A message was edited: those are told whom it did not mention before. */
enum err announce_edit(struct command_context *ctx, const struct message *before, const struct message *after) MUST_USE;
/* The account's read marker has moved. */
enum err announce_read(struct command_context *ctx, struct id account, struct id channel) MUST_USE;

#endif
