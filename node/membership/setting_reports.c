/* Sends, keeps and compares the digests of the nodes' cluster-wide settings. */
#include "node/membership/setting_reports.h"

#include <stdlib.h>

#include "node/core/config_digest.h"
#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

enum { PEER_SETTINGS = MODULE_MESSAGE_FIRST + 70, SETTINGS_PROTOCOL = 6 };
enum { REPORT_TICKS = 4 * RENEWAL_TICKS }; /* in the frame of every fourth status */

struct digest_item {
    struct fieldset set;
    int64_t key, value; /* as in struct config_digest */
};
static const struct field item_fields[] = {FIELD_INT(1, digest_item, key, 0, UINT32_MAX, FIELD_REQUIRED),
                                           FIELD_INT(2, digest_item, value, 0, UINT32_MAX, FIELD_REQUIRED), FIELDS_END};

struct settings_message {
    struct fieldset set;
    int64_t started_ms;
    struct bytes digests;
};
static const struct field message_fields[] = {
    FIELD_INT(1, settings_message, started_ms, 0, INT64_MAX, 0),
    FIELD_OBJECTS(2, settings_message, digests, item_fields, struct digest_item, 0, 0, 0), FIELDS_END};

/* Its arrays are in the order of setting_reports.own. */
struct setting_report {
    uint64_t replica;
    int64_t started_ms; /* as in the node's status: a report ends with the process that sent it */
    int64_t heard_ms;
    bool is_current; /* the last comparison has counted it */
    uint32_t values[CONFIG_SETTINGS];
    bool has[CONFIG_SETTINGS], differs[CONFIG_SETTINGS];
};

struct setting_reports {
    pthread_mutex_t mutex;
    struct config_digest own[CONFIG_SETTINGS];
    size_t settings;
    struct setting_report list[LIMIT_PEERS]; /* with this node's */
};

static struct setting_reports *lock_reports(const struct node *node)
{
    struct setting_reports *reports = module_state(node, &setting_reports_module);
    CHECK(pthread_mutex_lock(&reports->mutex) == 0);
    return reports;
}

static void unlock_reports(struct setting_reports *reports)
{
    CHECK(pthread_mutex_unlock(&reports->mutex) == 0);
}

