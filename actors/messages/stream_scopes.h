/* Which events of an account's stream the caller's API key may see. */
#ifndef BELFRY_ACTORS_MESSAGES_STREAM_SCOPES_H
#define BELFRY_ACTORS_MESSAGES_STREAM_SCOPES_H

#include "actors/kind.h"

struct stream_scopes {
    bool reads_reminders, reads_chats;
    struct bytes channels; /* ids: `reads_chats` holds only for these; empty: for all */
};

/* A session, or a key without scopes, sees everything. `channels` is arena memory. Errors: ERR_UNAUTHORIZED, the key
 * has just been revoked. */
enum err stream_scopes_load(struct query_context *ctx, struct stream_scopes *out) MUST_USE;
/* Whether a list like stream_scopes.channels covers the channel. */
bool stream_scopes_cover(struct bytes channels, struct id channel);
/* For an event of the account's log, by its name. */
bool stream_scopes_allow_event(const struct stream_scopes *scopes, struct bytes name);

#endif
