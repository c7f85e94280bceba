/* The steps of a request that has an API key. */
#ifndef BELFRY_REQUEST_KEY_H
#define BELFRY_REQUEST_KEY_H

#include "node/api/request_state.h"

/* For a token that was refused with this error. A key from another node may not have arrived here yet. If this returns
 * true, the state must return FLOW_WAIT; it runs again when the node has caught up, and then this returns false. */
bool request_awaits_key(struct request *request, struct bytes token, enum err refusal) MUST_USE;
/* The same for a signature whose key is unknown. */
bool request_awaits_new_keys(struct request *request, enum err refusal) MUST_USE;
/* For a facade with a signing_service. Errors: ERR_UNAUTHORIZED for a key that is unknown, expired or revoked, and
 * ERR_INVALID_CREDENTIALS with a code of facade.h and a detail. */
enum err request_check_signature(struct request *request, const struct token_entry **out) MUST_USE;
/* Errors: ERR_FORBIDDEN, with a detail that names the scope. */
enum err request_check_scopes(struct request *request, const struct token_entry *entry) MUST_USE;
/* For a key whose scopes allow a route for administrators. The state must return FLOW_WAIT. The flow then goes on with
 * an administrator as the caller, or fails if the key's owner is none at this moment. */
void request_await_key_owner(struct request *request);

#endif
