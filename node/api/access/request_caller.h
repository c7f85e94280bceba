/* The parts of authentication that all APIs share (listener_api.h). */
#ifndef BELFRY_API_REQUEST_CALLER_H
#define BELFRY_API_REQUEST_CALLER_H

#include "node/api/request_state.h"

/* Makes the owner of these credentials the caller. */
void request_set_caller(struct request *request, const struct token_entry *entry);
/* Responds with 403 to a caller who lacks the role. */
enum flow_next request_refuse_role(struct request *request);
/* Counts the request. Returns false if the client has sent too many. */
bool request_is_within_limits(struct request *request);
/* Counts a decoded request again, if its input puts it into another class. */
bool request_input_is_within_limits(struct request *request);
/* Counts a request whose credentials are refused. One that has waited for its key was counted before. */
static inline bool request_count_refusal(struct request *request)
{
    return request->has_awaited_key || request_is_within_limits(request);
}

#endif
