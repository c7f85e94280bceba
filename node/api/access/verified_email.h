/* --require-verified-email, for the requests of all listeners and WebSockets.
 *
 * The account's rows decide, not the token: API keys and the tokens of facades live for long, and may be older than the
 * setting. A request is refused only after a linearizable read, so the same token works as soon as the link was opened.
 * It is admitted by this node's copy of the rows, and a worker remembers that for a second. */
#ifndef BELFRY_API_ACCESS_VERIFIED_EMAIL_H
#define BELFRY_API_ACCESS_VERIFIED_EMAIL_H

#include "node/api/request_state.h"

/* Ends a state of an authenticated request's flow. It may wait, and then fail with ERR_EMAIL_UNVERIFIED. */
enum flow_next request_require_verified_email(struct request *request);

#endif
