/* A facade whose clients all know one password (struct facade, gate_user): who may act through it? */
#ifndef BELFRY_GATE_H
#define BELFRY_GATE_H

#include "actors/facades/facade.h"
#include "node/base/net_address.h"
#include "node/core/module.h"
#include "node/http/http.h"

/* Whether the client has sent that password. The public one counts only from this machine, and not through a proxy. */
bool gate_opens(const struct node *node, const struct facade *facade, const struct http_request *http,
                const struct net_address *client);

extern struct module gate_module;

#endif
