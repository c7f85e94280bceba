/* Sends and keeps the reports of halted replicas. */
#include "node/membership/halt_reports.h"

#include "cluster/layout_types.h"
#include "node/core/identity.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/peer_reports.h"

enum { PEER_HALT = MODULE_MESSAGE_FIRST + 40, FRESH_MS = 2000 };

static const struct field halt_report_fields[] = {
    FIELD_INT(1, halt_report, partition, 0, ID_PARTITION_MAX, FIELD_REQUIRED),
    FIELD_INT(2, halt_report, index, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(3, halt_report, donor, INT64_MIN, INT64_MAX, 0),
    FIELD_BOOL(4, halt_report, may_promise, 0),
    FIELD_BOOL(5, halt_report, has_promised, 0),
    FIELD_BOOL(6, halt_report, requests_skip, 0),
    FIELD_BOOL(7, halt_report, accepts_loss, 0),
    FIELDS_END};

static const struct peer_report halts_report = {.type = PEER_HALT,
                                                .fields = halt_report_fields,
                                                .needs_trust = true,
                                                .size = sizeof(struct halt_report),
                                                .capacity = (size_t)LIMIT_PEERS * (LAYOUT_PARTITIONS_MAX + 1),
                                                .fresh_ms = FRESH_MS};

struct halt_reports {
    atomic_bool has_any[ID_PARTITION_MAX + 1];
};

extern struct module halt_reports_module;

static void keep(const struct node *node, uint64_t replica, const struct halt_report *report)
{
    struct halt_reports *reports = module_state(node, &halt_reports_module);
    const struct peer_key key = {.replica = replica, .partition = (unsigned)report->partition};
    peer_report_put(node, &halts_report, key, report);
    atomic_store(&reports->has_any[report->partition], true);
}

struct halt_report halt_reports_find(const struct partition *partition, uint64_t replica)
{
    const struct peer_key key = {.replica = replica, .partition = partition->number};
    struct halt_report report;
    (void)peer_report_get(partition->node, &halts_report, key, &report);
    return report;
}

bool halt_reports_any(const struct partition *partition)
{
    struct halt_reports *reports = module_state(partition->node, &halt_reports_module);
    return atomic_load(&reports->has_any[partition->number]);
}

static bool is_ahead(const struct partition *partition, uint64_t replica, uint64_t index)
{
    struct replica_status status;
    return statuses_hears(partition->node, replica) &&
           statuses_find_replica(partition->node, replica, partition->number, &status) && status.applied >= index;
}

uint64_t halt_reports_find_donor(const struct partition *partition, uint64_t index, uint64_t turn)
{
    struct holders members;
    uint64_t draining = 0;
    members_of_partition(partition->node, partition->number, &members);
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t replica = members.replicas[(turn + i) % members.len];
        if (!is_ahead(partition, replica, index)) {
            continue;
        }
        if (!statuses_is_draining(partition->node->statuses, replica)) {
            return replica;
        }
        draining = replica;
    }
    return draining;
}

uint64_t halt_reports_find_ahead(const struct partition *partition, uint64_t index)
{
    struct node *node = partition->node;
    struct holders members;
    uint64_t found = 0;
    members_of_partition(node, partition->number, &members);
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t replica = members.replicas[i];
        if (is_ahead(partition, replica, index) && (found == 0 || members.roles[i] == RAFT_GROUP_VOTER)) {
            found = replica;
        }
    }
    return found;
}

void halt_reports_send(struct partition *partition, struct halt_report *report)
{
    report->partition = partition->number;
    keep(partition->node, partition->node->replica, report);
    peer_report_broadcast(partition->home, &halts_report, report);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct halt_report report = {0};
    if (peer_report_unpack(node, &halts_report, from, body, &report) && report.partition < node->partitions_len) {
        keep(node, replica_of(from->node), &report);
    }
}

static const struct module_message messages[] = {{PEER_HALT, on_report, halt_report_fields}, {0}};

struct module halt_reports_module = {.size = sizeof(struct halt_reports), .messages = messages};
