/* Sends and keeps the reports of halted replicas. */
#include "node/membership/halt_reports.h"

#include <stdlib.h>

#include "node/core/identity.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/runs.h"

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

struct heard_halt {
    uint64_t replica;
    int64_t expires_ms;
    struct halt_report report;
};

struct halt_reports {
    pthread_mutex_t mutex;
    struct heard_halt *heard[ID_PARTITION_MAX + 1]; /* LIMIT_PEERS each; NULL before the first report */
};

extern struct module halt_reports_module;

/* The replica's slot, or else the oldest. */
static struct heard_halt *find_slot(struct heard_halt *slots, uint64_t replica)
{
    struct heard_halt *oldest = slots;
    for (size_t i = 0; i < LIMIT_PEERS; i++) {
        if (slots[i].replica == replica) {
            return &slots[i];
        }
        if (slots[i].expires_ms < oldest->expires_ms) {
            oldest = &slots[i];
        }
    }
    return oldest;
}

static void keep(const struct node *node, uint64_t replica, const struct halt_report *report)
{
    struct halt_reports *reports = module_state(node, &halt_reports_module);
    struct heard_halt **slots = &reports->heard[report->partition];
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    if (*slots == NULL) {
        *slots = mem_zalloc(LIMIT_PEERS * sizeof **slots);
    }
    *find_slot(*slots, replica) = (struct heard_halt){replica, clock_boot_ms(node->clock) + FRESH_MS, *report};
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
}

struct halt_report halt_reports_find(const struct partition *partition, uint64_t replica)
{
    struct halt_reports *reports = module_state(partition->node, &halt_reports_module);
    struct halt_report report = {0};
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    if (reports->heard[partition->number] != NULL) {
        const struct heard_halt *slot = find_slot(reports->heard[partition->number], replica);
        if (slot->replica == replica && clock_boot_ms(partition->node->clock) < slot->expires_ms) {
            report = slot->report;
        }
    }
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
    return report;
}

bool halt_reports_any(const struct partition *partition)
{
    struct halt_reports *reports = module_state(partition->node, &halt_reports_module);
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    bool has_any = reports->heard[partition->number] != NULL;
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
    return has_any;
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
    uint64_t up[LIMIT_PEERS];
    struct buf body = {0};
    report->partition = partition->number;
    keep(partition->node, partition->node->replica, report);
    body_pack(&body, halt_report_fields, report);
    for (size_t len = peers_list_up(partition->home, up), i = 0; i < len; i++) {
        (void)peers_send(partition->home, up[i], PEER_HALT, buf_bytes(&body));
    }
    buf_free(&body);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct halt_report report = {0};
    if (body_unpack(halt_report_fields, body, &report) == OK && report.partition < node->partitions_len &&
        runs_trusts(node->runs, replica_of(from->node), from->run, clock_boot_ms(node->clock))) {
        keep(node, replica_of(from->node), &report);
    }
}

static void *create(struct node *node)
{
    struct halt_reports *reports = mem_zalloc(sizeof *reports);
    (void)node;
    CHECK(pthread_mutex_init(&reports->mutex, NULL) == 0);
    return reports;
}

static void destroy(void *state)
{
    struct halt_reports *reports = state;
    for (size_t p = 0; p < ARRAY_LEN(reports->heard); p++) {
        free(reports->heard[p]);
    }
    (void)pthread_mutex_destroy(&reports->mutex);
    free(reports);
}

static const struct module_message messages[] = {{PEER_HALT, on_report, halt_report_fields}, {0}};

struct module halt_reports_module = {.create = create, .destroy = destroy, .messages = messages};
