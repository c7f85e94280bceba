/* Asks the leader for a snapshot, and handles that request on the leader. */
#include "node/partition/moves.h"

#include <stdlib.h>

#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/partition/holding.h"
#include "node/partition/install_send.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"

enum { ASK_AGAIN_MS = 200 };

struct snapshot_ask {
    struct fieldset set;
    int64_t partition, term;
    int64_t index; /* the snapshot must include this entry */
};
static const struct field snapshot_ask_fields[] = {
    FIELD_INT(1, snapshot_ask, partition, 1, ID_PARTITION_MAX, FIELD_REQUIRED),
    FIELD_INT(2, snapshot_ask, term, 1, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(3, snapshot_ask, index, 1, INT64_MAX, FIELD_REQUIRED), FIELDS_END};
FIELDS_FOR_PEERS(snapshot_ask, snapshot_ask_fields);

/* ---- on the new member ---- */

static bool needs_snapshot(const struct partition *partition)
{
    if (partition->holding->prefers_snapshot && raft_group_last_index(partition->group) == 0) {
        return true;
    }
    return partition_is_outside(partition) &&
           (partition->holding->is_dropped || (raft_group_last_index(partition->group) == 0 &&
                                               holding_cluster_size(partition->node) > HOLDING_SMALL_NODES));
}

static void ask(struct partition *partition, const struct raft_group_message *append)
{
    struct holding *holding = partition->holding;
    int64_t now_ms = partition->home->worker.now_ms;
    if (holding->drop != NULL || now_ms - holding->asked_ms < ASK_AGAIN_MS) {
        return;
    }
    holding->asked_ms = now_ms;
    struct snapshot_ask message = {.partition = partition->number,
                                   .term = (int64_t)append->term,
                                   .index = (int64_t)raft_group_last_index(partition->group) + 1};
    struct buf body = {0};
    body_pack(&body, snapshot_ask_fields, &message);
    (void)peers_send(partition->home, append->from, PEER_SNAPSHOT_ASK, buf_bytes(&body));
    buf_free(&body);
}

bool moves_intercept(struct partition *partition, const struct raft_group_message *message)
{
    if (!needs_snapshot(partition)) {
        return false;
    }
    if (message->type != RAFT_GROUP_APPEND || message->to != partition->node->replica) {
        return true;
    }
    /* The replica takes no snapshot from a leader of an earlier term, so that one must learn the term. */
    if (message->term < raft_group_term(partition->group)) {
        return partition->holding->drop != NULL;
    }
    holding_hear(partition, message->from, &(struct announcement){.term = message->term, .leader = message->from});
    ask(partition, message);
    return true;
}

/* ---- on the leader ---- */

struct passed_ask {
    struct worker_message message;
    struct partition *partition;
    struct raft_group_message install;
};

static void run_ask(struct worker *worker, struct worker_message *message)
{
    struct passed_ask *passed = container_of(message, struct passed_ask, message);
    const struct raft_group *group = passed->partition->group;
    const struct raft_group_message *install = &passed->install;
    if (!atomic_load(&node_worker_of(worker)->node->stopping) && atomic_load(&passed->partition->leader) &&
        raft_group_term(group) == install->term && raft_group_has_member(group, install->to) &&
        raft_group_match_index(group, install->to) < install->index) {
        install_send(passed->partition, install);
    }
    free(passed);
}

static void on_ask(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct snapshot_ask message = {0};
    if (body_unpack(snapshot_ask_fields, body, &message) != OK || message.partition >= worker->node->partitions_len) {
        return;
    }
    struct passed_ask *passed = mem_zalloc(sizeof *passed);
    passed->message.run = run_ask;
    passed->partition = &worker->node->partitions[message.partition];
    passed->install = (struct raft_group_message){.type = RAFT_GROUP_INSTALL,
                                                  .to = replica_of(from->node),
                                                  .term = (uint64_t)message.term,
                                                  .index = (uint64_t)message.index};
    worker_post(&passed->partition->home->worker, &passed->message);
}

static const struct module_message messages[] = {{PEER_SNAPSHOT_ASK, on_ask}, {0}};

struct module moves_module = {.messages = messages};
