/* Dials back the nodes that have dialed an empty node, and tracks which of them have data. */
#include "node/membership/callers.h"

#include <stdio.h>

#include "node/base/host_port.h"
#include "node/membership/welcome.h"

#define LEADERLESS "its cluster has no leader"

static bool is_member(const struct link_hello *peer)
{
    return !id_is_none(peer->cluster) && !peer->gave_way;
}

/* A hello is sent once for each connection, so a refusal is the way to ask again. */
static enum err met(void *ctx, const struct link_hello *peer, bool dialed, char *why)
{
    (void)ctx;
    (void)dialed;
    TRY(welcome_check_release(peer, why));
    if (is_member(peer) && !peer->has_leader) {
        (void)snprintf(why, LINK_REASON_BYTES, LEADERLESS);
        return ERR_FORBIDDEN;
    }
    return OK;
}

void callers_init(struct callers *callers, const struct peer_net *like)
{
    *callers = (struct callers){0};
    peer_net_init(&callers->net, like->worker, &like->hello, like->secrets, &(struct peer_net_handler){.met = met});
    callers->net.resolver = like->resolver;
}

void callers_close(struct callers *callers)
{
    callers->len = 0;
    peer_net_close(&callers->net);
}

void callers_add(struct callers *callers, const struct link_hello *peer)
{
    struct host_port parsed;
    char unused[8];
    if (!is_member(peer) || callers->len == LIMIT_PEERS || peer_net_find_any(&callers->net, peer->address) != NULL ||
        !host_port_parse(peer->address, &parsed, unused, sizeof unused)) {
        return;
    }
    peer_net_dial(&callers->net, 0, peer->address);
    callers->list[callers->len].dial = peer_net_find_any(&callers->net, peer->address);
    callers->list[callers->len++].has_data = true;
}

void callers_tick(struct callers *callers)
{
    if (!callers->is_dialing) {
        callers->is_dialing = true;
        peer_net_start(&callers->net);
    }
    for (unsigned i = 0; i < callers->len; i++) {
        const struct peer_dial *dial = callers->list[i].dial;
        if (peer_dial_is_up(dial)) {
            callers->list[i].has_data = is_member(peer_dial_peer(dial));
        } else if (strcmp(peer_dial_reason(dial), LINK_REFUSED WELCOME_LEADERLESS_GATEWAY) == 0) {
            callers->list[i].has_data = false;
        } else if (strcmp(peer_dial_reason(dial), LEADERLESS) == 0) {
            callers->list[i].has_data = true;
        }
    }
}

bool callers_were_asked(const struct callers *callers)
{
    for (unsigned i = 0; i < callers->len; i++) {
        if (!peer_dial_is_up(callers->list[i].dial) && peer_dial_reason(callers->list[i].dial)[0] == 0) {
            return false;
        }
    }
    return true;
}

const char *callers_find_with_data(const struct callers *callers)
{
    for (unsigned i = 0; i < callers->len; i++) {
        if (callers->list[i].has_data) {
            return peer_dial_address(callers->list[i].dial);
        }
    }
    return NULL;
}
