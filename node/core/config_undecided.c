/* Warns of the settings that have no right default, on a node that other machines can reach. */
#include "node/core/config.h"

#include <netinet/in.h>

#include "node/core/config_inner.h"

static bool is_loopback(const char *text)
{
    struct host_port address;
    struct sockaddr_storage socket;
    char why[CONFIG_TEXT];
    if (!host_port_parse(text, &address, why, sizeof why) || !host_port_is_number(&address, &socket)) {
        return false;
    }
    if (socket.ss_family == AF_INET6) {
        return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)&socket)->sin6_addr);
    }
    return ntohl(((const struct sockaddr_in *)&socket)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

static bool listens_beyond_loopback(const struct config *config)
{
    struct config_listen listen;
    for (unsigned i = 0; i < config_listens(config); i++) {
        config_listen_get(config, i, &listen);
        if (!is_loopback(listen.address)) {
            return true;
        }
    }
    return false;
}

static bool is_decided(const struct config *config, const struct flag *flag)
{
    return flag->is_decided != NULL ? flag->is_decided(config) : config_is_set(config, flag->name);
}

void config_warn_of_undecided(const struct config *config, struct buf *warnings)
{
    const size_t start = warnings->len;
    if (!listens_beyond_loopback(config)) {
        return;
    }
    for (size_t i = 0; i < config_flags_len; i++) {
        const struct flag *flag = &config_flags[i];
        if (flag->if_undecided != NULL && !is_decided(config, flag)) {
            buf_add_str(warnings,
                        warnings->len == start ? "this node listens beyond loopback, so choose a value for" : ",");
            buf_printf(warnings, " --%s (%s)", flag->name, flag->if_undecided);
        }
    }
    if (warnings->len > start) {
        buf_add_lit(warnings, ": see docs/operations/production.md\n");
    }
}
