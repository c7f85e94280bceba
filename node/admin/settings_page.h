/* GET /v1/cluster/settings: the settings that are in force on this node. */
#ifndef BELFRY_SETTINGS_PAGE_H
#define BELFRY_SETTINGS_PAGE_H

#include "node/api/responses/page.h"
#include "node/core/module.h"

int settings_page(struct node *node, const struct http_request *request, struct page_out *out);
extern const struct field settings_fields[];

extern struct module settings_page_module;

#endif
