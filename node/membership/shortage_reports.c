/* Exchanges reports of disk shortages, and the leaders' verdicts on them. */
#include "node/membership/shortage_reports.h"

#include <stdio.h>

#include "node/core/identity.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/halt.h"
#include "node/peers/bodies.h"
#include "node/peers/peer_reports.h"
#include "node/peers/peers.h"
#include "storage/state_sizes.h"

enum { PEER_SHORTAGE = MODULE_MESSAGE_FIRST + 56, PEER_VERDICT, FRESH_MS = 3 * SHORTAGE_REPORT_MS };

struct shortage_body {
    struct fieldset set;
    struct bytes text;
    bool plans_restart, is_blocked;
};
static const struct field shortage_fields[] = {FIELD_BLOB(1, shortage_body, text, SHORTAGE_TEXT_BYTES - 1),
                                               FIELD_BOOL(2, shortage_body, plans_restart, 0),
                                               FIELD_BOOL(3, shortage_body, is_blocked, 0), FIELDS_END};

struct verdict_body {
    struct fieldset set;
    int64_t partition, bytes;
    bool can_spare;
};
static const struct field verdict_fields[] = {
    FIELD_INT(1, verdict_body, partition, 0, ID_PARTITION_MAX, FIELD_REQUIRED),
    FIELD_INT(2, verdict_body, bytes, 0, INT64_MAX, FIELD_REQUIRED), FIELD_BOOL(3, verdict_body, can_spare, 0),
    FIELDS_END};

struct heard_shortage {
    bool plans_restart, is_blocked;
    char text[SHORTAGE_TEXT_BYTES];
};

static bool is_not_withdrawn(struct node *node, const struct peer_table_entry *entry)
{
    const struct heard_shortage *heard = entry->item;
    (void)node;
    return heard->text[0] != '\0';
}

static const struct peer_report shortage_report = {.type = PEER_SHORTAGE,
                                                   .fields = shortage_fields,
                                                   .size = sizeof(struct heard_shortage),
                                                   .fresh_ms = FRESH_MS,
                                                   .is_current = is_not_withdrawn};
/* Its key is the partition, whichever node leads it. */
static const struct peer_report verdict_report = {.type = PEER_VERDICT,
                                                  .fields = verdict_fields,
                                                  .size = sizeof(struct verdict_body),
                                                  .capacity = ID_PARTITION_MAX + 1,
                                                  .fresh_ms = FRESH_MS};

struct shortage_reports {
    int64_t judged_ms;
    uint64_t commits[ID_PARTITION_MAX + 1]; /* at that time */
};

extern struct module shortage_reports_module;

/* ---- reports ---- */

static void keep_report(const struct node *node, uint64_t replica, const struct shortage_body *report)
{
    struct heard_shortage heard = {.plans_restart = report->plans_restart, .is_blocked = report->is_blocked};
    if (report->text.len > 0) {
        memcpy(heard.text, report->text.ptr, report->text.len);
    }
    peer_report_put(node, &shortage_report, peer_key_of(replica), &heard);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct shortage_body report = {0};
    if (peer_report_unpack(worker->node, &shortage_report, from, body, &report)) {
        keep_report(worker->node, replica_of(from->node), &report);
    }
}

void shortage_reports_send(struct node_worker *worker, const char *text, bool plans_restart, bool is_blocked)
{
    struct shortage_body report = {.text = bytes_str(text), .plans_restart = plans_restart, .is_blocked = is_blocked};
    CHECK(report.text.len < SHORTAGE_TEXT_BYTES);
    keep_report(worker->node, worker->node->replica, &report);
    peer_report_broadcast(worker, &shortage_report, &report);
}

bool shortage_reports_find(const struct node *node, uint64_t replica, char out[SHORTAGE_TEXT_BYTES])
{
    struct heard_shortage heard;
    bool is_found = peer_report_get(node, &shortage_report, peer_key_of(replica), &heard);
    memcpy(out, heard.text, SHORTAGE_TEXT_BYTES);
    return is_found;
}

bool shortage_reports_is_blocked(const struct node *node, uint64_t replica)
{
    struct heard_shortage heard;
    return peer_report_get(node, &shortage_report, peer_key_of(replica), &heard) && heard.is_blocked;
}

bool shortage_reports_advise(struct node *node, struct buf *out)
{
    struct holders members;
    members_of_partition(node, 0, &members);
    for (unsigned i = 0; i < members.len; i++) {
        char text[SHORTAGE_TEXT_BYTES];
        struct status status;
        if (shortage_reports_find(node, members.replicas[i], text) &&
            statuses_find(node, members.replicas[i], &status)) {
            buf_printf(out, "%s lacks disk space: %s.", status.address, text);
            return true;
        }
    }
    return false;
}

