/* Writes the census as metrics. */
#include "node/admin/layout_metrics.h"

#include "node/admin/census.h"
#include "node/admin/restore_room.h"
#include "node/core/metrics.h"
#include "node/membership/replica_meter.h"
#include "node/partition/install_send.h"

static void write_moves(const struct census *census, struct buf *out)
{
    unsigned counts[MOVE_STATES] = {0};
    for (size_t i = 0; i < census->moves_len; i++) {
        counts[census->moves[i].state]++;
    }
    metrics_head(out, "belfry_moves", "gauge", "Copies of partitions that are being moved in the cluster, by state.");
    for (unsigned state = 0; state < MOVE_STATES; state++) {
        buf_printf(out, "belfry_moves{state=\"%s\"} %u\n", move_states[state], counts[state]);
    }
    metrics_single(out, "belfry_snapshot_sent_bytes_total", "counter",
                   "Bytes of rows that this node has sent to move partitions, or to replicas that lag.",
                   (double)install_sent_bytes());
}

static void write_weights(const struct node *node, const struct census *census, struct buf *out)
{
    metrics_head(out, "belfry_partition_bytes", "gauge",
                 "Disk space that a copy of the partition needs, with its files.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_bytes{partition=\"%u\"} %llu\n", p,
                   (unsigned long long)census->partitions[p].bytes);
    }
    metrics_head(out, "belfry_partition_load", "gauge",
                 "Entries that the data partition applies per minute, plus one for each 8 KiB that they write.");
    for (unsigned p = 1; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_load{partition=\"%u\"} %llu\n", p,
                   (unsigned long long)census->partitions[p].load);
    }
    metrics_single(out, "belfry_partitions_lacking_room", "gauge", "Partitions of which a copy waits for disk space.",
                   census->lacking_room);
    metrics_single(out, "belfry_room_bytes", "gauge",
                   "What this node can take before it reaches its disk reserve or state quota.",
                   (double)replica_meter_room(node).row_bytes);
}

void layout_metrics(struct node *node, struct buf *out)
{
    struct census *census = census_take(node);
    unsigned held = 0;
    metrics_head(out, "belfry_partition_copies", "gauge", "Reachable nodes that have the partition's rows.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_copies{partition=\"%u\"} %u\n", p, census->partitions[p].copies);
        held += p > 0 && !partition_is_remote(&node->partitions[p]);
    }
    metrics_single(out, "belfry_partitions_held", "gauge", "Data partitions that this node holds.", held);
    metrics_single(out, "belfry_partitions_under_replicated", "gauge",
                   "Partitions with fewer reachable voters than they should have.", census->under_replicated);
    metrics_single(out, "belfry_partitions_leaderless", "gauge", "Partitions of which this node knows no leader.",
                   census->leaderless);
    metrics_single(out, "belfry_sets", "gauge", "Sets of nodes that share the partitions; 0: data is not sharded.",
                   census->layout.sets);
    metrics_single(out, "belfry_zone_loss_tolerated", "gauge",
                   "1 when any one zone may fail without stopping writes; unless belfry_zones_set is 1, that is only "
                   "about host names.",
                   members_survive_zone_loss(node));
    metrics_single(out, "belfry_zones_set", "gauge", "1 when every node but the gateways has a --zone.",
                   members_have_zones(node));
    write_weights(node, census, out);
    restore_room_metrics(node, out);
    write_moves(census, out);
    census_free(census);
}
