/* Sends and keeps the reports on the nodes' secrets. */
#include "node/membership/secret_reports.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/features.h"
#include "actors/rotation/rotation.h"
#include "node/core/backup_key_watch.h"
#include "node/core/identity.h"
#include "node/core/sealed.h"
#include "node/membership/members.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"

enum { PEER_SECRETS = MODULE_MESSAGE_FIRST + 47 };
enum {
    REPORT_EVERY_TICKS = 10,
    CONNECT_TICKS = 30, /* after its start, a node has reached all running members by then */
    FRESH_MS = 3000,
    IDS_BYTES = SEALS_MAX * SEAL_ID_BYTES
};
_Static_assert((int)SECRET_ID_BYTES == SEAL_ID_BYTES, "both headers say it");

struct secrets_message {
    struct fieldset set;
    struct bytes ids;
    bool has_signing_key, has_old_backup_key, has_old_data_secret;
};
static const struct field message_fields[] = {FIELD_BLOB(1, secrets_message, ids, IDS_BYTES),
                                              FIELD_BOOL(2, secrets_message, has_signing_key, 0),
                                              FIELD_BOOL(3, secrets_message, has_old_backup_key, 0),
                                              FIELD_BOOL(4, secrets_message, has_old_data_secret, 0), FIELDS_END};

struct secret_report {
    uint64_t replica;
    int64_t heard_ms; /* boot clock */
    size_t len;       /* 0: there is no report */
    uint8_t ids[IDS_BYTES];
    bool has_signing_key, has_old_backup_key, has_old_data_secret;
};

struct secret_reports {
    pthread_mutex_t mutex;
    struct secret_report list[LIMIT_PEERS];
    atomic_uint_fast64_t ticks;
};

static struct secret_reports *reports_of(const struct node *node)
{
    return module_state(node, &secret_reports_module);
}

/* The replica's entry, or else the oldest one. */
static struct secret_report *slot_of(struct secret_reports *reports, uint64_t replica)
{
    struct secret_report *oldest = &reports->list[0];
    for (size_t i = 0; i < ARRAY_LEN(reports->list); i++) {
        if (reports->list[i].replica == replica) {
            return &reports->list[i];
        }
        if (reports->list[i].heard_ms < oldest->heard_ms) {
            oldest = &reports->list[i];
        }
    }
    return oldest;
}

static struct secret_report report_of(struct node *node, uint64_t replica)
{
    struct secret_reports *reports = reports_of(node);
    struct secret_report report = {0};
    if (replica == node->replica) {
        report.heard_ms = clock_boot_ms(node->clock);
        report.len = seals_ids(sealed_seals(node), report.ids);
        report.has_signing_key = sealed_newest_key_is_current(node);
        report.has_old_backup_key = backup_key_exposes_secret(node);
        report.has_old_data_secret = sealed_has_old_own_secret(node);
        return report;
    }
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    const struct secret_report *slot = slot_of(reports, replica);
    if (slot->replica == replica) {
        report = *slot;
    }
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
    return report;
}

static enum secret_spread spread_at(struct node_worker *worker, uint64_t replica)
{
    struct node *node = worker->node;
    struct id id;
    char release[PEER_RELEASE_BYTES];
    if (replica == node->replica) {
        return SECRET_FIRST;
    }
    if (!peers_reach(worker, replica)) {
        return atomic_load(&reports_of(node)->ticks) < CONNECT_TICKS ? SECRET_KNOWN : SECRET_FIRST;
    }
    if (peers_version(node->peers, replica, &id, release) < ROTATION_SINCE) {
        return SECRET_FIRST_IF_REPORTED;
    }
    const struct seal_id first = seals_current(sealed_seals(node));
    const struct secret_report report = report_of(node, replica);
    if (!secret_ids_have(bytes_of(report.ids, report.len), first.b)) {
        return SECRET_MISSING;
    }
    return memcmp(report.ids, first.b, sizeof first.b) == 0 ? SECRET_FIRST : SECRET_KNOWN;
}

enum secret_spread secret_reports_spread(struct node_worker *worker)
{
    struct raft_group_members members;
    members_seen(worker->node->members, &members);
    enum secret_spread least = members.len > 0 ? SECRET_FIRST : SECRET_MISSING;
    for (unsigned i = 0; i < members.len; i++) {
        enum secret_spread spread = spread_at(worker, members.list[i].replica);
        least = MIN(least, spread);
    }
    return least;
}

void secret_reports_list(struct node *node, struct arena *arena, struct cluster_secrets *out)
{
    struct raft_group_members members;
    const struct secret_report own = report_of(node, node->replica);
    members_seen(node->members, &members);
    out->own_ids = arena_copy(arena, bytes_of(own.ids, own.len));
    out->members = arena_zalloc(arena, ARRAY_LEN(members.list) * sizeof *out->members);
    out->len = members.len;
    for (unsigned i = 0; i < members.len; i++) {
        const struct secret_report report = report_of(node, members.list[i].replica);
        out->members[i].address = arena_copy(arena, bytes_str(members.list[i].address));
        if (own.heard_ms - report.heard_ms < FRESH_MS) {
            out->members[i].ids = arena_copy(arena, bytes_of(report.ids, report.len));
            out->members[i].has_signing_key = report.has_signing_key;
            out->members[i].has_old_backup_key = report.has_old_backup_key;
            out->members[i].has_old_data_secret = report.has_old_data_secret;
        }
    }
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct secret_reports *reports = reports_of(worker->node);
    struct secrets_message message = {0};
    if (body_unpack(message_fields, body, &message) != OK || message.ids.len == 0 || message.ids.len > IDS_BYTES ||
        message.ids.len % SEAL_ID_BYTES != 0) {
        return;
    }
    struct secret_report report = {.replica = replica_of(from->node),
                                   .heard_ms = clock_boot_ms(worker->node->clock),
                                   .len = message.ids.len,
                                   .has_signing_key = message.has_signing_key,
                                   .has_old_backup_key = message.has_old_backup_key,
                                   .has_old_data_secret = message.has_old_data_secret};
    memcpy(report.ids, message.ids.ptr, report.len);
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    *slot_of(reports, report.replica) = report;
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
}

/* Secrets change only with a start, so the first reports are frequent. */
static void tick(struct node_worker *worker)
{
    uint64_t ticks = atomic_fetch_add(&reports_of(worker->node)->ticks, 1);
    if (ticks >= CONNECT_TICKS && ticks % REPORT_EVERY_TICKS != 0) {
        return;
    }
    const struct secret_report own = report_of(worker->node, worker->node->replica);
    struct secrets_message message = {.ids = bytes_of(own.ids, own.len),
                                      .has_signing_key = own.has_signing_key,
                                      .has_old_backup_key = own.has_old_backup_key,
                                      .has_old_data_secret = own.has_old_data_secret};
    struct buf body = {0};
    body_pack(&body, message_fields, &message);
    peers_broadcast(worker, PEER_SECRETS, buf_bytes(&body));
    buf_free(&body);
}

static void *create(struct node *node)
{
    struct secret_reports *reports = mem_zalloc(sizeof *reports);
    (void)node;
    CHECK(pthread_mutex_init(&reports->mutex, NULL) == 0);
    return reports;
}

static void destroy(void *state)
{
    struct secret_reports *reports = state;
    (void)pthread_mutex_destroy(&reports->mutex);
    free(reports);
}

static const struct module_message messages[] = {{PEER_SECRETS, on_report, message_fields}, {0}};

struct module secret_reports_module = {
    .create = create, .destroy = destroy, .tick = tick, .needs_storage = true, .messages = messages};