/* Returns the replica's report, or else the oldest one. */
static struct setting_report *slot_of(struct setting_reports *reports, uint64_t replica)
{
    struct setting_report *oldest = &reports->list[0];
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

/* ---- comparing ---- */

static void compare_setting(struct setting_report *const *current, size_t len, size_t setting)
{
    uint32_t most_common = 0;
    size_t votes_max = 0;
    bool is_tie = false;
    for (size_t i = 0; i < len && 2 * votes_max <= len; i++) {
        const uint32_t value = current[i]->values[setting];
        size_t votes = 0;
        for (size_t other = 0; other < len; other++) {
            votes += current[other]->has[setting] && current[other]->values[setting] == value;
        }
        if (votes > votes_max) {
            most_common = value;
            votes_max = votes;
            is_tie = false;
        } else if (votes == votes_max && value != most_common) {
            is_tie = true;
        }
    }
    for (size_t i = 0; i < len; i++) {
        current[i]->differs[setting] =
            current[i]->has[setting] && (is_tie || current[i]->values[setting] != most_common);
    }
}

static void compare(struct node *node)
{
    struct raft_group_members members;
    struct setting_report *current[ARRAY_LEN(members.list)];
    size_t len = 0;
    members_seen(node->members, &members);
    struct setting_reports *reports = lock_reports(node);
    for (size_t i = 0; i < ARRAY_LEN(reports->list); i++) {
        reports->list[i].is_current = false;
    }
    for (unsigned i = 0; i < members.len; i++) {
        const uint64_t replica = members.list[i].replica;
        struct setting_report *report = slot_of(reports, replica);
        struct status status;
        if (report->replica == replica && statuses_hears(node, replica) && statuses_find(node, replica, &status) &&
            status.started_ms == report->started_ms) {
            report->is_current = true;
            current[len++] = report;
        }
    }
    for (size_t setting = 0; setting < reports->settings; setting++) {
        compare_setting(current, len, setting);
    }
    unlock_reports(reports);
}

bool setting_reports_find(struct node *node, uint64_t replica, struct differing_settings *out)
{
    struct setting_reports *reports = lock_reports(node);
    const struct setting_report *report = slot_of(reports, replica);
    const bool is_known = report->replica == replica && report->is_current;
    out->len = 0;
    for (size_t setting = 0; is_known && setting < reports->settings; setting++) {
        if (report->differs[setting]) {
            out->names[out->len++] = reports->own[setting].name;
        }
    }
    unlock_reports(reports);
    return is_known;
}

static void write_metrics(struct node *node, struct buf *out)
{
    metrics_head(out, "belfry_setting_differing_nodes", "gauge",
                 "Reachable nodes that differ from the others in a setting that should be the same on all nodes.");
    struct setting_reports *reports = lock_reports(node);
    for (size_t setting = 0; setting < reports->settings; setting++) {
        unsigned nodes = 0;
        for (size_t i = 0; i < ARRAY_LEN(reports->list); i++) {
            nodes += reports->list[i].is_current && reports->list[i].differs[setting];
        }
        buf_printf(out, "belfry_setting_differing_nodes{setting=\"%s\"} %u\n", reports->own[setting].name, nodes);
    }
    unlock_reports(reports);
}

/* ---- reporting ---- */

/* Skips the settings that this release does not compare. */
static void store(struct node *node, uint64_t replica, const struct settings_message *message)
{
    struct setting_reports *reports = lock_reports(node);
    struct setting_report *report = slot_of(reports, replica);
    if (report->replica != replica || report->started_ms != message->started_ms) {
        *report = (struct setting_report){.replica = replica, .started_ms = message->started_ms};
    }
    report->heard_ms = clock_boot_ms(node->clock);
    for (struct bytes rest = message->digests, packed; field_objects_next(&rest, &packed);) {
        struct digest_item item = {0};
        if (body_unpack(item_fields, packed, &item) != OK) {
            break;
        }
        for (size_t setting = 0; setting < reports->settings; setting++) {
            if (reports->own[setting].key == item.key) {
                report->has[setting] = true;
                report->values[setting] = (uint32_t)item.value;
            }
        }
    }
    unlock_reports(reports);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct settings_message message = {0};
    if (body_unpack(message_fields, body, &message) == OK) {
        store(worker->node, replica_of(from->node), &message);
    }
}

static void send_report(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct buf digests = {0}, body = {0};
    uint64_t up[LIMIT_PEERS];
    struct setting_reports *reports = lock_reports(node);
    for (size_t i = 0; i < reports->settings; i++) {
        const struct digest_item item = {body_all(item_fields), reports->own[i].key, reports->own[i].value};
        field_objects_add(&digests, item_fields, &item);
    }
    unlock_reports(reports);

    struct settings_message message = {.started_ms = node->started_ms, .digests = buf_bytes(&digests)};
    store(node, node->replica, &message);
    body_pack(&body, message_fields, &message);
    for (size_t len = peers_list_up(worker, up), i = 0; i < len; i++) {
        if (peers_protocol(node->peers, up[i]) >= SETTINGS_PROTOCOL) {
            (void)peers_send(worker, up[i], PEER_SETTINGS, buf_bytes(&body));
        }
    }
    buf_free(&digests);
    buf_free(&body);
}

static void tick(struct node_worker *worker)
{
    if (worker->slow_ticks % REPORT_TICKS == RENEWAL_TICKS) {
        send_report(worker);
    }
    if (renewals_are_due(worker)) {
        compare(worker->node);
    }
}

/* ---- the module ---- */

static void *create(struct node *node)
{
    struct setting_reports *reports = mem_zalloc(sizeof *reports);
    CHECK(pthread_mutex_init(&reports->mutex, NULL) == 0);
    reports->settings = config_digests(&node->config, reports->own);
    return reports;
}

static void destroy(void *state)
{
    struct setting_reports *reports = state;
    (void)pthread_mutex_destroy(&reports->mutex);
    free(reports);
}

static void reload(struct node *node, const struct config *config)
{
    struct setting_reports *reports = lock_reports(node);
    reports->settings = config_digests(config, reports->own);
    unlock_reports(reports);
}

static const struct module_message messages[] = {{PEER_SETTINGS, on_report, message_fields}, {0}};

struct module setting_reports_module = {.create = create,
                                        .destroy = destroy,
                                        .tick = tick,
                                        .needs_storage = true,
                                        .reload = reload,
                                        .metrics = write_metrics,
                                        .messages = messages};
