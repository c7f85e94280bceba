/* Sends and receives the announcements of leaders. */
#include "node/partition/announcements.h"

#include <stdlib.h>

#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/partition/holding.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

enum { OVERDUE_MS = HOLDING_SILENT_MS / 3, LOOK_MS = 5 };

#define NUMBER(tag, s, member) FIELD_INT(tag, s, member, 0, INT64_MAX, FIELD_REQUIRED)

struct leaders_member {
    struct fieldset set;
    int64_t replica; /* the bits of the unsigned number */
    bool votes;
};
static const struct field leaders_member_fields[] = {
    FIELD_INT(1, leaders_member, replica, INT64_MIN, INT64_MAX, FIELD_REQUIRED),
    FIELD_BOOL(2, leaders_member, votes, FIELD_REQUIRED), FIELDS_END};

/* Without members it says that the sender has stepped down. */
struct leaders_body {
    struct fieldset set;
    int64_t partition, term, commit_term, commit_index;
    bool settled;
    struct bytes members; /* of struct leaders_member */
};
static const struct field leaders_body_fields[] = {
    NUMBER(1, leaders_body, partition),
    NUMBER(2, leaders_body, term),
    NUMBER(3, leaders_body, commit_term),
    NUMBER(4, leaders_body, commit_index),
    FIELD_BOOL(5, leaders_body, settled, FIELD_REQUIRED),
    FIELD_OBJECTS(6, leaders_body, members, leaders_member_fields, struct leaders_member, 0, 0, FIELD_REQUIRED),
    FIELDS_END};
FIELDS_FOR_PEERS(leaders, leaders_body_fields);

/* ---- on the leader ---- */

struct announcer {
    uint64_t links; /* a digest of the nodes in reach at the last look */
    int64_t looked_ms, repeated_ms;
};

static void broadcast(struct partition *partition, struct leaders_body *message)
{
    struct buf body = {0};
    body_pack(&body, leaders_body_fields, message);
    peers_broadcast(partition->home, PEER_LEADERS, buf_bytes(&body));
    buf_free(&body);
}

static void announce(struct partition *partition)
{
    struct raft_group_members members;
    struct buf items = {0};
    raft_group_members(partition->group, &members);
    for (unsigned i = 0; i < members.len; i++) {
        struct leaders_member item = {body_all(leaders_member_fields), (int64_t)members.list[i].replica,
                                      members.list[i].role == RAFT_GROUP_VOTER};
        field_objects_add(&items, leaders_member_fields, &item);
    }
    struct raft_group_position committed = raft_group_committed(partition->group);
    broadcast(partition, &(struct leaders_body){.partition = partition->number,
                                                .term = (int64_t)raft_group_term(partition->group),
                                                .commit_term = (int64_t)committed.term,
                                                .commit_index = (int64_t)committed.index,
                                                .settled = raft_group_settled_index(partition->group) != 0,
                                                .members = buf_bytes(&items)});
    buf_free(&items);
}

static bool is_leading(const struct partition *partition)
{
    return partition->number != 0 && atomic_load_explicit(&partition->leader, memory_order_relaxed);
}

static void step_down(struct partition *partition)
{
    struct holding *holding = partition->holding;
    if (holding->announced.was_sent) {
        broadcast(partition,
                  &(struct leaders_body){.partition = partition->number, .term = (int64_t)holding->announced.term});
    }
    holding->announced.term = 0;
    holding->announced.was_sent = false;
}

static uint64_t links_digest(struct node_worker *worker)
{
    uint64_t up[LIMIT_PEERS], digest = 0;
    for (size_t len = peers_list_up(worker, up), i = 0; i < len; i++) {
        digest += up[i]; /* replica numbers are random */
    }
    return digest;
}

static void repeat(struct node_worker *worker)
{
    struct announcer *announcer = module_worker_state(worker, &announcements_module);
    announcer->repeated_ms = worker->worker.now_ms;
    list_each(link, &worker->partitions)
    {
        struct partition *partition = container_of(link, struct partition, link);
        if (partition->holding->announced.was_sent && is_leading(partition)) {
            announce(partition);
        }
    }
}

static void renew(struct node_worker *worker)
{
    if (renewals_are_due(worker)) {
        repeat(worker);
    }
}

/* A new link has missed the last announcements, and a busy worker's renewals may be late. */
static void repeat_if_urgent(struct node_worker *worker)
{
    struct announcer *announcer = module_worker_state(worker, &announcements_module);
    if (worker->worker.now_ms - announcer->looked_ms < LOOK_MS) {
        return;
    }
    announcer->looked_ms = worker->worker.now_ms;
    uint64_t links = links_digest(worker);
    if (links != announcer->links || worker->worker.now_ms - announcer->repeated_ms >= OVERDUE_MS) {
        announcer->links = links;
        repeat(worker);
    }
}

