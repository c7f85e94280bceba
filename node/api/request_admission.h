/* Passes requests through admission control (node/admission/admission.h). */
#ifndef BELFRY_API_REQUEST_ADMISSION_H
#define BELFRY_API_REQUEST_ADMISSION_H

#include "node/api/request_state.h"

/* A state of the request's flow, after authentication and before the body is decoded. */
enum flow_next request_queue(struct flow *flow);
/* A state after the response is encoded. A read whose response does not fit in memory is refused. */
enum flow_next request_fit_response(struct flow *flow);
/* The client has closed its side. If it has given up waiting, the request's work is dropped, and it ends with 503. */
void request_drop_if_abandoned(struct request *request);
/* Counts a refusal for overload. Returns whether to close its connection (node/admission/flood.h). */
bool request_count_overload(const struct request *request);
/* Whether to log this refusal for overload. Only a sample is, because a line costs more than the refusal. */
bool request_samples_refusal(const struct request *request);

/* Whose share the request counts against. */
uint64_t request_owner(const struct request *request);
/* The same when only the head has arrived: for http_handler.owner. */
uint64_t request_head_owner(void *ctx, const struct http_conn *conn, const struct http_request *http);

extern struct module request_admission_module;

#endif
