/* Sends, keeps and compares the digests of the nodes' cluster-wide settings. */
#include "node/membership/setting_reports.h"

#include "node/core/config_digest.h"
#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/bodies.h"
#include "node/peers/peer_reports.h"
#include "node/peers/renewals.h"

enum { PEER_SETTINGS = MODULE_MESSAGE_FIRST + 70 };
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
    int64_t started_ms; /* as in the node's status */
    bool is_compared;   /* the last comparison has counted it */
    uint32_t values[CONFIG_SETTINGS];
    bool has[CONFIG_SETTINGS], differs[CONFIG_SETTINGS];
};

/* A report ends with the process that sent it. */
static bool is_from_running_process(struct node *node, const struct peer_table_entry *entry)
{
    const struct setting_report *report = entry->item;
    struct status status;
    return statuses_hears(node, entry->key.replica) && statuses_find(node, entry->key.replica, &status) &&
           status.started_ms == report->started_ms;
}

/* The table has this node's report too. */
static const struct peer_report settings_report = {.type = PEER_SETTINGS,
                                                   .fields = message_fields,
                                                   .size = sizeof(struct setting_report),
                                                   .is_current = is_from_running_process};

/* Under the lock of settings_report. */
struct setting_reports {
    struct config_digest own[CONFIG_SETTINGS];
    size_t settings;
};

static struct setting_reports *reports_of(const struct node *node)
{
    return module_state(node, &setting_reports_module);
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
    const int64_t now_ms = clock_boot_ms(node->clock);
    const struct peer_table *table = peer_report_lock(node, &settings_report);
    for (size_t i = 0; i < table->len; i++) {
        struct setting_report *report = table->entries[i].item;
        report->is_compared = false;
    }
    for (unsigned i = 0; i < members.len; i++) {
        const struct peer_table_entry *entry = peer_table_find(table, peer_key_of(members.list[i].replica));
        if (peer_table_is_fresh(table, entry, now_ms)) {
            current[len] = entry->item;
            current[len++]->is_compared = true;
        }
    }
    for (size_t setting = 0; setting < reports_of(node)->settings; setting++) {
        compare_setting(current, len, setting);
    }
    peer_report_unlock(node, &settings_report);
}

bool setting_reports_find(struct node *node, uint64_t replica, struct differing_settings *out)
{
    const struct setting_reports *reports = reports_of(node);
    const struct peer_table_entry *entry =
        peer_table_find(peer_report_lock(node, &settings_report), peer_key_of(replica));
    const struct setting_report *report = entry != NULL ? entry->item : NULL;
    const bool is_known = report != NULL && report->is_compared;
    out->len = 0;
    for (size_t setting = 0; is_known && setting < reports->settings; setting++) {
        if (report->differs[setting]) {
            out->names[out->len++] = reports->own[setting].name;
        }
    }
    peer_report_unlock(node, &settings_report);
    return is_known;
}

static void write_metrics(struct node *node, struct buf *out)
{
    metrics_head(out, "belfry_setting_differing_nodes", "gauge",
                 "Reachable nodes that differ from the others in a setting that should be the same on all nodes.");
    const struct setting_reports *reports = reports_of(node);
    const struct peer_table *table = peer_report_lock(node, &settings_report);
    for (size_t setting = 0; setting < reports->settings; setting++) {
        unsigned nodes = 0;
        for (size_t i = 0; i < table->len; i++) {
            const struct setting_report *report = table->entries[i].item;
            nodes += report->is_compared && report->differs[setting];
        }
        buf_printf(out, "belfry_setting_differing_nodes{setting=\"%s\"} %u\n", reports->own[setting].name, nodes);
    }
    peer_report_unlock(node, &settings_report);
}

/* ---- reporting ---- */

/* Skips the settings that this release does not compare. */
static void store(struct node *node, uint64_t replica, const struct settings_message *message)
{
    const struct setting_reports *reports = reports_of(node);
    struct peer_table *table = peer_report_lock(node, &settings_report);
    struct setting_report *report = peer_table_update(table, peer_key_of(replica), clock_boot_ms(node->clock));
    if (report->started_ms != message->started_ms) {
        *report = (struct setting_report){.started_ms = message->started_ms};
    }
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
    peer_report_unlock(node, &settings_report);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct settings_message message = {0};
    if (peer_report_unpack(worker->node, &settings_report, from, body, &message)) {
        store(worker->node, replica_of(from->node), &message);
    }
}

static void send_report(struct node_worker *worker)
{
    struct node *node = worker->node;
    const struct setting_reports *reports = reports_of(node);
    struct buf digests = {0};
    (void)peer_report_lock(node, &settings_report);
    for (size_t i = 0; i < reports->settings; i++) {
        const struct digest_item item = {body_all(item_fields), reports->own[i].key, reports->own[i].value};
        field_objects_add(&digests, item_fields, &item);
    }
    peer_report_unlock(node, &settings_report);

    struct settings_message message = {.started_ms = node->started_ms, .digests = buf_bytes(&digests)};
    store(node, node->replica, &message);
    peer_report_broadcast(worker, &settings_report, &message);
    buf_free(&digests);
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
    reports->settings = config_digests(&node->config, reports->own);
    return reports;
}

static void reload(struct node *node, const struct config *config)
{
    struct setting_reports *reports = reports_of(node);
    (void)peer_report_lock(node, &settings_report);
    reports->settings = config_digests(config, reports->own);
    peer_report_unlock(node, &settings_report);
}

static const struct module_message messages[] = {{PEER_SETTINGS, on_report, message_fields}, {0}};

struct module setting_reports_module = {.create = create,
                                        .tick = tick,
                                        .needs_storage = true,
                                        .reload = reload,
                                        .metrics = write_metrics,
                                        .messages = messages};
