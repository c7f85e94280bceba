/* Routes: the operations of the kinds and the node's own pages, by method and path. Each facade has routes of its own.
 * The router is built once. */
#ifndef BELFRY_ROUTER_H
#define BELFRY_ROUTER_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

struct route {
    const char *path; /* with {parameters} */
    enum method method;
    const struct kind *kind;
    const struct op *op; /* an operation, or */
    const struct page_route *page;
    enum role role; /* these two are those of the operation or page */
    enum op_scope scope;
    unsigned index; /* of the path, for metrics */
};

enum { ROUTE_PARAMS = 4 };
struct route_match {
    const struct route *route;         /* NULL: no such path, or not with this method */
    struct bytes params[ROUTE_PARAMS]; /* still percent-encoded */
    unsigned path_index;               /* index of the path that matched; 0 is "unmatched" */
    bool unclear;                      /* some part of the path may be secret */
    unsigned allowed;                  /* bits of the path's methods; 0: no such path */
};

struct facade;
struct router;
struct router *router_new(const struct page_route *pages);
/* Finds the route for a request, among those of a facade or, with NULL, of the node itself. */
void router_match(const struct router *router, const struct facade *facade, enum method method, struct bytes path,
                  struct route_match *out);
/* For listeners that are not for operators: calls for administrators, and operators' pages, are not there. */
void router_hide_operators(const struct router *router, struct route_match *match);
unsigned router_paths(const struct router *router);
/* The path for logs and metrics: "/path", or "name:/path" for a facade. */
const char *router_path(const struct router *router, unsigned index);
/* The name of the n-th {parameter} of a path. */
struct bytes route_param_name(const char *path, unsigned n);
/* The routes of the node's own API, for OpenAPI. */
const struct route *router_routes(const struct router *router, size_t *out_len);

extern struct module router_module;

/* node/admin/pages.c sets it. */
static inline const struct router *router_of(const struct node *node)
{
    return module_state(node, &router_module);
}

#endif
