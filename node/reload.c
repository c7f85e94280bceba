#include "node/reload.h"

#include <stdlib.h>

#include "node/api/routing/listener_api.h"
#include "node/core/module.h"
#include "node/core/setting_checks.h"
#include "node/tls_reload.h"

struct passed_config {
    struct worker_message message;
    struct config config;
};

void reload_log(struct log *log, const struct config *in_force)
{
    enum log_level level;
    const char *path = in_force->log_file[0] == 0 ? NULL : in_force->log_file;
    CHECK(log_level_parse(in_force->log_level, &level));
    if (!log_reopen(log, path, level)) {
        log_text(log, LOG_ERROR, "cannot open the log file: keeping the previous one", "%s", path);
    }
}

static void reload_listeners(struct node_worker *worker, const struct config *config)
{
    struct buf why = {0};
    worker->listeners[HTTP_LISTENERS - 1].operators = true;
    worker->listeners[HTTP_LISTENERS - 1].api = &listener_api_v1;
    for (unsigned i = 0; i < config_listens(config); i++) {
        struct http_listener *listener = &worker->listeners[i],
                             *first = &worker->listeners[config_listen_first(config, i)];
        struct config_listen listen;
        config_listen_get(config, i, &listen);
        memcpy(listener->host, listen.host, sizeof listener->host);
        listener->certified = listen.cert[0] != 0;
        listener->next = first == listener ? NULL : first->next;
        first->next = first == listener ? NULL : listener;
        listener->operators = listen.admin || config->admin_listen[0] == 0;
        listener->facade = listen.facade;
        listener->api = listener_api_of(listen.facade);
        memcpy(listener->redirect, listen.redirect, sizeof listener->redirect);
        CHECK(rate_policies_parse(RATE_POLICIES_DEFAULT, &listener->policies, &why) &&
              rate_policies_parse(config->limits, &listener->policies, &why) &&
              rate_policies_parse(listen.limits, &listener->policies, &why));
    }
}

void reload_worker(struct node_worker *worker, const struct config *config)
{
    struct buf why = {0};
    worker->actors.mailbox_limit = (unsigned)config->mailbox_limit;
    worker->server.max_connections = (unsigned)config->max_connections;
    worker->actor_idle_ms = config->actor_idle_ms;
    memcpy(worker->cors_origins, config->cors_origins, sizeof worker->cors_origins);
    CHECK(networks_parse(config->trusted_proxies, &worker->server.proxies, &why));
    CHECK(quotas_parse(config->quotas, &worker->quotas, &why));
    CHECK(topic_creators_parse(config->topic_creators, &worker->quotas.topic_creators));
    CHECK(topic_creators_parse(config->topic_provisioners, &worker->quotas.topic_provisioners));
    worker->handler.hsts_s = config->hsts_max_age_s;
    CHECK(signup_mode_find(config->signup, &worker->signup));
    worker->bounds_guesses = strcmp(config->limits, "off") != 0;
    reload_listeners(worker, config);
}

static void on_config(struct worker *base, struct worker_message *message)
{
    struct passed_config *passed = container_of(message, struct passed_config, message);
    reload_worker(node_worker_of(base), &passed->config);
    free(passed);
}

static void pass_on(struct node *node, const struct config *config)
{
    for (unsigned w = 0; w < node->workers_len; w++) {
        struct passed_config *passed = mem_alloc(sizeof *passed);
        *passed = (struct passed_config){.message.run = on_config, .config = *config};
        worker_post(&node->workers[w].worker, &passed->message);
    }
    MODULES_CALL(reload, node, config);
}

static void log_lines(struct log *log, enum log_level level, const char *msg, const struct buf *lines)
{
    struct bytes rest = buf_bytes(lines);
    while (rest.len > 0) {
        struct bytes line = bytes_cut(&rest, '\n');
        log_text(log, level, msg, "%.*s", (int)line.len, (const char *)line.ptr);
    }
}

void reload_log_refused(struct log *log, const char *msg, const struct buf *refused)
{
    log_lines(log, LOG_ERROR, msg, refused);
}

void reload_log_warnings(struct log *log, struct buf *warnings)
{
    log_lines(log, LOG_WARN, "configuration warning", warnings);
    buf_free(warnings);
}

void reload(struct node *node, struct config *in_force, int argc, char **argv)
{
    struct config *fresh = mem_zalloc(sizeof *fresh);
    struct buf refused = {0}, warnings = {0}, changed = {0}, fixed = {0};
    if (config_parse_and_warn(fresh, argc, argv, &refused, &warnings) != OK) {
        reload_log(node->log, in_force);
        reload_log_refused(node->log, "invalid setting: no settings were reloaded", &refused);
    } else {
        bool any = config_change(in_force, fresh, &changed, &fixed);
        reload_log(node->log, in_force);
        tls_reload_now(node, in_force);
        if (any || in_force->mail_templates[0] != 0) { /* their files may have changed */
            pass_on(node, in_force);
        }
        log_text(node->log, LOG_INFO, "settings reloaded", "%s%.*s", any ? "changed: " : "none has changed",
                 (int)changed.len, (const char *)changed.ptr);
        if (fixed.len > 0) {
            log_text(node->log, LOG_WARN, "changed settings need a restart", "%.*s", (int)fixed.len,
                     (const char *)fixed.ptr);
        }
    }
    reload_log_warnings(node->log, &warnings);
    buf_free(&refused);
    buf_free(&changed);
    buf_free(&fixed);
    free(fresh);
}
