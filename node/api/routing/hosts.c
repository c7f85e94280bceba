#include "node/api/routing/hosts.h"

#include "node/http/grammar.h"

/* The host that the request is for, without the port. The one in an absolute target counts more (RFC 9112 section
 * 3.2.2). */
static struct bytes host_of(const struct http_request *http)
{
    struct bytes target = http_authority_of(http->target);
    struct bytes host = target.ptr != NULL ? target : http_header(http, "host");
    size_t len = host.len;
    while (len > 0 && host.ptr[len - 1] >= '0' && host.ptr[len - 1] <= '9') {
        len--;
    }
    return len > 0 && host.ptr[len - 1] == ':' ? bytes_of(host.ptr, len - 1) : host;
}

const struct http_listener *hosts_find(const struct http_conn *conn, const struct http_request *http)
{
    const struct http_listener *first = http_conn_serves(conn), *found = NULL;
    if (LIKELY(first->next == NULL && first->host[0] == 0)) {
        return first;
    }
    struct bytes host = host_of(http);
    for (const struct http_listener *at = first; at != NULL; at = at->next) {
        bool named = at->host[0] != 0 && bytes_is_nocase(host, at->host);
        found = named || (at->host[0] == 0 && found == NULL) ? at : found;
    }
    if (found != NULL && conn_is_secure(http_conn_base(conn)) &&
        strcasecmp(conn_certified_host(http_conn_base(conn)), found->certified ? found->host : "") != 0) {
        return NULL;
    }
    return found;
}
