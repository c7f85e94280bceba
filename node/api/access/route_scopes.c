/* Finds the routes whose scope is missing, or contradicts their role or path. */
#include "node/api/access/route_scopes.h"

#include "actors/system/api_key_scopes.h"

/* Returns NULL if the scope fits. */
static const char *find_fault(enum role role, enum op_scope scope, bool has_name)
{
    const struct scope_need *need = &scope_needs[scope];
    if (scope == OP_SCOPE_UNDECLARED) {
        return "declares no scope: choose one in actors/op_scope.h";
    }
    if ((role == ROLE_NONE) != (scope < NEEDS_SESSION) ||
        (scope != NEEDS_SESSION && (role == ROLE_ADMIN) != scope_need_is_administrative(need))) {
        return "has a scope that is for another role";
    }
    return need->has_name && !has_name ? "has a scope for one topic or channel, but its path names none" : NULL;
}

static void report(struct buf *faults, const char *owner, const char *name, const char *fault)
{
    if (fault != NULL) {
        buf_printf(faults, "%s: %s %s\n", owner, name, fault);
    }
}

/* Only a facade with signatures accepts API keys, so the others have nothing to declare for a signed-in user. */
static void check_facade(const struct facade *facade, struct buf *faults)
{
    for (const struct facade_route *route = facade->routes; route->op.path != NULL; route++) {
        const struct op *op = &route->op;
        if (op->role == ROLE_NONE || facade->signing_service != NULL) {
            report(faults, facade->name, op->name, find_fault((enum role)op->role, op->scope, true));
        }
    }
}

void route_scopes_check(const struct kind *const kind_list[], const struct facade *const facade_list[],
                        const struct page_route *pages, struct buf *out_faults)
{
    for (; *kind_list != NULL; kind_list++) {
        for (const struct op *op = (*kind_list)->ops; op->tag != 0; op++) {
            if (op->path != NULL) {
                report(out_faults, (*kind_list)->name, op->name,
                       find_fault((enum role)op->role, op->scope, strchr(op->path, '{') != NULL));
            }
        }
    }
    for (; *facade_list != NULL; facade_list++) {
        check_facade(*facade_list, out_faults);
    }
    for (; pages->path != NULL; pages++) {
        report(out_faults, "page", pages->path, find_fault(pages->role, pages->scope, false));
    }
}
