/* The members of existing clusters that have dialed an empty node.
 *
 * --join may name only nodes that have lost their disks, while the data is on other nodes. Those keep dialing their
 * former peers and their own --join, so an empty node can hear them. It dials each one back, to follow its state.
 *
 * Invariant: a caller counts as having data until its address answers as an empty, fenced or removed node, or as a
 * gateway without a leader. Silence changes nothing: an operator stops the survivors to restore one of them, and no
 * empty cluster may form meanwhile.
 *
 * All functions run on the thread of cluster_join.c, or before it starts. */
#ifndef BELFRY_MEMBERSHIP_CALLERS_H
#define BELFRY_MEMBERSHIP_CALLERS_H

#include "node/base/limits.h"
#include "node/peers/peer_net.h"

struct callers {
    struct peer_net net; /* a link is up if the caller's cluster has a leader, or if the caller no longer counts */
    struct {
        const struct peer_dial *dial;
        bool has_data;
    } list[LIMIT_PEERS];
    unsigned len;
    bool is_dialing;
};

/* Dials with the worker, the hello, the secrets and the resolver of `like`. */
void callers_init(struct callers *callers, const struct peer_net *like);
void callers_close(struct callers *callers);
/* Takes the hello of an incoming link. */
void callers_add(struct callers *callers, const struct link_hello *peer);
/* Reads the callers' answers. The first call begins the dialing: an answer to an earlier dial would be out of date. */
void callers_tick(struct callers *callers);
/* Whether the first dial to each caller has ended. */
bool callers_were_asked(const struct callers *callers);
/* Returns the address of a caller that counts as having data, or NULL. */
const char *callers_find_with_data(const struct callers *callers);

#endif
