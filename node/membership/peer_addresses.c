#include "node/membership/peer_addresses.h"

#include "node/codec/field.h"
#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/membership/members.h"
#include "node/membership/precedence.h"
#include "node/membership/replacement.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

enum about { ABOUT_JOINS = 1, ABOUT_MISSED, ABOUT_REACHED, ABOUT_GAVE_WAY, ABOUT_GAVE_WAY_FOR_GOOD };
struct about_message {
    struct fieldset set;
    int64_t about, replica; /* replica: the bits of an unsigned number */
    struct bytes address;
};
static const struct field about_fields[] = {FIELD_INT(1, about_message, about, ABOUT_JOINS, ABOUT_GAVE_WAY_FOR_GOOD, 0),
                                            FIELD_INT(2, about_message, replica, INT64_MIN, INT64_MAX, 0),
                                            FIELD_BLOB(3, about_message, address, 0), FIELDS_END};
FIELDS_FOR_PEERS(about, about_fields);

static void tell(struct node_worker *worker, uint64_t to, enum about about, uint64_t replica, struct bytes address)
{
    struct about_message message = {
        .set.has = field_bit(3) - 1, .about = about, .replica = (int64_t)replica, .address = address};
    struct buf body = {0};
    field_pack(&body, about_fields, &message);
    (void)peers_send(worker, to, PEER_ABOUT, buf_bytes(&body));
    buf_free(&body);
}

/* The whole cluster gives way, also the nodes that never meet the other cluster. */
static void tell_gave_way(struct node_worker *worker, const uint64_t *up, size_t len)
{
    struct node *node = worker->node;
    enum about about = precedence_is_for_good(node) ? ABOUT_GAVE_WAY_FOR_GOOD : ABOUT_GAVE_WAY;
    for (size_t i = 0; i < len && atomic_load(&node->gave_way); i++) {
        tell(worker, up[i], about, node->replica, bytes_str(peers_own_address(node)));
    }
}

void peer_addresses_tend(struct node_worker *worker)
{
    uint64_t missing[LIMIT_PEERS], up[LIMIT_PEERS];
    size_t missing_len = peers_list_missing(worker->node->peers, missing), up_len = peers_list_up(worker, up);
    tell_gave_way(worker, up, up_len);
    for (size_t m = 0; m < missing_len; m++) {
        for (size_t i = 0; i < up_len; i++) {
            tell(worker, up[i], ABOUT_MISSED, missing[m], BYTES_NONE);
        }
    }
}

/* Tells the leader of the system partition about a new node that asked this one. */
static void pass_on(struct node_worker *worker, uint64_t newcomer, struct bytes address)
{
    const struct partition *system = &worker->node->partitions[0];
    uint64_t leader = atomic_load(&system->leader_replica);
    if (!atomic_load(&system->leader) && leader != 0) {
        tell(worker, leader, ABOUT_JOINS, newcomer, address);
    }
}

void peer_addresses_on_join(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct bytes address;
    if (members_take_join(worker->node, from, body, &address)) {
        pass_on(worker, replica_of(from->node), address);
        replacement_report_wait(worker, replica_of(from->node));
    }
}

void peer_addresses_on_about(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct about_message message = {0};
    char address[LINK_ADDRESS_BYTES] = "";
    struct node *node = worker->node;
    if (field_unpack(about_fields, body, &message) != OK || message.address.len >= sizeof address) {
        return;
    }
    uint64_t replica = (uint64_t)message.replica;
    if (message.address.len > 0) {
        memcpy(address, message.address.ptr, message.address.len);
    }
    switch ((enum about)message.about) {
    case ABOUT_JOINS: members_note_joining(node, replica, address); return;
    case ABOUT_MISSED:
        if (peers_reach(worker, replica) && peers_address(node->peers, replica, address)) {
            tell(worker, replica_of(from->node), ABOUT_REACHED, replica, bytes_str(address));
        }
        return;
    case ABOUT_REACHED: peers_moved(node->peers, replica, address); return;
    case ABOUT_GAVE_WAY:
    case ABOUT_GAVE_WAY_FOR_GOOD:
        /* A node that was removed, and has met another cluster since, does not speak for this one. */
        if (members_is_in(node->members, replica_of(from->node))) {
            precedence_follow(node, address, message.about == ABOUT_GAVE_WAY_FOR_GOOD);
        }
        return;
    }
}
