/* Sends and receives the reports of nodes whose state is partly on disk. */
#include "node/exec/background/cold_replicas.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "cluster/layout_types.h"
#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/exec/background/batch_sizes.h"
#include "node/exec/reads/cold_reads.h"
#include "node/partition/command.h"
#include "node/partition/commit_notices.h"
#include "node/partition/partition.h"
#include "node/peers/bodies.h"
#include "node/peers/peer_reports.h"
#include "node/peers/renewals.h"

enum { PEER_COLD_REPORT = 195 };
enum { FRESH_MS = 1500, COSTS_BYTES_MAX = 4096, BLOCKS_PER_PAGE = 8 };

struct applied_item {
    struct fieldset set;
    int64_t partition, index;
};
struct cost_item {
    struct fieldset set;
    int64_t partition, kind, op, pages;
};
struct cold_report {
    struct fieldset set;
    struct bytes applied; /* of struct applied_item, for each partition that the node holds */
    struct bytes costs;   /* of struct cost_item, for each command that has read pages since the last report */
};
static const struct field applied_fields[] = {
    FIELD_INT(1, applied_item, partition, 1, LAYOUT_PARTITIONS_MAX, FIELD_REQUIRED),
    FIELD_INT(2, applied_item, index, 0, INT64_MAX, FIELD_REQUIRED), FIELDS_END};
static const struct field cost_fields[] = {FIELD_INT(1, cost_item, partition, 0, LAYOUT_PARTITIONS_MAX, FIELD_REQUIRED),
                                           FIELD_INT(2, cost_item, kind, 0, UINT8_MAX, FIELD_REQUIRED),
                                           FIELD_INT(3, cost_item, op, 0, UINT8_MAX, FIELD_REQUIRED),
                                           FIELD_INT(4, cost_item, pages, 0, INT64_MAX, FIELD_REQUIRED), FIELDS_END};
static const struct field cold_report_fields[] = {
    FIELD_OBJECTS(1, cold_report, applied, applied_fields, struct applied_item, 0, 0, 0),
    FIELD_OBJECTS(2, cold_report, costs, cost_fields, struct cost_item, 0, 0, 0), FIELDS_END};

static const uint64_t NOT_HELD = UINT64_MAX; /* as an applied index: nothing waits for it */

struct cold_node {
    struct log_position missed; /* the node is given up until it has applied this */
    uint64_t applied[LAYOUT_PARTITIONS_MAX + 1];
};
static const struct peer_report cold_node_report = {
    .type = PEER_COLD_REPORT, .fields = cold_report_fields, .size = sizeof(struct cold_node), .fresh_ms = FRESH_MS};

struct cold_replicas {
    atomic_bool has_scanned;            /* until then, any of this node's pages may be on the disk */
    atomic_int_fast64_t fresh_until_ms; /* the latest of the peers' */
    atomic_uint generation;
    atomic_bool is_report_due;
    atomic_uint_fast64_t pages_total, rehearsed_pages[LAYOUT_PARTITIONS_MAX + 1];
    bool has_applied; /* the state writer's alone */
    bool was_cold;    /* at the last tick */
    /* Under the lock of cold_node_report. */
    struct log_position own_missed;
    struct buf costs; /* for the next report */
};

static struct cold_replicas *replicas_of(const struct node *node)
{
    return module_state(node, &cold_replicas_module);
}

/* ---- what is known ---- */

static uint64_t own_index(const struct node *node, unsigned partition)
{
    const bool is_cold = !atomic_load(&replicas_of(node)->has_scanned) || cold_reads_are_possible(node);
    const struct partition *own = &node->partitions[partition];
    return is_cold && !partition_is_remote(own) ? partition_carried_out(own) : NOT_HELD;
}

