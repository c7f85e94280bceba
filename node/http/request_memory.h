/* The memory into which a struct http_request points. A handler takes it to go on after its client has gone. */
#ifndef BELFRY_HTTP_REQUEST_MEMORY_H
#define BELFRY_HTTP_REQUEST_MEMORY_H

#include "node/http/server.h"

struct http_request_memory {
    struct buf message;
    struct buf body;            /* of HTTP/2 */
    struct http_parser *parser; /* has a chunked body; may be NULL */
};

/* Only in http_handler.gone. */
struct http_request_memory http_request_memory_take(struct http_conn *http);
void http_request_memory_close(struct http_request_memory *memory);

#endif
