/* The built web client of a facade's product (--web-root), read into memory when the node starts: so no request touches
 * the disk, and none can name a file outside. */
#ifndef BELFRY_WEB_ROOT_H
#define BELFRY_WEB_ROOT_H

#include "node/core/module.h"
#include "node/http/http.h"

enum { WEB_ROOT_FILES = 5000, WEB_ROOT_BYTES = 100 * 1024 * 1024 };

struct web_root;
/* Errors: ERR_IO, ERR_TOO_LARGE, ERR_NOT_FOUND: it has no index.html. *why says which file it was. */
enum err web_root_load(const char *dir, struct web_root **out, struct buf *why) MUST_USE;
void web_root_free(struct web_root *root);

struct web_file {
    const char *type;
    struct bytes bytes;
    struct bytes gzip; /* the same content; empty: compression gains nothing */
    uint64_t tag;
    bool lasts; /* its name changes with its content */
};
/* The file that this request asks for: the one of its path, or index.html for any path at which a person looks: the
 * client has pages where the API has calls. NULL: it asks for none. */
const struct web_file *web_root_find(const struct web_root *root, const struct http_request *request);

extern struct module web_root_module;

/* NULL without --web-root. */
static inline const struct web_root *web_root_of(const struct node *node)
{
    return module_state(node, &web_root_module);
}

#endif
