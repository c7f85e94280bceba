/* Decides which request bodies may be logged, and logs them. */
#include "node/core/logged_bodies.h"

#include <sys/param.h>

#include "actors/kind.h"
#include "node/base/text.h"

/* NOLINTNEXTLINE(misc-no-recursion): field tables are static, and nest only a few levels deep */
static bool has_secret(const struct field *fields)
{
    for (; fields != NULL && fields->name != NULL; fields++) {
        if ((fields->flags & FIELD_SECRET) != 0 || has_secret(fields->sub)) {
            return true;
        }
    }
    return false;
}

static bool has_credentials(const struct op *op)
{
    return (op->flags & (OP_SECRET | OP_HASHES | OP_SIGN_IN)) != 0 || has_secret(op->in);
}

static const struct op *find_route(struct bytes name)
{
    for (const struct kind *const *kind = kinds; *kind != NULL; kind++) {
        for (const struct op *op = (*kind)->ops; op->tag != 0; op++) {
            if (op->path != NULL && bytes_is(name, op->name)) {
                return op;
            }
        }
    }
    return NULL;
}

bool logged_bodies_check(const char *list, struct buf *why)
{
    for (struct bytes rest = bytes_str(list); rest.len > 0;) {
        struct bytes name = bytes_trim(bytes_cut(&rest, ','));
        if (name.len == 0 || bytes_is(name, "*")) {
            continue;
        }
        const struct op *op = find_route(name);
        if (op == NULL || has_credentials(op)) {
            buf_printf(why, "\"%.*s\" %s", (int)name.len, (const char *)name.ptr,
                       op == NULL ? "is not an operation of the native API; use names such as create_reminder"
                                  : "carries credentials, so its body cannot be logged");
            return false;
        }
    }
    return true;
}

static bool is_listed(const char *list, const struct op *op)
{
    for (struct bytes rest = bytes_str(list); rest.len > 0;) {
        struct bytes name = bytes_trim(bytes_cut(&rest, ','));
        if (bytes_is(name, "*") || bytes_is(name, op->name)) {
            return true;
        }
    }
    return false;
}

void logged_bodies_add(struct log_line *line, const char *list, const struct op *op, struct bytes body)
{
    if (body.len == 0 || !is_listed(list, op) || has_credentials(op)) {
        return;
    }
    size_t len = text_utf8_prefix(bytes_of(body.ptr, MIN(body.len, LIMIT_LOGGED_BODY_BYTES)));
    log_int(line, "body_bytes", (int64_t)body.len);
    log_str(line, "body", bytes_of(body.ptr, len));
}
