/* Sends and keeps the reports on the nodes' secrets. */
#include "node/membership/secret_reports.h"

#include <sys/param.h>

#include "actors/rotation/rotation.h"
#include "node/core/backup_key_watch.h"
#include "node/core/identity.h"
#include "node/core/sealed.h"
#include "node/membership/members.h"
#include "node/peers/peer_reports.h"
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
    size_t len; /* 0: there is no report */
    uint8_t ids[IDS_BYTES];
    bool has_signing_key, has_old_backup_key, has_old_data_secret;
};
static const struct peer_report secrets_report = {
    .type = PEER_SECRETS, .fields = message_fields, .size = sizeof(struct secret_report), .fresh_ms = FRESH_MS};

static atomic_uint_fast64_t *ticks_of(const struct node *node)
{
    return module_state(node, &secret_reports_module);
}

static struct secret_report own_report(struct node *node)
{
    struct secret_report report = {0};
    report.len = seals_ids(sealed_seals(node), report.ids);
    report.has_signing_key = sealed_newest_key_is_current(node);
    report.has_old_backup_key = backup_key_exposes_secret(node);
    report.has_old_data_secret = sealed_has_old_own_secret(node);
    return report;
}

static enum secret_spread spread_at(struct node_worker *worker, uint64_t replica)
{
    struct node *node = worker->node;
    struct secret_report report;
    if (replica == node->replica) {
        return SECRET_FIRST;
    }
    if (!peers_reach(worker, replica)) {
        return atomic_load(ticks_of(node)) < CONNECT_TICKS ? SECRET_KNOWN : SECRET_FIRST;
    }
    const struct seal_id first = seals_current(sealed_seals(node));
    if (!peer_report_get_last(node, &secrets_report, peer_key_of(replica), &report) ||
        !secret_ids_have(bytes_of(report.ids, report.len), first.b)) {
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
    const struct secret_report own = own_report(node);
    members_seen(node->members, &members);
    out->own_ids = arena_copy(arena, bytes_of(own.ids, own.len));
    out->members = arena_zalloc(arena, ARRAY_LEN(members.list) * sizeof *out->members);
    out->len = members.len;
    for (unsigned i = 0; i < members.len; i++) {
        const uint64_t replica = members.list[i].replica;
        struct secret_report report = own;
        out->members[i].address = arena_copy(arena, bytes_str(members.list[i].address));
        if (replica == node->replica || peer_report_get(node, &secrets_report, peer_key_of(replica), &report)) {
            out->members[i].ids = arena_copy(arena, bytes_of(report.ids, report.len));
            out->members[i].has_signing_key = report.has_signing_key;
            out->members[i].has_old_backup_key = report.has_old_backup_key;
            out->members[i].has_old_data_secret = report.has_old_data_secret;
        }
    }
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct secrets_message message = {0};
    if (!peer_report_unpack(worker->node, &secrets_report, from, body, &message) || message.ids.len == 0 ||
        message.ids.len > IDS_BYTES || message.ids.len % SEAL_ID_BYTES != 0) {
        return;
    }
    struct secret_report report = {.len = message.ids.len,
                                   .has_signing_key = message.has_signing_key,
                                   .has_old_backup_key = message.has_old_backup_key,
                                   .has_old_data_secret = message.has_old_data_secret};
    memcpy(report.ids, message.ids.ptr, report.len);
    peer_report_put(worker->node, &secrets_report, peer_key_of(replica_of(from->node)), &report);
}

/* Secrets change only with a start, so the first reports are frequent. */
static void tick(struct node_worker *worker)
{
    uint64_t ticks = atomic_fetch_add(ticks_of(worker->node), 1);
    if (ticks >= CONNECT_TICKS && ticks % REPORT_EVERY_TICKS != 0) {
        return;
    }
    const struct secret_report own = own_report(worker->node);
    struct secrets_message message = {.ids = bytes_of(own.ids, own.len),
                                      .has_signing_key = own.has_signing_key,
                                      .has_old_backup_key = own.has_old_backup_key,
                                      .has_old_data_secret = own.has_old_data_secret};
    peer_report_broadcast(worker, &secrets_report, &message);
}

static const struct module_message messages[] = {{PEER_SECRETS, on_report, message_fields}, {0}};

struct module secret_reports_module = {
    .size = sizeof(atomic_uint_fast64_t), .tick = tick, .needs_storage = true, .messages = messages};
