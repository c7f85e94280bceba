#include "node/core/config_listen.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/facades/facade.h"
#include "node/core/public_url.h"
#include "node/core/rate_policies.h"
#include "node/outbound/url_check.h"

enum { REASON_BYTES = 256 };

/* ---- one ---- */

static bool refuse(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not ADDR:PORT or ADDR:PORT,facade=NAME; the facades are", value);
    for (size_t i = 0; facades[i] != NULL; i++) {
        buf_printf(why, " %s", facades[i]->name);
    }
    return false;
}

static bool is_host(const char *name)
{
    char text[HOST_BYTES + 2], why[REASON_BYTES];
    struct host_port parsed;
    (void)snprintf(text, sizeof text, "%s:0", name);
    return host_port_parse(text, &parsed, why, sizeof why) && strcmp(parsed.host, name) == 0;
}

/* Where the text of NAME=TEXT goes; NULL: it is another option. */
static char *place_of(struct config_listen *listen, struct bytes name, size_t *out_cap)
{
    const struct {
        const char *name;
        char *place;
        size_t cap;
    } places[] = {{"host", listen->host, sizeof listen->host},
                  {"cert", listen->cert, sizeof listen->cert},
                  {"key", listen->key, sizeof listen->key},
                  {"limits", listen->limits, sizeof listen->limits},
                  {"redirect", listen->redirect, sizeof listen->redirect}};
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        if (bytes_is(name, places[i].name)) {
            *out_cap = places[i].cap;
            return places[i].place;
        }
    }
    return NULL;
}

static bool take_option(struct config_listen *listen, struct bytes name, struct bytes value)
{
    size_t cap = 0;
    char *place = place_of(listen, name, &cap);
    if (place != NULL && value.len > 0 && value.len < cap) {
        memcpy(place, value.ptr, value.len);
        place[value.len] = 0;
        return true;
    }
    if (bytes_is(name, "redirect") && value.ptr == NULL) {
        listen->goes_home = true;
        return true;
    }
    if (bytes_is(name, "url") && value.ptr != NULL) { /* public_url_of_listener reads it */
        return true;
    }
    if (bytes_is(name, "tls") && bytes_is(value, "off")) {
        listen->tls = false;
        return true;
    }
    listen->facade = bytes_is(name, "facade") ? facade_find(value) : NULL;
    return listen->facade != NULL;
}

/* What is wrong with options that are good alone; NULL: nothing. */
static const char *find_fault(const struct config_listen *listen)
{
    return listen->host[0] != 0 && !is_host(listen->host) ? "host= needs a host name, without a port"
           : listen->cert[0] != 0 && listen->host[0] == 0 ? "cert= needs host=, the name that the certificate is for"
           : listen->key[0] != 0 && listen->cert[0] == 0  ? "key= needs cert=, the key's certificate"
           : listen->cert[0] != 0 && !listen->tls         ? "cert= cannot be combined with tls=off"
           : listen->host[0] != 0 && listen->facade != NULL && listen->facade->plain
               ? "clients of this facade send no host name: it needs a port of its own"
               : NULL;
}

bool config_listen_read(const char *text, struct config_listen *out, struct buf *why)
{
    struct bytes rest = bytes_str(text), address = bytes_cut(&rest, ',');
    struct rate_policies policies;
    *out = (struct config_listen){.tls = true};
    (void)snprintf(out->address, sizeof out->address, "%.*s", (int)address.len, (const char *)address.ptr);
    while (rest.ptr != NULL) {
        struct bytes value = bytes_cut(&rest, ','), name = bytes_cut(&value, '=');
        if (!take_option(out, name, value)) {
            return refuse(text, why);
        }
    }
    const char *fault = find_fault(out);
    if (fault != NULL) {
        buf_add_str(why, fault);
        return false;
    }
    fault = out->redirect[0] == 0 ? NULL : url_fault(bytes_str(out->redirect), URL_ORIGIN | URL_ANY_CASE);
    if (fault != NULL) {
        buf_printf(why, "redirect= needs http://HOST or https://HOST: %s", fault);
        return false;
    }
    return rate_policies_parse(out->limits, &policies, why);
}

