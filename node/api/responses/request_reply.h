/* What every answer has, whoever sends it: request_end.c, or file_answer.c. */
#ifndef BELFRY_REQUEST_REPLY_H
#define BELFRY_REQUEST_REPLY_H

#include "node/api/request_state.h"

/* Completes the answer for the connection, and counts it in the metrics. Call it once. */
struct http_reply request_reply(struct request *request);
/* The time since the request began. */
int64_t request_ns(const struct request *request);

#endif
