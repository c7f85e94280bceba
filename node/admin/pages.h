/* The list of the pages that a node serves about itself: health, metrics, keys, the cluster, OpenAPI, and the page for
 * people. */
#ifndef BELFRY_PAGES_H
#define BELFRY_PAGES_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

extern const struct page_route page_routes[]; /* for router_new */

extern struct module pages_module;

#endif