bool cold_replicas_exist(const struct node *node, unsigned partition)
{
    struct cold_replicas *replicas = replicas_of(node);
    if (partition == 0) {
        return false;
    }
    const int64_t now_ms = clock_boot_ms(node->clock);
    bool exists = own_index(node, partition) != NOT_HELD;
    if (!exists && now_ms < atomic_load(&replicas->fresh_until_ms)) {
        const struct peer_table *table = peer_report_lock(node, &cold_node_report);
        PEER_TABLE_EACH(table, now_ms)
        {
            const struct cold_node *peer = entry->item;
            exists = exists || peer->applied[partition] != NOT_HELD;
        }
        peer_report_unlock(node, &cold_node_report);
    }
    return exists;
}

/* Returns whether any node is still awaited. */
static bool find_awaited(const struct node *node, struct log_position position, bool gives_up)
{
    const int64_t now_ms = clock_boot_ms(node->clock);
    const struct peer_table *table = peer_report_lock(node, &cold_node_report);
    struct log_position *missed = &replicas_of(node)->own_missed;
    bool is_awaited =
        own_index(node, position.partition) < position.index && own_index(node, missed->partition) >= missed->index;
    if (is_awaited && gives_up) {
        *missed = position;
    }
    PEER_TABLE_EACH(table, now_ms)
    {
        struct cold_node *peer = entry->item;
        if (peer->applied[position.partition] < position.index &&
            peer->applied[peer->missed.partition] >= peer->missed.index) {
            is_awaited = true;
            if (gives_up) {
                peer->missed = position;
            }
        }
    }
    peer_report_unlock(node, &cold_node_report);
    return is_awaited;
}

bool cold_replicas_have_applied(const struct node *node, struct log_position entry)
{
    return !find_awaited(node, entry, false);
}

void cold_replicas_give_up(const struct node *node, struct log_position entry)
{
    (void)find_awaited(node, entry, true);
}

unsigned cold_replicas_generation(const struct node *node)
{
    return atomic_load(&replicas_of(node)->generation);
}

/* ---- measuring ---- */

/* Faults leave out what was read ahead, and not every file system counts blocks. */
uint64_t cold_replicas_thread_pages(void)
{
    struct rusage usage;
    if (getrusage(RUSAGE_THREAD, &usage) != 0) {
        return 0;
    }
    return (uint64_t)MAX(usage.ru_majflt, usage.ru_inblock / BLOCKS_PER_PAGE);
}

bool cold_replicas_measures(const struct node *node, struct bytes payload)
{
    const struct op *op = cold_reads_are_possible(node) ? command_op(payload) : NULL;
    return op != NULL && op->background.pages_each > 0;
}

void cold_replicas_note_rehearsal(const struct node *node, unsigned partition, uint64_t pages)
{
    atomic_fetch_add(&replicas_of(node)->rehearsed_pages[partition], pages);
}

void cold_replicas_note_applied(const struct node *node, unsigned partition, struct bytes payload, uint64_t pages)
{
    struct cold_replicas *replicas = replicas_of(node);
    const struct batch_key key = {partition, command_kind(payload), command_op(payload)->tag};
    replicas->has_applied = true;
    pages += atomic_exchange(&replicas->rehearsed_pages[partition], 0);
    batch_sizes_note_pages(node, key, pages);
    if (pages == 0) {
        return;
    }
    atomic_fetch_add(&replicas->pages_total, pages);
    const struct cost_item cost = {body_all(cost_fields), partition, key.kind, key.op, (int64_t)pages};
    (void)peer_report_lock(node, &cold_node_report);
    if (replicas->costs.len < COSTS_BYTES_MAX) {
        field_objects_add(&replicas->costs, cost_fields, &cost);
    }
    peer_report_unlock(node, &cold_node_report);
}

void cold_replicas_note_shown(const struct node *node)
{
    struct cold_replicas *replicas = replicas_of(node);
    if (UNLIKELY(replicas->has_applied)) {
        replicas->has_applied = false;
        atomic_fetch_add(&replicas->generation, 1);
        atomic_store(&replicas->is_report_due, true);
        worker_wake(&node->workers[0].worker);
    }
}

/* ---- reports ---- */