static bool has_good_address(const struct config_listen *listen, struct buf *why)
{
    struct host_port address;
    struct sockaddr_storage number;
    char reason[REASON_BYTES];
    if (!host_port_parse(listen->address, &address, reason, sizeof reason)) {
        buf_add_str(why, reason);
        return false;
    }
    bool good = host_port_is_number(&address, &number);
    if (!good) {
        buf_printf(why, "'%s' is a name: write an address of this machine, or 0.0.0.0 for all of them", address.host);
    }
    return good;
}

static bool has_good_url(const char *value, const struct config_listen *listen, struct buf *why)
{
    struct bytes url = public_url_of_listener(value);
    char text[CONFIG_LISTEN];
    if (url.ptr == NULL) {
        return true;
    }
    if (url.len == 0 || listen->facade != NULL || listen->redirect[0] != 0 || listen->goes_home) {
        buf_add_lit(why, "url= needs a URL, and cannot be combined with facade= or redirect");
        return false;
    }
    (void)snprintf(text, sizeof text, "%.*s", (int)url.len, (const char *)url.ptr);
    return public_url_is_good(text, why);
}

bool config_listen_is_good(const char *value, struct buf *why)
{
    struct config_listen listen;
    return config_listen_read(value, &listen, why) && has_good_address(&listen, why) &&
           has_good_url(value, &listen, why);
}

bool config_admin_listen_is_good(const char *value, struct buf *why)
{
    struct config_listen listen;
    if (value[0] == 0) {
        return true;
    }
    if (!config_listen_read(value, &listen, why) || !has_good_address(&listen, why)) {
        return false;
    }
    bool good = listen.facade == NULL && listen.redirect[0] == 0 && !listen.goes_home && listen.host[0] == 0 &&
                public_url_of_listener(value).ptr == NULL;
    buf_add_str(why, good ? "" : "only limits= and tls=off can follow ADDR:PORT here");
    return good;
}

/* ---- two ---- */

/* Port 0 is another one each time. */
bool config_listen_shares(const struct config_listen *a, const struct config_listen *b)
{
    const char *port = strrchr(a->address, ':');
    return strcmp(a->address, b->address) == 0 && port != NULL && strcmp(port, ":0") != 0;
}

bool config_listen_is_taken(const char *a, const char *b)
{
    struct host_port one, other;
    struct sockaddr_storage first, second;
    char why[REASON_BYTES];
    return host_port_parse(a, &one, why, sizeof why) && host_port_parse(b, &other, why, sizeof why) && one.port != 0 &&
           one.port == other.port && host_port_is_number(&one, &first) && host_port_is_number(&other, &second) &&
           first.ss_family == second.ss_family &&
           (host_port_is_any(&one) || host_port_is_any(&other) || strcmp(one.host, other.host) == 0);
}

static bool can_share(const struct config_listen *listen)
{
    return !listen->admin && (listen->facade == NULL || !listen->facade->plain);
}

bool config_listen_fits(const struct config_listen *listen, const struct config_listen *before, struct buf *why)
{
    bool one_host = strcasecmp(listen->host, before->host) == 0;
    bool shares = config_listen_shares(listen, before) && !one_host && can_share(listen) && can_share(before);
    if (!shares && config_listen_is_taken(listen->address, before->address)) {
        buf_printf(why, "%s is taken by --listen %s", listen->address, before->address);
    } else if (shares && listen->tls != before->tls) {
        buf_printf(why, "%s: all hosts on a port must use TLS, or none", listen->address);
    } else if (one_host && (strcmp(listen->cert, before->cert) != 0 || strcmp(listen->key, before->key) != 0)) {
        buf_printf(why, "%s has two certificates: use the same one on all its listeners", listen->host);
    } else {
        return true;
    }
    return false;
}
