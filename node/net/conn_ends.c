/* Who is at the two ends of a connection. */
#include "node/net/conn_inner.h"

struct worker *conn_worker(const struct conn *conn)
{
    return conn->server->worker;
}

bool conn_is_local(const struct conn *conn)
{
    return conn->local;
}

void conn_set_address(struct conn *conn, const struct net_address *address)
{
    conn->address = *address;
    net_address_format(address, conn->remote);
    conn->proxied = networks_have(&conn->server->proxies, address);
}

const struct net_address *conn_address(const struct conn *conn)
{
    return &conn->address;
}

struct bytes conn_remote(const struct conn *conn)
{
    return bytes_str(conn->remote);
}

const struct networks *conn_proxies(const struct conn *conn)
{
    return conn->proxied ? &conn->server->proxies : NULL;
}

struct net_address conn_reached(const struct conn *conn)
{
    struct sockaddr_storage here = {0};
    int len = sizeof here;
    bool found = !conn->local && uv_tcp_getsockname(&conn->uv.tcp, (struct sockaddr *)&here, &len) == 0;
    return found ? net_address_of(&here) : (struct net_address){{0}};
}
