#include "node/api/routing/router.h"

#include <stdlib.h>

#include "actors/facades/facade.h"

enum { SEGMENTS = 8, SECTIONS = 16 };

struct segment_list {
    struct bytes parts[SEGMENTS];
    unsigned len;
};

struct compiled {
    struct route route;
    struct segment_list segments;
};

/* The paths are a tree of their segments, so a request is compared only with those that begin like its own. */
struct branch {
    struct bytes segment;         /* all parameters are one branch */
    struct branch *first, *next;  /* of those behind it; of those beside it */
    const struct compiled *route; /* the first one whose path ends here; NULL: none */
};

/* The routes from routes[from] to routes[to - 1] belong to this facade; NULL: to the node itself. */
struct section {
    const struct facade *facade;
    size_t from, to;
    struct branch root;
};

struct router {
    struct compiled *routes;
    size_t len;
    struct section sections[SECTIONS];
    unsigned sections_len;
    char **paths; /* by index; 0 is "unmatched" */
    unsigned paths_len;
    struct arena branches;
};

static bool split(struct bytes path, struct segment_list *out)
{
    out->len = 0;
    if (path.len == 0 || path.ptr[0] != '/') {
        return false;
    }
    for (size_t start = 1; start <= path.len; start += out->parts[out->len++].len + 1) {
        if (out->len == SEGMENTS) {
            return false;
        }
        const uint8_t *at = path.ptr + start, *slash = memchr(at, '/', path.len - start);
        out->parts[out->len] = bytes_of(at, slash == NULL ? path.len - start : (size_t)(slash - at));
    }
    return true;
}

static bool is_param(struct bytes part)
{
    return part.len > 2 && part.ptr[0] == '{';
}

/* Sorts paths without parameters first, so /users/me wins over /users/{username}. */
static int by_literal(const void *a, const void *b)
{
    const struct compiled *x = a, *y = b;
    unsigned params[2] = {0};
    for (unsigned i = 0; i < x->segments.len; i++) {
        params[0] += is_param(x->segments.parts[i]);
    }
    for (unsigned i = 0; i < y->segments.len; i++) {
        params[1] += is_param(y->segments.parts[i]);
    }
    return params[0] != params[1] ? (int)params[0] - (int)params[1] : strcmp(x->route.path, y->route.path);
}

static void add(struct router *router, struct route route)
{
    struct compiled *compiled = &router->routes[router->len++];
    route.role = route.op != NULL ? (enum role)route.op->role : route.page->role;
    route.scope = route.op != NULL ? route.op->scope : route.page->scope;
    compiled->route = route;
    CHECK(route.op == NULL || route.op->body_max == 0 ||
          (route.op->body_max >= LIMIT_BODY_BYTES_MIN && route.op->body_max <= LIMIT_BODY_BYTES_MAX));
    CHECK(split(bytes_str(route.path), &compiled->segments));
    CHECK(route_param_name(route.path, ROUTE_PARAMS).len == 0); /* there is room for its parameters */
}

static char *label(const struct facade *facade, const char *path)
{
    struct buf text = {0};
    if (facade != NULL) {
        buf_printf(&text, "%s:", facade->name);
    }
    buf_add(&text, path, strlen(path) + 1);
    return (char *)text.ptr;
}

static void number_paths(struct router *router, const struct section *section)
{
    for (size_t i = section->from; i < section->to; i++) {
        struct route *route = &router->routes[i].route;
        if (i == section->from || strcmp(router->routes[i - 1].route.path, route->path) != 0) {
            router->paths[router->paths_len++] = label(section->facade, route->path);
        }
        route->index = router->paths_len - 1;
    }
}

static void add_to_tree(struct router *router, struct branch *branch, const struct compiled *compiled)
{
    for (unsigned i = 0; i < compiled->segments.len; i++) {
        struct bytes segment = is_param(compiled->segments.parts[i]) ? BYTES_LIT("{any}") : compiled->segments.parts[i];
        struct branch **link = &branch->first;
        while (*link != NULL && !bytes_eq((*link)->segment, segment)) {
            link = &(*link)->next;
        }
        if (*link == NULL) {
            *link = arena_zalloc(&router->branches, sizeof **link);
            (*link)->segment = segment;
        }
        branch = *link;
    }
    branch->route = branch->route == NULL ? compiled : branch->route;
}

static void end_section(struct router *router, const struct facade *facade, size_t from)
{
    CHECK(router->sections_len < SECTIONS);
    struct section *section = &router->sections[router->sections_len++];
    *section = (struct section){.facade = facade, .from = from, .to = router->len};
    qsort(router->routes + from, router->len - from, sizeof *router->routes, by_literal);
    number_paths(router, section);
    for (size_t i = from; i < router->len; i++) {
        add_to_tree(router, &section->root, &router->routes[i]);
    }
}

static void add_own(struct router *router, const struct page_route *pages)
{
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct op *op = kinds[k]->ops; op->tag != 0; op++) {
            if (op->path != NULL) {
                add(router, (struct route){.path = op->path, .method = op->method, .kind = kinds[k], .op = op});
            }
        }
    }
    for (const struct page_route *page = pages; page->path != NULL; page++) {
        add(router, (struct route){.path = page->path, .method = page->method, .page = page});
    }
    end_section(router, NULL, 0);
}

