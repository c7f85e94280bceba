/* Samples the writer's counters, and sums the sizes of uploaded files in the background. */
#include "node/membership/replica_meter.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/files/files.h"
#include "cluster/layout.h"
#include "node/base/walk.h"
#include "node/core/free_pages.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/membership/kept_files.h"
#include "node/partition/install_room.h"
#include "node/partition/partition.h"
#include "storage/disk.h"
#include "storage/map_size.h"
#include "storage/state_changes.h"
#include "storage/state_sizes.h"
#include "storage/state_space.h"

enum { SAMPLE_MS = 1000, MINUTE_MS = 60000, ROWS_PER_TICK = 100 };

struct metered {
    uint64_t work, load; /* a counter at the last sample, and its rate */
    uint64_t file_bytes;
    uint64_t changed_index, installed_index; /* at the last sample */
    bool is_summed;                          /* a sum of the files has begun since these two changed */
};

struct replica_meter {
    int64_t sampled_ms;
    /* The sum under way: first the totals of the owners, then the imported files that have no owner. */
    bool is_summing;
    unsigned partition;
    struct walk walk;
    uint64_t sum;
    struct metered list[];
};

struct replica_meter *replica_meter_new(unsigned partitions)
{
    return mem_zalloc(sizeof(struct replica_meter) + partitions * sizeof(struct metered));
}

void replica_meter_free(struct replica_meter *meter)
{
    free(meter);
}

static void sample(struct metered *metered, struct node_worker *worker, unsigned partition, int64_t elapsed_ms)
{
    const struct state *state = worker->node->state;
    struct state_partition metadata;
    if (state_reader_partition(worker->reader, partition, &metadata) != OK) {
        return;
    }
    uint64_t work = metadata.applied_index + state_size(state, partition).written / LAYOUT_LOAD_UNIT_BYTES;
    uint64_t changed_index = state_changed_index(state, partition, TABLE_FILE);
    changed_index = MIN(changed_index, metadata.applied_index); /* the snapshot may not show that entry yet */
    bool is_replaced = metadata.installed_index != metered->installed_index;
    bool has_rate = metered->work != 0 && work > metered->work && !is_replaced;
    metered->load = has_rate ? (work - metered->work) * MINUTE_MS / (uint64_t)elapsed_ms : 0;
    metered->work = work;
    metered->is_summed = metered->is_summed && !is_replaced && changed_index == metered->changed_index;
    metered->changed_index = changed_index;
    metered->installed_index = metadata.installed_index;
}

/* Returns whether a sum is under way. The partitions take turns. */
static bool begin_sum(struct replica_meter *meter, unsigned partitions)
{
    for (unsigned i = 0; i < partitions && !meter->is_summing; i++) {
        meter->partition = (meter->partition + 1) % partitions;
        if (!meter->list[meter->partition].is_summed) {
            meter->list[meter->partition].is_summed = meter->is_summing = true;
            meter->walk = walk_of(NULL, TABLE_FILE_BYTES, BYTES_NONE);
            meter->sum = 0;
        }
    }
    return meter->is_summing;
}

static void sum_next_row(struct replica_meter *meter, struct rows *rows)
{
    static const struct id nobody;
    struct bytes key, value;
    meter->walk.rows = rows;
    bool is_owned = meter->walk.table == TABLE_FILE_BYTES, is_found = walk_next(&meter->walk, &key, &value) == OK;
    if (!is_found && is_owned) {
        meter->walk = walk_of(rows, TABLE_FILE_BY_OWNER, id_bytes(&nobody));
    } else if (!is_found) {
        meter->list[meter->partition].file_bytes = meter->sum;
        meter->is_summing = false;
    } else if (is_owned && value.len == sizeof(uint64_t)) {
        uint64_t bytes;
        memcpy(&bytes, value.ptr, sizeof bytes);
        meter->sum += bytes;
    } else if (!is_owned && key.len == sizeof nobody.b) {
        struct id id;
        struct file file;
        memcpy(id.b, key.ptr, sizeof id.b);
        meter->sum += file_find(rows, id, &file) == OK ? (uint64_t)file.size : 0;
    }
}

void replica_meter_tick(struct replica_meter *meter, struct node_worker *worker)
{
    const struct node *node = worker->node;
    int64_t elapsed_ms = clock_boot_ms(node->clock) - meter->sampled_ms;
    bool is_due = elapsed_ms >= SAMPLE_MS;
    if (node->state == NULL || (!is_due && !meter->is_summing) || snapshot_renew(worker) != OK) {
        return;
    }
    if (is_due) {
        meter->sampled_ms += elapsed_ms;
        for (unsigned p = 0; p < node->partitions_len; p++) {
            sample(&meter->list[p], worker, p, elapsed_ms);
        }
    }
    int64_t deadline = unguarded_deadline(node);
    for (unsigned i = 0; begin_sum(meter, node->partitions_len) && i < ROWS_PER_TICK; i++) {
        sum_next_row(meter, unguarded_rows(state_reader_rows(worker->reader, meter->partition)));
        if (unguarded_is_overdue(node, deadline)) {
            break;
        }
    }
}

struct replica_weight replica_meter_weight(const struct replica_meter *meter, const struct node *node,
                                           unsigned partition)
{
    struct state_size size = node->state == NULL ? (struct state_size){0} : state_copy_size(node->state, partition);
    return (struct replica_weight){.row_bytes = size.live,
                                   .file_bytes = meter->list[partition].file_bytes,
                                   .staged_bytes = size.staged,
                                   .load = meter->list[partition].load};
}

static uint64_t excess(uint64_t bytes, uint64_t over)
{
    return bytes > over ? bytes - over : 0;
}

struct node_room replica_meter_room(const struct node *node)
{
    uint64_t free_bytes, reserve = (uint64_t)node->config.disk_reserve_mib << 20;
    if (node->state == NULL || disk_posix()->space(disk_posix(), node->config.data, &free_bytes) != OK) {
        return (struct node_room){0};
    }
    uint64_t quota = map_size_quota(map_size_bytes(), (uint64_t)node->config.state_quota_mib << 20);
    uint64_t used = state_used_bytes(node->state);
    uint64_t bytes =
        excess(free_bytes + state_file_bytes(node->state), used + free_pages_get(node).scattered_bytes + reserve);
    uint64_t rows = install_room_usable(bytes), kept = kept_files_bytes(node);
    return (struct node_room){.bytes = bytes + kept,
                              .row_bytes = quota == 0 ? rows : MIN(rows, excess(quota, used)),
                              .file_bytes = excess(free_bytes, reserve) + kept};
}
