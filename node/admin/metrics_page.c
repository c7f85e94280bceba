#include "node/admin/metrics_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "node/admin/clock_page.h"
#include "node/admin/health_metrics.h"
#include "node/admin/layout_metrics.h"
#include "node/admin/record_counts.h"
#include "node/api/streams/streams.h"
#include "node/core/damage.h"
#include "node/core/free_pages.h"
#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/partition/partition.h"
#include "storage/state_space.h"

static uint64_t load(const atomic_uint_fast64_t *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

static void write_counts(const char *name, const uint64_t counts[STATE_TABLES], struct buf *out)
{
    for (size_t k = 0; kinds[k] != NULL; k++) {
        for (const struct table *table = kinds[k]->tables; table->id != 0; table++) {
            if (table->record) {
                buf_printf(out, "%s{kind=\"%s\"} %llu\n", name, table->name, (unsigned long long)counts[table->id]);
            }
        }
    }
}

static void write_records(struct node *node, struct buf *out)
{
    struct record_counts counts;
    if (!record_counts_take(node, &counts)) {
        return;
    }
    metrics_head(out, "belfry_records", "gauge", "Records in the partitions that this node holds, by kind.");
    write_counts("belfry_records", counts.held, out);
    metrics_head(out, "belfry_records_led", "gauge",
                 "Records in the partitions that this node leads; the sum over all nodes is the cluster's.");
    write_counts("belfry_records_led", counts.led, out);
}

static long resident_bytes(void)
{
    long total = 0, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        if (fscanf(file, "%ld %ld", &total, &resident) != 2) {
            resident = 0;
        }
        (void)fclose(file);
    }
    return resident * 4096;
}

static void write_process(struct node *node, struct buf *out)
{
    struct rusage usage;
    CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    double cpu = (double)usage.ru_utime.tv_sec + (double)usage.ru_stime.tv_sec +
                 (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
    metrics_single(out, "process_cpu_seconds_total", "counter", "CPU time used.", cpu);
    metrics_single(out, "process_resident_memory_bytes", "gauge", "Resident memory, including the mapped state file.",
                   (double)resident_bytes());
    metrics_single(out, "process_start_time_seconds", "gauge", "Start time, seconds since 1970.",
                   (double)node->started_ms / 1000);
}

static void write_storage(struct node *node, struct buf *out)
{
    const struct log_writer_stats *log = log_writer_stats(node->log_writer);
    const struct state_writer_stats *states = state_writer_stats(node->state_writer);
    metrics_head(out, "belfry_log_sync_seconds", "histogram", "Latency of each write and sync of the write-ahead log.");
    metrics_histogram(out, "belfry_log_sync_seconds", "", &log->syncs);
    metrics_single(out, "belfry_log_syncs_total", "counter", "Syncs of the log.", (double)histogram_count(&log->syncs));
    metrics_single(out, "belfry_log_sync_seconds_total", "counter", "Time spent writing and syncing the log.",
                   (double)load(&log->syncs.sum_ns) / 1e9);
    metrics_single(out, "belfry_log_sync_seconds_max", "gauge",
                   "The longest write and sync of the log since the start.", (double)load(&log->sync_ns_max) / 1e9);
    metrics_single(out, "belfry_state_commit_seconds_max", "gauge",
                   "The longest transaction of the state since the start.", (double)load(&states->ns_max) / 1e9);
    metrics_single(out, "belfry_log_records_total", "counter",
                   "Records written to the log; by syncs it is the batch size.", (double)load(&log->records));
    metrics_single(out, "belfry_log_bytes_total", "counter", "Payload bytes written to the log.",
                   (double)load(&log->bytes));
    metrics_single(out, "belfry_log_segments", "gauge", "Segment files of the log.",
                   (double)segments_count(node->segments));
    metrics_single(out, "belfry_log_segments_recycled_total", "counter",
                   "Segment files that were written over instead of being created.",
                   (double)segments_recycled(node->segments));
    metrics_single(out, "belfry_state_commits_total", "counter", "Transactions of the state.",
                   (double)load(&states->commits));
    metrics_single(out, "belfry_state_flush_pages_read_total", "counter",
                   "Pages that flushes of the state have requested from the disk.",
                   (double)load(&states->loaded_pages));
    metrics_single(out, "belfry_state_entries_total", "counter", "Log entries applied to the state.",
                   (double)load(&states->entries));
    metrics_single(out, "belfry_state_seconds_total", "counter", "Time spent applying and committing.",
                   (double)load(&states->ns) / 1e9);
    metrics_single(out, "belfry_state_bytes", "gauge", "Size of the state file in use.",
                   (double)state_file_bytes(node->state));
    metrics_single(out, "belfry_state_used_bytes", "gauge", "Pages of the state file that hold rows.",
                   (double)state_used_bytes(node->state));
    metrics_single(out, "belfry_state_reusable_bytes", "gauge", "Free pages of the state file that writes can reuse.",
                   (double)free_pages_get(node).reusable_bytes);
    metrics_single(out, "belfry_state_scattered_bytes", "gauge",
                   "Free pages of the state file that are too scattered for large rows; compaction returns them.",
                   (double)free_pages_get(node).scattered_bytes);
    metrics_single(out, "belfry_checkpoints_total", "counter", "Checkpoints of the state file taken.",
                   (double)durable_points(node->durable));
}

/* Writes the lag of the partitions that it holds. A node that hears no leader does not know it, and writes NaN. */
static void write_lag(struct node *node, struct buf *out)
{
    metrics_head(out, "belfry_partition_lag_entries", "gauge",
                 "Committed log entries not yet applied here; NaN without contact to a leader.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (partition_is_remote(&node->partitions[p])) {
            continue;
        }
        int64_t lag = partition_lag(&node->partitions[p]);
        buf_printf(out, "belfry_partition_lag_entries{partition=\"%u\"} ", p);
        if (lag < 0) {
            buf_add_lit(out, "NaN\n");
        } else {
            buf_printf(out, "%lld\n", (long long)lag);
        }
    }
    metrics_head(
        out, "belfry_partition_behind_seconds", "gauge",
        "Time since this node was last known to have applied all committed entries; +Inf: not since the start.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (partition_is_remote(&node->partitions[p])) {
            continue;
        }
        int64_t behind_ms = partition_behind_ms(&node->partitions[p]);
        buf_printf(out, "belfry_partition_behind_seconds{partition=\"%u\"} ", p);
        if (behind_ms < 0) {
            buf_add_lit(out, "+Inf\n");
        } else {
            buf_printf(out, "%.3f\n", (double)behind_ms / 1000);
        }
    }
}