/* ---- verdicts ---- */

static void keep_verdict(const struct node *node, const struct verdict_body *verdict)
{
    peer_report_put(node, &verdict_report, (struct peer_key){.partition = (unsigned)verdict->partition}, verdict);
}

static void on_verdict(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct verdict_body verdict = {0};
    if (peer_report_unpack(worker->node, &verdict_report, from, body, &verdict)) {
        keep_verdict(worker->node, &verdict);
    }
}

struct shortage_verdicts shortage_reports_verdicts(struct node *node)
{
    struct shortage_verdicts all = {.needed_by = -1, .has_turn = true};
    int64_t now_ms = clock_boot_ms(node->clock);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        const struct peer_key key = {.partition = p};
        struct verdict_body verdict;
        if (peer_report_get_last(node, &verdict_report, key, &verdict)) {
            all.bytes += (uint64_t)verdict.bytes;
        }
        if (all.needed_by < 0 && !(peer_report_get(node, &verdict_report, key, &verdict) && verdict.can_spare)) {
            all.needed_by = (int)p;
        }
    }
    const struct peer_table *table = peer_report_lock(node, &shortage_report);
    PEER_TABLE_EACH(table, now_ms)
    {
        const struct heard_shortage *heard = entry->item;
        if (heard->plans_restart && entry->key.replica < node->replica) {
            all.has_turn = false;
        }
    }
    peer_report_unlock(node, &shortage_report);
    return all;
}

/* A node that may discard its data is not ready, so two such nodes never count on each other. */
static bool is_sound(const struct partition *partition, uint64_t replica, uint64_t commit)
{
    struct node *node = partition->node;
    struct status status;
    struct replica_status copy;
    return statuses_hears(node, replica) && statuses_find(node, replica, &status) && status.ready &&
           statuses_find_replica(node, replica, partition->number, &copy) && copy.applied >= commit;
}

static bool can_spare(const struct partition *partition, uint64_t replica, uint64_t commit)
{
    struct holders holders;
    unsigned voters = 0, sound = 0;
    bool is_member = false;
    members_of_partition(partition->node, partition->number, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        is_member = is_member || holders.replicas[i] == replica;
        if (holders.roles[i] == RAFT_GROUP_VOTER) {
            voters++;
            sound += holders.replicas[i] != replica && is_sound(partition, holders.replicas[i], commit);
        }
    }
    return voters > 0 && halt_index(partition) == 0 && (!is_member || sound > voters / 2);
}

static void send_verdict(struct node_worker *worker, unsigned partition, uint64_t replica, uint64_t commit)
{
    struct node *node = worker->node;
    struct verdict_body verdict = {
        .partition = partition,
        .bytes = layout_wants(node, partition, replica) ? (int64_t)state_copy_size(node->state, partition).live : 0,
        .can_spare = can_spare(&node->partitions[partition], replica, commit)};
    if (replica == node->replica) {
        keep_verdict(node, &verdict);
        return;
    }
    struct buf body = {0};
    body_pack(&body, verdict_fields, &verdict);
    (void)peers_send(worker, replica, PEER_VERDICT, buf_bytes(&body));
    buf_free(&body);
}

/* Statuses lag, so they are compared with the commit index of the round before. */
static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct shortage_reports *reports = module_state(node, &shortage_reports_module);
    int64_t now_ms = clock_boot_ms(node->clock);
    uint64_t reporters[LIMIT_PEERS];
    if (now_ms - reports->judged_ms < SHORTAGE_REPORT_MS) {
        return;
    }
    reports->judged_ms = now_ms;
    size_t len = peer_report_list(node, &shortage_report, reporters);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        bool leads = atomic_load(&node->partitions[p].leader);
        for (size_t i = 0; i < len && leads && reports->commits[p] != 0; i++) {
            send_verdict(worker, p, reporters[i], reports->commits[p]);
        }
        reports->commits[p] = leads ? atomic_load(&node->partitions[p].commit) : 0;
    }
}

static const struct module_message messages[] = {
    {PEER_SHORTAGE, on_report, shortage_fields}, {PEER_VERDICT, on_verdict, verdict_fields}, {0}};

struct module shortage_reports_module = {
    .size = sizeof(struct shortage_reports), .tick = tick, .needs_storage = true, .messages = messages};
