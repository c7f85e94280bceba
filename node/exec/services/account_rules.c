/* Gives procedures the node's settings for accounts. */
#include "actors/services/account_rules.h"

#include "node/core/module.h"
#include "node/exec/call.h"

static void serve_rules(struct call *call, void *request)
{
    const struct config *config = &call->worker->node->config;
    struct account_rules *rules = request;
    rules->app_name = bytes_str(config->app_name[0] != 0 ? config->app_name : "belfry");
    rules->requires_verified_email = config->require_verified_email;
    rules->limits_emails = call->worker->bounds_guesses;
}

static const struct module_service services[] = {{SERVICE_ACCOUNT_RULES, serve_rules, .pure = true}, {0}};

struct module account_rules_module = {.services = services};