static void add_facade(struct router *router, const struct facade *facade)
{
    size_t from = router->len;
    for (const struct facade_route *route = facade->routes; route->op.path != NULL; route++) {
        add(router, (struct route){.path = route->op.path, .method = route->op.method, .op = &route->op});
    }
    end_section(router, facade, from);
}

static size_t count_routes(const struct page_route *pages)
{
    size_t count = 0;
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct op *op = kinds[k]->ops; op->tag != 0; op++) {
            count += op->path != NULL;
        }
    }
    for (const struct page_route *page = pages; page->path != NULL; page++) {
        count++;
    }
    for (size_t f = 0; facades[f] != NULL; f++) {
        for (const struct facade_route *route = facades[f]->routes; route->op.path != NULL; route++) {
            count++;
        }
    }
    return count;
}

struct router *router_new(const struct page_route *pages)
{
    struct router *router = mem_zalloc(sizeof *router);
    size_t count = count_routes(pages);
    router->routes = mem_zalloc(count * sizeof *router->routes);
    router->paths = mem_zalloc((count + 1) * sizeof *router->paths);
    router->paths[router->paths_len++] = label(NULL, "unmatched");
    add_own(router, pages);
    for (size_t f = 0; facades[f] != NULL; f++) {
        add_facade(router, facades[f]);
    }
    return router;
}

static void router_free(void *state)
{
    struct router *router = state;
    if (router != NULL) {
        while (router->paths_len > 0) {
            free(router->paths[--router->paths_len]);
        }
        arena_close(&router->branches);
        free(router->routes);
        free(router->paths);
        free(router);
    }
}

/* Of the routes behind this branch that fit the path from segment `at` on: the first in their order. NULL: none. */
static const struct compiled *find(const struct branch *branch, const struct segment_list *path, unsigned at)
{
    const struct compiled *best = NULL;
    if (at == path->len) {
        return branch->route;
    }
    for (const struct branch *next = branch->first; next != NULL; next = next->next) {
        if (is_param(next->segment) ? path->parts[at].len > 0 : bytes_eq(next->segment, path->parts[at])) {
            const struct compiled *found = find(next, path, at + 1);
            best = found != NULL && (best == NULL || found < best) ? found : best;
        }
    }
    return best;
}

static void take_params(const struct segment_list *pattern, const struct segment_list *path, struct bytes *params)
{
    for (unsigned i = 0, count = 0; i < pattern->len; i++) {
        if (is_param(pattern->parts[i])) {
            params[count++] = path->parts[i];
        }
    }
}

static const struct section *section_of(const struct router *router, const struct facade *facade)
{
    const struct section *section = router->sections;
    while (section->facade != facade) {
        section++;
        CHECK(section < router->sections + router->sections_len);
    }
    return section;
}

void router_match(const struct router *router, const struct facade *facade, enum method method, struct bytes path,
                  struct route_match *out)
{
    struct segment_list parts;
    enum method wanted = method == METHOD_HEAD ? METHOD_GET : method;
    *out = (struct route_match){0};
    if (!split(path, &parts)) {
        return;
    }
    const struct section *section = section_of(router, facade);
    const struct compiled *compiled = find(&section->root, &parts, 0), *end = router->routes + section->to;
    if (compiled == NULL) {
        return;
    }
    out->path_index = compiled->route.index; /* the first path that fits decides; its other methods follow it */
    for (; compiled < end && compiled->route.index == out->path_index; compiled++) {
        out->allowed |= 1U << compiled->route.method;
        if (compiled->route.method == wanted) {
            out->route = &compiled->route;
            take_params(&compiled->segments, &parts, out->params);
            return;
        }
    }
}

static bool is_for_operators(const struct route *route)
{
    return route->role == ROLE_ADMIN || (route->page != NULL && route->page->operators);
}

void router_hide_operators(const struct router *router, struct route_match *match)
{
    match->allowed = 0;
    for (size_t i = 0; i < router->sections[0].to; i++) {
        const struct route *route = &router->routes[i].route;
        if (route->index == match->path_index && !is_for_operators(route)) {
            match->allowed |= 1U << route->method;
        }
    }
    match->path_index = match->allowed == 0 ? 0 : match->path_index;
    match->route = match->route != NULL && is_for_operators(match->route) ? NULL : match->route;
}

unsigned router_paths(const struct router *router)
{
    return router->paths_len;
}

const char *router_path(const struct router *router, unsigned index)
{
    CHECK(index < router->paths_len);
    return router->paths[index];
}

struct bytes route_param_name(const char *path, unsigned n)
{
    const char *at = path;
    for (unsigned i = 0; at != NULL; i++) {
        at = strchr(at, '{');
        if (at != NULL && i == n) {
            const char *end = strchr(at, '}');
            return bytes_of(at + 1, (size_t)(end - at - 1));
        }
        at = at == NULL ? NULL : at + 1;
    }
    return BYTES_NONE;
}

const struct route *router_routes(const struct router *router, size_t *out_len)
{
    size_t all = router->sections[0].to, len = 0;
    struct route *list = mem_alloc(all * sizeof *list);
    for (size_t i = 0; i < all; i++) {
        const struct route *route = &router->routes[i].route;
        if (route->page == NULL || route->page->name != NULL) { /* else the page is for people */
            list[len++] = *route;
        }
    }
    *out_len = len;
    return list;
}

struct module router_module = {.destroy = router_free};