/* Not inlined, since most turns end at the check before it. */
__attribute__((noinline)) static void announce_changes(struct partition *partition)
{
    struct holding *holding = partition->holding;
    if (!is_leading(partition)) {
        step_down(partition);
        return;
    }
    unsigned cluster_size = holding_cluster_size(partition->node);
    bool has_outsiders = raft_group_size(partition->group) < cluster_size;
    if (holding->announced.was_sent) {
        repeat_if_urgent(partition->home);
    }
    uint64_t term = raft_group_term(partition->group), settled_index = raft_group_settled_index(partition->group);
    if (term == holding->announced.term && settled_index == holding->announced.settled_index &&
        cluster_size == holding->announced.cluster_size) {
        return;
    }
    announce(partition); /* the last one tells the last outsider that it is a member */
    holding->announced.term = term;
    holding->announced.settled_index = settled_index;
    holding->announced.cluster_size = cluster_size;
    holding->announced.was_sent = has_outsiders;
}

void announcements_turn_end(struct partition *partition)
{
    struct holding *holding = partition->holding;
    if (holding->announced.was_sent || (atomic_load_explicit(&partition->leader, memory_order_relaxed) &&
                                        raft_group_size(partition->group) < holding_cluster_size(partition->node))) {
        announce_changes(partition);
    } else {
        holding->announced.term = 0;
    }
}

/* ---- on the other nodes ---- */

struct passed_announcement {
    struct worker_message message;
    struct partition *partition;
    uint64_t from;
    struct announcement announcement;
};

static void take(struct partition *partition, uint64_t from, const struct announcement *announcement)
{
    holding_hear(partition, from, announcement);
    partition_publish(partition);
}

static void run_passed(struct worker *worker, struct worker_message *message)
{
    struct passed_announcement *passed = container_of(message, struct passed_announcement, message);
    if (!atomic_load(&node_worker_of(worker)->node->stopping)) {
        take(passed->partition, passed->from, &passed->announcement);
    }
    free(passed);
}

static void deliver(struct partition *partition, struct node_worker *worker, uint64_t from,
                    const struct announcement *announcement)
{
    if (partition->home == worker) {
        take(partition, from, announcement);
        return;
    }
    struct passed_announcement *passed = mem_alloc(sizeof *passed);
    *passed = (struct passed_announcement){{.run = run_passed}, partition, from, *announcement};
    worker_post(&partition->home->worker, &passed->message);
}

void announcements_hint(struct partition *partition, struct node_worker *worker, uint64_t leader, uint64_t term)
{
    if (partition_is_remote(partition) && leader != 0 && leader != worker->node->replica &&
        term > atomic_load_explicit(&partition->term, memory_order_relaxed)) {
        deliver(partition, worker, 0, &(struct announcement){.term = term, .leader = leader});
    }
}

static enum err unpack_members(struct bytes items, struct announcement *out)
{
    for (struct bytes packed; field_objects_next(&items, &packed); out->len++) {
        struct leaders_member item = {0};
        TRY(out->len < RAFT_GROUP_MEMBERS_MAX ? body_unpack(leaders_member_fields, packed, &item) : ERR_CORRUPT);
        out->members[out->len].replica = (uint64_t)item.replica;
        out->members[out->len].role = item.votes ? RAFT_GROUP_VOTER : RAFT_GROUP_LEARNER;
    }
    return items.len == 0 ? OK : ERR_CORRUPT;
}

static void on_leaders(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct leaders_body message = {0};
    if (node->durable == NULL || body_unpack(leaders_body_fields, body, &message) != OK || message.partition == 0 ||
        message.partition >= node->partitions_len || message.commit_term > message.term) {
        return;
    }
    struct announcement announcement = {.term = (uint64_t)message.term,
                                        .leader = message.members.len > 0 ? replica_of(from->node) : 0,
                                        .committed = {(uint64_t)message.commit_term, (uint64_t)message.commit_index},
                                        .is_settled = message.settled};
    if (unpack_members(message.members, &announcement) == OK) {
        deliver(&node->partitions[message.partition], worker, replica_of(from->node), &announcement);
    }
}

static const struct module_message messages[] = {{PEER_LEADERS, on_leaders}, {0}};

struct module announcements_module = {
    .worker_size = sizeof(struct announcer), .worker_tick = renew, .needs_storage = true, .messages = messages};
