#include "node/exec/reads/read.h"

#include "node/partition/apply_pace.h"
#include "node/partition/forward.h"
#include "node/partition/halt.h"
#include "node/remote/views.h"

/* If this node leads, takes the present commit index. Otherwise asks the leader. */
static void sample(struct node_worker *worker, unsigned partition, struct read_point *point)
{
    struct partition *from = &worker->node->partitions[partition];
    if (partition_is_remote(from)) {
        *point = (struct read_point){.skipped = true};
    } else if (atomic_load_explicit(&from->leader, memory_order_relaxed)) {
        uint64_t term = atomic_load_explicit(&from->term, memory_order_acquire);
        *point = (struct read_point){.index = partition_read_index(from), .term = term};
    } else {
        *point = (struct read_point){.ask = forward_ask(worker, partition)};
    }
}

static bool has_applied(struct partition *partition, const struct node_worker *worker, uint64_t index)
{
    if (atomic_load_explicit(&partition->applied, memory_order_acquire) >= index) {
        return true;
    }
    apply_pace_hurry(partition, worker);
    return false;
}

static bool is_applied(struct node_worker *worker, unsigned p, struct read_point *point, int64_t began_ns)
{
    struct partition *partition = &worker->node->partitions[p];
    point->skipped = point->skipped || partition_is_remote(partition);
    if (point->skipped) {
        return true;
    }
    bool leader = atomic_load_explicit(&partition->leader, memory_order_relaxed);
    bool same = atomic_load_explicit(&partition->term, memory_order_acquire) == point->term;
    if (leader != (point->ask == 0) || (leader && (!same || point->index == UINT64_MAX))) {
        sample(worker, p, point); /* this node began or ended to lead: an index of a later moment is good too */
    }
    if (point->skipped) {
        return true;
    }
    if (point->ask == 0 ? !partition_is_confirmed(partition, began_ns)
                        : !forward_answered(worker, p, point->ask, &point->index)) {
        return false;
    }
    return has_applied(partition, worker, point->index);
}

static bool is_leaderless(const struct node *node, unsigned partition)
{
    return atomic_load_explicit(&node->partitions[partition].leader_replica, memory_order_relaxed) == 0 ||
           halt_stops_reads(&node->partitions[partition]);
}

uint64_t read_leaderless(const struct node *node)
{
    uint64_t partitions = 0;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        partitions |= is_leaderless(node, p) ? stream_partition_bit(p) : 0;
    }
    return partitions;
}

uint64_t read_pending(struct read *read, struct node_worker *worker)
{
    uint64_t partitions = 0;
    for (unsigned p = read->first; p <= read->last; p++) {
        struct read_point *point = &read->points[p - read->first];
        partitions |= is_applied(worker, p, point, read->began_ns) ? 0 : stream_partition_bit(p);
        read->skips = read->skips || point->skipped;
    }
    return partitions;
}

bool read_give_up_remote(struct read *read, const struct node *node)
{
    uint64_t before = read->stale;
    for (unsigned p = read->first; p <= read->last && !is_leaderless(node, read->required); p++) {
        read->stale |= p != read->required && views_are_needed(node, p) ? stream_partition_bit(p) : 0;
    }
    return read->stale != before;
}

static bool has_required(struct read *read, struct node_worker *worker)
{
    enum { PATIENCE_NS = 500 * 1000 * 1000 }; /* for a partition whose leader is known, but silent */
    if (!is_applied(worker, read->required, &read->points[read->required - read->first], read->began_ns)) {
        return false;
    }
    uint64_t leaderless = read_leaderless(worker->node);
    read->stale = read_pending(read, worker) | leaderless;
    return read->stale == leaderless || clock_boot_ns(worker->node->clock) - read->began_ns >= PATIENCE_NS;
}

bool read_is_fresh(struct read *read, struct node_worker *worker)
{
    if (read->required != 0) {
        return has_required(read, worker);
    }
    if (read->index != 0) {
        struct partition *partition = &worker->node->partitions[read->first];
        read->skips = partition_is_remote(partition);
        return read->skips || has_applied(partition, worker, read->index);
    }
    for (unsigned p = read->first; p <= read->last; p++) {
        if (read_leaves_out(read, p)) {
            continue;
        }
        read->points[p - read->first].skipped |= read->is_lazy && is_leaderless(worker->node, p);
        if (!is_applied(worker, p, &read->points[p - read->first], read->began_ns)) {
            return false;
        }
        read->skips = read->skips || read->points[p - read->first].skipped;
    }
    return true;
}

bool read_has_skipped(const struct read *read, unsigned partition)
{
    return read->skips && (read->index != 0 ? partition == read->first : read->points[partition - read->first].skipped);
}

/* The entry is committed on the partition's leader. This node would hear of that only with the next heartbeat, but the
 * answer to any question says it too. */
static void ask_for_entry(const struct read *read, struct node_worker *worker)
{
    const struct partition *partition = &worker->node->partitions[read->first];
    if (atomic_load_explicit(&partition->commit, memory_order_relaxed) < read->index) {
        (void)forward_ask(worker, read->first);
    }
}

static struct read_point *points_of(struct read *read, const struct node_worker *worker, struct arena *arena)
{
    if (read->first == read->last) {
        return &read->one;
    }
    if (read->many == NULL) { /* a procedure may read all partitions many times */
        read->many = arena_alloc(arena, worker->node->partitions_len * sizeof *read->many);
    }
    return read->many;
}

bool read_begin(struct read *read, struct node_worker *worker, struct arena *arena)
{
    read->skips = false;
    if (read->index == 0) {
        read->began_ns = clock_boot_ns(worker->node->clock);
        read->points = points_of(read, worker, arena);
        for (unsigned p = read->first; p <= read->last; p++) {
            read->points[p - read->first] = (struct read_point){0};
            if (!read_leaves_out(read, p)) {
                sample(worker, p, &read->points[p - read->first]);
            }
        }
    }
    bool fresh = read_is_fresh(read, worker);
    if (!fresh && read->index != 0) {
        ask_for_entry(read, worker);
    }
    return fresh;
}
