#include "node/membership/welcome.h"

#include <stdio.h>

#include "actors/versions.h"
#include "actors/window.h"
#include "node/core/upgrade.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/precedence.h"
#include "node/membership/twins.h"
#include "node/partition/partition.h"
#include "node/peers/runs.h"

enum err welcome_check_release(const struct link_hello *peer, char *why)
{
    if (peer->version >= WINDOW_VERSION) {
        return OK;
    }
    if (peer->version == 0) {
        (void)snprintf(why, LINK_REASON_BYTES,
                       "commit 173472af cannot share a cluster with later releases: stop all its "
                       "nodes and run `belfry migrate` on each");
    } else {
        (void)snprintf(why, LINK_REASON_BYTES,
                       "belfry %s cannot share a cluster with %s: install %s first, or upgrade all nodes at once",
                       version_first_release(peer->version), version_release(), version_first_release(WINDOW_VERSION));
    }
    return ERR_FORBIDDEN;
}

/* A node with corrupt data sets it aside when a member with a leader accepts its link (node/data/rejoin.h). In a
 * sharded cluster, a leader of the system partition says nothing of the partitions that the node holds. */
static enum err check_spared(struct node *node, uint64_t replica, char *why)
{
    for (unsigned p = 1; p < node->partitions_len && layout_has_sharded(node); p++) {
        if (members_partition_needs(node, NULL, p, replica)) {
            (void)snprintf(why, LINK_REASON_BYTES, "partition %u has no majority without it", p);
            return ERR_FORBIDDEN;
        }
    }
    return OK;
}

static enum err met_own_id(struct node_worker *worker, const struct link_hello *peer, bool dialed, char *why)
{
    if (peer->run == worker->peers->hello.run) {
        (void)snprintf(why, LINK_REASON_BYTES, "it is this very node");
        return ERR_FORBIDDEN;
    }
    (void)snprintf(why, LINK_REASON_BYTES, "another process runs as this node: a copied data directory");
    if (!id_eq(peer->cluster, worker->node->cluster_id)) {
        twins_note(worker->node, peer->address);
        return ERR_FORBIDDEN;
    }
    twins_met(worker->node, &worker->peers->hello, peer, dialed);
    return dialed ? ERR_FORBIDDEN : OK; /* the twin that dials hears who we are, and decides by the same rule */
}

/* A twin that has yielded must not take the place of the other one while that restarts. */
static enum err check_run(struct node *node, const struct link_hello *peer, char *why)
{
    if (peer->yielded_to != 0 || twins_has_yielded(node)) {
        (void)snprintf(why, LINK_REASON_BYTES, "one of the two runs on a copied data directory, and serves nothing");
        twins_note(node, peer->address);
        return ERR_FORBIDDEN;
    }
    enum err err = runs_meet(node->runs, peer, clock_boot_ms(node->clock), why);
    if (err != OK && runs_names_copy(why)) {
        peers_forget_address(node->peers, replica_of(peer->node), peer->address);
        twins_note(node, peer->address);
    }
    return err;
}

/* Two clusters exchange only hellos, so precedence also holds across the window: a backup of any release can be
 * restored, and the nodes that it replaces must still be fenced when they return. */
static bool is_of_another_cluster(const struct node *node, const struct link_hello *peer)
{
    return peer->version != 0 && !id_is_none(peer->cluster) && !id_eq(peer->cluster, node->cluster_id);
}

static enum err met(struct node_worker *worker, const struct link_hello *peer, bool dialed, char *why)
{
    struct node *node = worker->node;
    TRY(is_of_another_cluster(node, peer) ? OK : welcome_check_release(peer, why));
    if (id_eq(peer->node, node->id)) {
        return met_own_id(worker, peer, dialed, why);
    }
    if (id_is_none(peer->cluster) && !dialed && node->config.gateway && !worker->peers->hello.has_leader) {
        (void)snprintf(why, LINK_REASON_BYTES, WELCOME_LEADERLESS_GATEWAY);
        return ERR_FORBIDDEN;
    }
    if (id_is_none(peer->cluster)) {
        (void)snprintf(why, LINK_REASON_BYTES, "it belongs to no cluster yet");
        return dialed ? ERR_FORBIDDEN : OK;
    }
    if (!id_eq(peer->cluster, node->cluster_id)) {
        precedence_met(node, peer);
        (void)snprintf(why, LINK_REASON_BYTES, "it belongs to another cluster");
        return dialed ? ERR_FORBIDDEN : OK; /* the node that dials hears who we are, and decides by the same rule */
    }
    if (peer->run_number == 0 && members_was_removed(worker, replica_of(peer->node))) {
        (void)snprintf(why, LINK_REASON_BYTES, "it was removed from the cluster"); /* node/data/rejoin.h */
        return ERR_FORBIDDEN;
    }
    TRY(peer->run_number == 0 ? check_spared(node, replica_of(peer->node), why) : OK);
    TRY(check_run(node, peer, why));
    precedence_heard(node, peer);
    peers_learn(node->peers, peer);
    upgrade_met(node, peer);
    return OK;
}

static void tell(struct node *node, struct link_hello *own)
{
    own->has_leader = atomic_load(&node->partitions[0].leader_replica) != 0;
    own->needs = upgrade_version(node);
    precedence_tell(node, own);
    twins_tell(node, own);
    if (node->config.gateway && !own->has_leader) {
        own->led_ms = 0; /* it prevents no bootstrap, so it must not fence the new cluster either */
    }
}

const struct peers_policy welcome_policy = {met, tell, twins_check_dials};
