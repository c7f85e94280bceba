/* Finds the nodes that share an address, and reports to one that waits to replace a member. */
#include "node/membership/replacement.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"

enum { PEER_JOIN_WAITS = MODULE_MESSAGE_FIRST + 80 };
enum {
    REPORT_MS = 1500, /* a waiting node asks five times in this time */
    LIST_BYTES = 320  /* a longer list ends with an ellipsis */
};

/* The body of PEER_JOIN_WAITS. A node that is not admitted knows no partition's members, so both are lists as text. */
struct wait_message {
    struct fieldset set;
    struct bytes partitions; /* those that need the member */
    struct bytes voters;     /* the addresses of their other voters that are not live */
};
static const struct field wait_fields[] = {FIELD_STRING(1, wait_message, partitions, 0, 0, 0),
                                           FIELD_STRING(2, wait_message, voters, 0, 0, 0), FIELDS_END};

struct wait_report {
    pthread_mutex_t mutex;
    char partitions[LIST_BYTES], voters[LIST_BYTES];
    int64_t until_ms;
};

static bool has_address(struct node *node, uint64_t replica, const char *address)
{
    char known[LINK_ADDRESS_BYTES];
    return peers_address(node->peers, replica, known) && strcmp(known, address) == 0;
}

uint64_t replacement_find_occupant(struct node *node, uint64_t replica)
{
    struct peer_entry peers[LIMIT_PEERS];
    if (has_address(node, replica, peers_own_address(node))) {
        return node->replica;
    }
    unsigned len = peers_list(node->peers, NULL, peers);
    for (unsigned i = 0; i < len; i++) {
        if (peers[i].replica != replica && has_address(node, replica, peers[i].address) &&
            (peers[i].up || statuses_hears(node, peers[i].replica))) {
            return peers[i].replica;
        }
    }
    return 0;
}

bool replacement_is_pending(struct node *node, unsigned partition)
{
    struct raft_group_members members;
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t replica = members.list[i].replica;
        if (members_has_retired(node->members, replica) && has_address(node, replica, peers_own_address(node)) &&
            members_may_hold(node, partition, replica)) {
            return true;
        }
    }
    return false;
}

/* ---- the report ---- */

static bool is_voter(struct node *node, unsigned partition, uint64_t replica)
{
    struct holders holders;
    members_of_partition(node, partition, &holders);
    return holders.len == 0 ? members_may_hold(node, partition, replica) : members_votes_in(node, partition, replica);
}

static void report_need(struct node_worker *worker, const struct raft_group_members *members, uint64_t member,
                        uint64_t newcomer)
{
    struct node *node = worker->node;
    struct buf partitions = {0}, voters = {0}, body = {0};
    bool is_listed[RAFT_GROUP_MEMBERS_MAX] = {0};
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (!members_partition_needs(node, worker, p, member)) {
            continue;
        }
        buf_printf(&partitions, "%s%u", partitions.len > 0 ? ", " : "", p);
        for (unsigned i = 0; i < members->len; i++) {
            uint64_t other = members->list[i].replica;
            char address[LINK_ADDRESS_BYTES];
            if (!is_listed[i] && other != member && is_voter(node, p, other) && !members_is_live(worker, other) &&
                peers_address(node->peers, other, address)) {
                is_listed[i] = true;
                buf_printf(&voters, "%s%s", voters.len > 0 ? ", " : "", address);
            }
        }
    }
    if (voters.len > 0) { /* otherwise an election is all that is missing */
        struct wait_message message = {.partitions = buf_bytes(&partitions), .voters = buf_bytes(&voters)};
        body_pack(&body, wait_fields, &message);
        (void)peers_send(worker, newcomer, PEER_JOIN_WAITS, buf_bytes(&body));
    }
    buf_free(&body);
    buf_free(&voters);
    buf_free(&partitions);
}

void replacement_report_wait(struct node_worker *worker, uint64_t newcomer)
{
    struct node *node = worker->node;
    struct raft_group_members members;
    char address[LINK_ADDRESS_BYTES];
    if (!peers_address(node->peers, newcomer, address)) {
        return;
    }
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t member = members.list[i].replica;
        if (member != newcomer && has_address(node, member, address)) {
            report_need(worker, &members, member, newcomer);
        }
    }
}

static void copy_list(struct bytes list, char out[LIST_BYTES])
{
    static const char ellipsis[] = "...";
    size_t len = list.len < LIST_BYTES ? list.len : LIST_BYTES - sizeof ellipsis;
    (void)snprintf(out, LIST_BYTES, "%.*s%s", (int)len, (const char *)list.ptr, len < list.len ? ellipsis : "");
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct wait_report *report = module_state(node, &replacement_module);
    struct wait_message message = {0};
    (void)from;
    if (body_unpack(wait_fields, body, &message) != OK || message.partitions.len == 0 || message.voters.len == 0) {
        return;
    }
    CHECK(pthread_mutex_lock(&report->mutex) == 0);
    bool is_first = report->until_ms == 0;
    copy_list(message.partitions, report->partitions);
    copy_list(message.voters, report->voters);
    report->until_ms = clock_boot_ms(node->clock) + REPORT_MS;
    CHECK(pthread_mutex_unlock(&report->mutex) == 0);
    struct buf text = {0};
    if (is_first && replacement_explain_wait(node, &text)) {
        log_text(node->log, LOG_WARN, "waiting to replace a member", "%.*s", (int)text.len, (const char *)text.ptr);
    }
    buf_free(&text);
}

bool replacement_explain_wait(struct node *node, struct buf *out)
{
    struct wait_report *report = module_state(node, &replacement_module);
    if (members_is_in(node->members, node->replica)) {
        return false;
    }
    CHECK(pthread_mutex_lock(&report->mutex) == 0);
    bool is_waiting = clock_boot_ms(node->clock) < report->until_ms;
    if (is_waiting) {
        buf_printf(out,
                   "This node is empty, and these partitions have no majority without the member that had its "
                   "address: %s. If its volume or its share of a restore is missing, stop it, and start it with that "
                   "data. Otherwise start these nodes with their data: %s. If that is lost too, erase nothing: run "
                   "`belfry backup --partial` at a node with data, and restore that, with --with-log and the directory "
                   "of the set's survivor, or with --fill-from if it lacks partitions "
                   "(docs/operations/recovery.md#quorum-loss).",
                   report->partitions, report->voters);
    }
    CHECK(pthread_mutex_unlock(&report->mutex) == 0);
    return is_waiting;
}

static void *create(struct node *node)
{
    (void)node;
    struct wait_report *report = mem_zalloc(sizeof *report);
    CHECK(pthread_mutex_init(&report->mutex, NULL) == 0);
    return report;
}

static void destroy(void *state)
{
    struct wait_report *report = state;
    (void)pthread_mutex_destroy(&report->mutex);
    free(report);
}

static const struct module_message messages[] = {{PEER_JOIN_WAITS, on_report, wait_fields}, {0}};

struct module replacement_module = {.create = create, .destroy = destroy, .messages = messages};
