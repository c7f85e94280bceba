/* An incoming webhook acts for its creator (actors/auth/delegation.h). */
#ifndef BELFRY_ACTORS_SPACES_DELEGATIONS_H
#define BELFRY_ACTORS_SPACES_DELEGATIONS_H

#include "actors/spaces/spaces.h"

/* *out is none if release 0.1.0 created the webhook, and the audit log no longer says for whom. */
enum err channel_webhook_creator(struct rows *rows, const struct channel_webhook *webhook, struct id *out) MUST_USE;
/* Whether a webhook of this creator may post to the channel now. Needs a read of the partitions of both. */
enum err channel_webhook_find_pause(struct procedure *p, struct id channel, struct id creator,
                                    enum channel_webhook_pause *out) MUST_USE;

/* For struct table_delegation.revoke. */
enum err channel_webhook_revoke(struct command_context *ctx, struct bytes key, struct bytes value);
enum err invitation_revoke(struct command_context *ctx, struct bytes key, struct bytes value);

#endif
