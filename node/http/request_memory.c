/* Takes a request's buffers from a connection or a stream that is closing. */
#include "node/http/request_memory.h"

#include "node/http/http2_inner.h"
#include "node/net/conn.h"

struct http_request_memory http_request_memory_take(struct http_conn *http)
{
    if (http_conn_is_multiplexed(http)) {
        struct http2_stream *stream = container_of(http, struct http2_stream, http);
        struct http_request_memory memory = {.message = stream->head, .body = stream->body};
        stream->head = stream->body = (struct buf){0};
        return memory;
    }
    struct http_request_memory memory = {.message = conn_take_input(http->conn), .parser = http->parser};
    http->parser = http_parser_new();
    return memory;
}

void http_request_memory_close(struct http_request_memory *memory)
{
    buf_free(&memory->message);
    buf_free(&memory->body);
    if (memory->parser != NULL) {
        http_parser_free(memory->parser);
    }
}
