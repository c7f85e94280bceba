/* Owns the node's tables of reports and their mutexes, and sends and unpacks reports. */
#include "node/peers/peer_reports.h"

#include <pthread.h>
#include <stdlib.h>

#include "node/core/identity.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/runs.h"

enum { TYPES = UINT8_MAX + 1 };

struct shared_table {
    pthread_mutex_t mutex;
    struct peer_table table;
};

void peer_report_broadcast(struct node_worker *worker, const struct peer_report *report, void *message)
{
    struct buf body = {0};
    body_pack(&body, report->fields, message);
    peers_broadcast(worker, report->type, buf_bytes(&body));
    buf_free(&body);
}

bool peer_report_unpack(const struct node *node, const struct peer_report *report, const struct link_hello *from,
                        struct bytes body, void *message)
{
    return body_unpack(report->fields, body, message) == OK &&
           (!report->needs_trust ||
            runs_trusts(node->runs, replica_of(from->node), from->run, clock_boot_ms(node->clock)));
}

struct peer_table *peer_report_lock(const struct node *node, const struct peer_report *report)
{
    struct shared_table *by_type = module_state(node, &peer_reports_module);
    struct peer_table *table = &by_type[report->type].table;
    CHECK(pthread_mutex_lock(&by_type[report->type].mutex) == 0);
    if (table->report == NULL) {
        table->report = report;
    }
    CHECK(table->report == report); /* no two reports have one type */
    return table;
}

void peer_report_unlock(const struct node *node, const struct peer_report *report)
{
    struct shared_table *by_type = module_state(node, &peer_reports_module);
    CHECK(pthread_mutex_unlock(&by_type[report->type].mutex) == 0);
}

void peer_report_put(const struct node *node, const struct peer_report *report, struct peer_key key, const void *item)
{
    struct peer_table *table = peer_report_lock(node, report);
    memcpy(peer_table_update(table, key, clock_boot_ms(node->clock)), item, report->size);
    peer_report_unlock(node, report);
}

static bool copy_item(const struct node *node, const struct peer_report *report, struct peer_key key, bool may_be_stale,
                      void *out)
{
    const struct peer_table *table = peer_report_lock(node, report);
    const struct peer_table_entry *entry = peer_table_find(table, key);
    const bool is_found =
        entry != NULL && (may_be_stale || peer_table_is_fresh(table, entry, clock_boot_ms(node->clock)));
    if (is_found) {
        memcpy(out, entry->item, report->size);
    } else {
        memset(out, 0, report->size);
    }
    peer_report_unlock(node, report);
    return is_found;
}

bool peer_report_get(const struct node *node, const struct peer_report *report, struct peer_key key, void *out)
{
    return copy_item(node, report, key, false, out);
}

bool peer_report_get_last(const struct node *node, const struct peer_report *report, struct peer_key key, void *out)
{
    return copy_item(node, report, key, true, out);
}

size_t peer_report_list(const struct node *node, const struct peer_report *report, uint64_t out[LIMIT_PEERS])
{
    const int64_t now_ms = clock_boot_ms(node->clock);
    size_t len = 0;
    CHECK(report->capacity == 0);
    const struct peer_table *table = peer_report_lock(node, report);
    PEER_TABLE_EACH(table, now_ms)
    {
        out[len++] = entry->key.replica;
    }
    peer_report_unlock(node, report);
    return len;
}

static void *create(struct node *node)
{
    struct shared_table *by_type = mem_zalloc(TYPES * sizeof *by_type);
    for (size_t type = 0; type < TYPES; type++) {
        CHECK(pthread_mutex_init(&by_type[type].mutex, NULL) == 0);
        by_type[type].table.node = node;
    }
    return by_type;
}

static void destroy(void *state)
{
    struct shared_table *by_type = state;
    for (size_t type = 0; type < TYPES; type++) {
        peer_table_close(&by_type[type].table);
        (void)pthread_mutex_destroy(&by_type[type].mutex);
    }
    free(by_type);
}

struct module peer_reports_module = {.create = create, .destroy = destroy};
