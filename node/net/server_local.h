/* Lets the node's own child processes reach it while it stops. */
#ifndef BELFRY_NET_SERVER_LOCAL_H
#define BELFRY_NET_SERVER_LOCAL_H

struct server;

/* As server_drain, but the Unix socket accepts connections until server_close, each for one request. */
void server_drain_except_local(struct server *server);

#endif