static void write_partitions(struct node *node, struct buf *out)
{
    metrics_head(out, "belfry_partition_leader", "gauge", "1 when this node leads the partition.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_partition_leader{partition=\"%u\"} %d\n", p,
                   atomic_load(&node->partitions[p].leader) ? 1 : 0);
    }
    write_lag(node, out);
}

static void write_workers(struct node *node, struct buf *out)
{
    uint64_t sums[10] = {0};
    for (unsigned w = 0; w < node->workers_len; w++) {
        struct node_worker *worker = &node->workers[w];
        const atomic_uint_fast64_t *counters[10] = {&worker->actors_live,
                                                    &worker->mails,
                                                    &worker->activated,
                                                    &worker->passivated,
                                                    &worker->overloaded,
                                                    &worker->server.stats.accepted,
                                                    &worker->server.stats.open,
                                                    &worker->server.stats.refused,
                                                    &worker->server.stats.bytes_in,
                                                    &worker->server.stats.bytes_out};
        for (size_t i = 0; i < ARRAY_LEN(sums); i++) {
            sums[i] += load(counters[i]);
        }
    }
    metrics_single(out, "belfry_actors_live", "gauge", "Actors in memory.", (double)sums[0]);
    metrics_single(out, "belfry_mailbox_depth", "gauge", "Commands waiting in mailboxes.", (double)sums[1]);
    metrics_single(out, "belfry_actors_activated_total", "counter", "Actors activated.", (double)sums[2]);
    metrics_single(out, "belfry_actors_passivated_total", "counter", "Actors passivated after being idle.",
                   (double)sums[3]);
    metrics_single(out, "belfry_mailbox_overloads_total", "counter", "Commands rejected because a mailbox was full.",
                   (double)sums[4]);
    metrics_single(out, "belfry_http_connections_accepted_total", "counter", "Connections accepted.", (double)sums[5]);
    metrics_single(out, "belfry_http_connections_open", "gauge", "Connections open.", (double)sums[6]);
    metrics_single(out, "belfry_http_connections_refused_total", "counter",
                   "Connections rejected: too many, or shutting down.", (double)sums[7]);
    metrics_single(out, "belfry_http_received_bytes_total", "counter", "Bytes received.", (double)sums[8]);
    metrics_single(out, "belfry_http_sent_bytes_total", "counter", "Bytes sent.", (double)sums[9]);
    metrics_single(out, "belfry_streams_open", "gauge", "Event streams open.", (double)streams_count(node));
}

void metrics_write(struct node *node, struct buf *out)
{
    metrics_write_counters(node->metrics, out);
    write_records(node, out);
    write_process(node, out);
    if (node->durable != NULL) {
        write_storage(node, out);
    }
    double corrupt = damage_any(node->damage) ? 1 : 0;
    metrics_single(out, "belfry_corrupt", "gauge", "1 when stored data is corrupt: the node is read-only.", corrupt);
    write_partitions(node, out);
    layout_metrics(node, out);
    write_workers(node, out);
    clock_metrics(node, out);
    health_metrics(node, out);
    MODULES_CALL(metrics, node, out);
}