static void send_report(struct node_worker *worker)
{
    const struct node *node = worker->node;
    struct cold_replicas *replicas = replicas_of(node);
    struct buf applied = {0};
    (void)peer_report_lock(node, &cold_node_report);
    struct buf costs = replicas->costs;
    replicas->costs = (struct buf){0};
    peer_report_unlock(node, &cold_node_report);
    for (unsigned p = 1; p < node->partitions_len; p++) {
        const uint64_t index = own_index(node, p);
        if (index != NOT_HELD) {
            field_objects_add(&applied, applied_fields,
                              &(struct applied_item){body_all(applied_fields), p, (int64_t)index});
        }
    }
    peer_report_broadcast(worker, &cold_node_report,
                          &(struct cold_report){.applied = buf_bytes(&applied), .costs = buf_bytes(&costs)});
    if (costs.len > 0) {
        commit_notices_want(worker); /* leaders wait for this node, so it must not wait for their heartbeats */
    }
    buf_free(&applied);
    buf_free(&costs);
}

static void store_applied(struct cold_node *peer, struct bytes items)
{
    for (size_t p = 0; p < ARRAY_LEN(peer->applied); p++) {
        peer->applied[p] = NOT_HELD;
    }
    for (struct bytes packed; field_objects_next(&items, &packed);) {
        struct applied_item item = {0};
        if (body_unpack(applied_fields, packed, &item) == OK) {
            peer->applied[item.partition] = (uint64_t)item.index;
        }
    }
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    const struct node *node = worker->node;
    struct cold_replicas *replicas = replicas_of(node);
    struct cold_report report = {0};
    if (!peer_report_unpack(node, &cold_node_report, from, body, &report)) {
        return;
    }
    for (struct bytes packed; field_objects_next(&report.costs, &packed);) {
        struct cost_item cost = {0};
        if (body_unpack(cost_fields, packed, &cost) == OK) {
            const struct batch_key key = {(unsigned)cost.partition, (uint8_t)cost.kind, (uint8_t)cost.op};
            batch_sizes_note_pages(node, key, (uint64_t)cost.pages);
        }
    }
    struct peer_table *table = peer_report_lock(node, &cold_node_report);
    const int64_t now_ms = clock_boot_ms(node->clock);
    store_applied(peer_table_update(table, peer_key_of(replica_of(from->node)), now_ms), report.applied);
    atomic_store(&replicas->fresh_until_ms, now_ms + FRESH_MS);
    peer_report_unlock(node, &cold_node_report);
    atomic_fetch_add(&replicas->generation, 1);
}

/* ---- the module ---- */

/* It follows the tick of cold_reads.c. */
static void tick(struct node_worker *worker)
{
    struct cold_replicas *replicas = replicas_of(worker->node);
    const bool is_cold = cold_reads_are_possible(worker->node);
    atomic_store(&replicas->has_scanned, true);
    if (is_cold ? renewals_are_due(worker) || tick_links_are_unsettled(worker) : replicas->was_cold) {
        send_report(worker);
    }
    replicas->was_cold = is_cold;
}

static void turn_end(struct node_worker *worker)
{
    atomic_bool *is_due = &replicas_of(worker->node)->is_report_due;
    if (UNLIKELY(atomic_load_explicit(is_due, memory_order_relaxed)) && worker->worker.index == 0 &&
        worker->is_ticking) {
        atomic_store(is_due, false);
        send_report(worker);
    }
}

static void write_metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_background_pages_read_total", "counter",
                   "Pages that this node has read from the disk to apply background commands.",
                   (double)atomic_load(&replicas_of(node)->pages_total));
}

static void destroy(void *state)
{
    struct cold_replicas *replicas = state;
    buf_free(&replicas->costs);
    free(replicas);
}

static const struct module_message messages[] = {{PEER_COLD_REPORT, on_report, cold_report_fields}, {0}};

struct module cold_replicas_module = {.size = sizeof(struct cold_replicas),
                                      .destroy = destroy,
                                      .tick = tick,
                                      .needs_storage = true,
                                      .turn_end = {[TURN_BEFORE_FLUSH] = turn_end},
                                      .metrics = write_metrics,
                                      .messages = messages};
