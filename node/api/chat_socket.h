/* GET /ws of the facade `chat`: a WebSocket on which a client gets what others write to him, and writes to them. Its
 * token is the subprotocol that it offers. docs/reference/facade-chat.md has the messages. */
#ifndef BELFRY_CHAT_SOCKET_H
#define BELFRY_CHAT_SOCKET_H

#include "node/core/node.h"

/* struct page_out.upgrade */
void chat_socket_accept(struct node_worker *worker, struct http_conn *conn, const struct http_request *request,
                        struct bytes headers);

#endif
