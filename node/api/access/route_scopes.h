/* Checks at the start that each route declares a scope that fits it (actors/op_scope.h). */
#ifndef BELFRY_API_ROUTE_SCOPES_H
#define BELFRY_API_ROUTE_SCOPES_H

#include "actors/facades/facade.h"
#include "node/api/responses/page.h"

/* Appends a line for each fault. Both lists end with NULL. */
void route_scopes_check(const struct kind *const kind_list[], const struct facade *const facade_list[],
                        const struct page_route *pages, struct buf *out_faults);

#endif
