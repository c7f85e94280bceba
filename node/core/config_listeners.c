/* The listeners and certificates that the settings describe. */
#include "node/core/config.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/core/public_url.h"

unsigned config_listens(const struct config *config)
{
    return config->listen_len + (config->admin_listen[0] != 0);
}

void config_listen_get(const struct config *config, unsigned i, struct config_listen *out)
{
    struct buf why = {0};
    bool admin = i == config->listen_len;
    CHECK(i < config_listens(config) &&
          config_listen_read(admin ? config->admin_listen : config->listen[i], out, &why));
    out->tls = out->tls && config->tls_cert_file[0] != 0;
    out->admin = admin;
    if (out->goes_home) {
        struct bytes home = public_url_origin(config->public_url);
        (void)snprintf(out->redirect, sizeof out->redirect, "%.*s", (int)home.len, (const char *)home.ptr);
    }
}

unsigned config_listen_first(const struct config *config, unsigned i)
{
    struct config_listen listen, before;
    unsigned first = 0;
    config_listen_get(config, i, &listen);
    for (; first < i; first++) {
        config_listen_get(config, first, &before);
        if (config_listen_shares(&listen, &before)) {
            break;
        }
    }
    return first;
}

bool config_load_tls(const struct config *config, struct ssl_ctx_st **out, char *why, size_t why_cap)
{
    struct config_listen *listens = mem_alloc(CONFIG_LISTENS * sizeof *listens);
    struct tls_files files[CONFIG_LISTENS + 1] = {
        {"", config->tls_cert_file, config->tls_key_file, config->tls_client_ca_file}};
    size_t len = 1;
    for (unsigned i = 0; i < config->listen_len; i++) {
        config_listen_get(config, i, &listens[i]);
        if (listens[i].cert[0] != 0) {
            files[len++] = (struct tls_files){listens[i].host, listens[i].cert, listens[i].key, files[0].client_ca};
        }
    }
    *out = config->tls_cert_file[0] == 0 ? NULL : tls_load(files, len, why, why_cap);
    free(listens);
    return *out != NULL || config->tls_cert_file[0] == 0;
}
