#include "node/api/routing/logged_path.h"

enum { PATH_SHOWN = 1000 };

static bool is_secret(struct bytes name)
{
    static const char *const words[] = {"token", "code", "key", "sig", "secret", "password", "link", "%"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        struct bytes word = bytes_str(words[i]);
        for (size_t at = 0; at + word.len <= name.len; at++) {
            if (bytes_is_nocase(bytes_of(name.ptr + at, word.len), words[i])) {
                return true; /* with a %, who knows what it means */
            }
        }
    }
    return false;
}

/* The part of the path that is a secret; ptr NULL: none is. No route has two. */
static struct bytes secret_part(const struct route_match *match)
{
    for (unsigned i = 0; i < ROUTE_PARAMS && match->route != NULL && match->params[i].ptr != NULL; i++) {
        struct bytes name = route_param_name(match->route->path, i);
        if (bytes_is(name, "code") || bytes_is(name, "key") || bytes_is(name, "token")) {
            return match->params[i];
        }
    }
    return BYTES_NONE;
}

static void add_query(struct buf *out, struct bytes query)
{
    char before = '?';
    while (query.len > 0) {
        struct bytes value = bytes_cut(&query, '&'), name = bytes_cut(&value, '=');
        buf_add_char(out, before);
        buf_add_bytes(out, name);
        if (value.ptr != NULL) {
            buf_add_char(out, '=');
            buf_add_bytes(out, is_secret(name) ? BYTES_LIT("-") : value);
        }
        before = '&';
    }
}

struct bytes logged_path(struct buf *room, const struct http_request *http, const struct route_match *match)
{
    struct bytes path = http->path, secret = secret_part(match);
    bool inside = secret.ptr == NULL || (secret.ptr >= path.ptr && secret.ptr + secret.len <= path.ptr + path.len);
    bool unclear = !inside || match->unclear ||
                   (match->route == NULL && match->path_index != 0); /* a wrong method: what is secret? */
    if (!unclear && secret.ptr == NULL && http->query.len == 0) {
        return bytes_of(path.ptr, path.len < PATH_SHOWN ? path.len : PATH_SHOWN);
    }
    if (unclear) {
        path = BYTES_LIT("-");
    } else if (secret.ptr != NULL) {
        buf_add(room, path.ptr, (size_t)(secret.ptr - path.ptr));
        buf_add_char(room, '-');
        path = bytes_of(secret.ptr + secret.len, (size_t)(path.ptr + path.len - secret.ptr) - secret.len);
    }
    buf_add_bytes(room, path);
    add_query(room, match->unclear ? BYTES_NONE : http->query);
    return bytes_of(room->ptr, room->len < PATH_SHOWN ? room->len : PATH_SHOWN);
}
