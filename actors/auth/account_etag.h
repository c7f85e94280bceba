/* An account's ETag is the hash of its row without the member `use` (account_use.h).
 *
 * That member changes at the first sign-in, which no response shows. With it, an administrator's If-Match would fail
 * because the user has signed in meanwhile. */
#ifndef BELFRY_ACTORS_AUTH_ACCOUNT_ETAG_H
#define BELFRY_ACTORS_AUTH_ACCOUNT_ETAG_H

#include "actors/kind.h"

uint64_t account_row_tag(struct bytes key, struct bytes row);
/* struct op.etag: of the actor's account. */
enum err account_tag(const struct command_context *ctx, const void *in, uint64_t *out);
/* reply_record for an account's row. `fields` are the members to show. */
void account_reply(struct reply *reply, const struct field *fields, struct bytes packed, const struct id *account);

#endif
