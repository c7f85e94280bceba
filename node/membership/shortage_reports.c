/* Exchanges reports of disk shortages, and the leaders' verdicts on them. */
#include "node/membership/shortage_reports.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/core/identity.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/halt.h"
#include "node/peers/bodies.h"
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
    uint64_t replica;
    int64_t expires_ms;
    bool plans_restart, is_blocked;
    char text[SHORTAGE_TEXT_BYTES];
};

struct shortage_reports {
    int64_t judged_ms;
    uint64_t commits[ID_PARTITION_MAX + 1]; /* at that time */
    pthread_mutex_t mutex;                  /* over the rest */
    struct heard_shortage heard[LIMIT_PEERS];
    struct {
        uint64_t bytes;
        int64_t spares_until_ms;
    } verdicts[ID_PARTITION_MAX + 1];
};

extern struct module shortage_reports_module;

static struct shortage_reports *lock(const struct node *node)
{
    struct shortage_reports *reports = module_state(node, &shortage_reports_module);
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    return reports;
}

static void unlock(struct shortage_reports *reports)
{
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
}

/* ---- reports ---- */

/* The replica's slot, or else the oldest. */
static struct heard_shortage *find_slot(struct shortage_reports *reports, uint64_t replica)
{
    struct heard_shortage *oldest = reports->heard;
    for (struct heard_shortage *slot = reports->heard; slot < reports->heard + LIMIT_PEERS; slot++) {
        if (slot->replica == replica) {
            return slot;
        }
        if (slot->expires_ms < oldest->expires_ms) {
            oldest = slot;
        }
    }
    return oldest;
}

static void keep_report(const struct node *node, uint64_t replica, const struct shortage_body *report)
{
    struct heard_shortage heard = {
        .replica = replica, .plans_restart = report->plans_restart, .is_blocked = report->is_blocked};
    if (report->text.len > 0) {
        memcpy(heard.text, report->text.ptr, report->text.len);
        heard.expires_ms = clock_boot_ms(node->clock) + FRESH_MS;
    }
    struct shortage_reports *reports = lock(node);
    *find_slot(reports, replica) = heard;
    unlock(reports);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct shortage_body report = {0};
    if (body_unpack(shortage_fields, body, &report) == OK) {
        keep_report(worker->node, replica_of(from->node), &report);
    }
}

void shortage_reports_send(struct node_worker *worker, const char *text, bool plans_restart, bool is_blocked)
{
    struct shortage_body report = {.text = bytes_str(text), .plans_restart = plans_restart, .is_blocked = is_blocked};
    struct buf body = {0};
    CHECK(report.text.len < SHORTAGE_TEXT_BYTES);
    keep_report(worker->node, worker->node->replica, &report);
    body_pack(&body, shortage_fields, &report);
    peers_broadcast(worker, PEER_SHORTAGE, buf_bytes(&body));
    buf_free(&body);
}

bool shortage_reports_find(const struct node *node, uint64_t replica, char out[SHORTAGE_TEXT_BYTES])
{
    struct shortage_reports *reports = lock(node);
    const struct heard_shortage *slot = find_slot(reports, replica);
    bool is_found = slot->replica == replica && clock_boot_ms(node->clock) < slot->expires_ms;
    memcpy(out, slot->text, SHORTAGE_TEXT_BYTES);
    unlock(reports);
    return is_found;
}

bool shortage_reports_is_blocked(const struct node *node, uint64_t replica)
{
    struct shortage_reports *reports = lock(node);
    const struct heard_shortage *slot = find_slot(reports, replica);
    bool is_blocked = slot->replica == replica && slot->is_blocked && clock_boot_ms(node->clock) < slot->expires_ms;
    unlock(reports);
    return is_blocked;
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
    struct shortage_reports *reports = lock(node);
    reports->verdicts[verdict->partition].bytes = (uint64_t)verdict->bytes;
    reports->verdicts[verdict->partition].spares_until_ms =
        verdict->can_spare ? clock_boot_ms(node->clock) + FRESH_MS : 0;
    unlock(reports);
}

static void on_verdict(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct verdict_body verdict = {0};
    (void)from;
    if (body_unpack(verdict_fields, body, &verdict) == OK) {
        keep_verdict(worker->node, &verdict);
    }
}

struct shortage_verdicts shortage_reports_verdicts(struct node *node)
{
    struct shortage_verdicts all = {.needed_by = -1, .has_turn = true};
    int64_t now_ms = clock_boot_ms(node->clock);
    struct shortage_reports *reports = lock(node);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        all.bytes += reports->verdicts[p].bytes;
        if (all.needed_by < 0 && now_ms >= reports->verdicts[p].spares_until_ms) {
            all.needed_by = (int)p;
        }
    }
    for (const struct heard_shortage *slot = reports->heard; slot < reports->heard + LIMIT_PEERS; slot++) {
        if (now_ms < slot->expires_ms && slot->plans_restart && slot->replica < node->replica) {
            all.has_turn = false;
        }
    }
    unlock(reports);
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

static unsigned list_reporters(const struct node *node, int64_t now_ms, uint64_t out[LIMIT_PEERS])
{
    struct shortage_reports *reports = lock(node);
    unsigned len = 0;
    for (unsigned i = 0; i < LIMIT_PEERS; i++) {
        if (now_ms < reports->heard[i].expires_ms) {
            out[len++] = reports->heard[i].replica;
        }
    }
    unlock(reports);
    return len;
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
    unsigned len = list_reporters(node, now_ms, reporters);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        bool leads = atomic_load(&node->partitions[p].leader);
        for (unsigned i = 0; i < len && leads && reports->commits[p] != 0; i++) {
            send_verdict(worker, p, reporters[i], reports->commits[p]);
        }
        reports->commits[p] = leads ? atomic_load(&node->partitions[p].commit) : 0;
    }
}

static void *create(struct node *node)
{
    struct shortage_reports *reports = mem_zalloc(sizeof *reports);
    (void)node;
    CHECK(pthread_mutex_init(&reports->mutex, NULL) == 0);
    return reports;
}

static void destroy(void *state)
{
    struct shortage_reports *reports = state;
    (void)pthread_mutex_destroy(&reports->mutex);
    free(reports);
}

static const struct module_message messages[] = {
    {PEER_SHORTAGE, on_report, shortage_fields}, {PEER_VERDICT, on_verdict, verdict_fields}, {0}};

struct module shortage_reports_module = {
    .create = create, .destroy = destroy, .tick = tick, .needs_storage = true, .messages = messages};
