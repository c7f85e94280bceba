/* Compares the size of all partitions with what one node can hold. */
#include "node/admin/restore_room.h"

#include <sys/param.h>

#include "node/core/metrics.h"
#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "storage/map_size.h"

#define ONE_NODE_USES "--fill-from, --with-log, --read-only and backup drills work only without a plan"

static const double WARNING_RATIO = 0.8; /* as in the alert BelfryRestoreOutgrown */

static uint64_t capacity_of(struct node *node, uint64_t replica)
{
    struct status status;
    if (!statuses_find(node, replica, &status) || status.is_gateway) {
        return 0;
    }
    uint64_t bytes = status.copy_room.bytes;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        const struct replica_weight weight = statuses_weight(node, replica, p);
        bytes += weight.row_bytes + weight.file_bytes + weight.staged_bytes;
    }
    return bytes;
}

struct restore_room restore_room_measure(struct node *node)
{
    struct restore_room room = {.state_bytes = map_size_bytes()};
    struct raft_group_members members;
    if (!layout_is_sharded(node)) {
        return room;
    }
    for (unsigned p = 0; p < node->partitions_len; p++) {
        const struct layout_size size = layout_survey_size(node, p);
        room.data.rows += size.rows;
        room.data.files += size.files;
    }
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        const uint64_t bytes = capacity_of(node, members.list[i].replica);
        room.disk_bytes = MAX(room.disk_bytes, bytes);
    }
    return room;
}

static double disk_ratio(struct restore_room room)
{
    return room.disk_bytes == 0 ? 0 : (double)layout_bytes(room.data) / (double)room.disk_bytes;
}

static double state_ratio(struct restore_room room)
{
    return (double)room.data.rows / (double)room.state_bytes;
}

void restore_room_warn(struct restore_room room, struct buf *out)
{
    if (state_ratio(room) >= WARNING_RATIO) {
        buf_printf(out,
                   "A restore puts all rows into one state file unless it has a --plan, and they would fill %.0f %% of "
                   "its %llu GiB. " ONE_NODE_USES ": to keep them, delete data or move some to another cluster.",
                   100 * state_ratio(room), (unsigned long long)(room.state_bytes >> 30));
    } else if (disk_ratio(room) >= WARNING_RATIO) {
        buf_printf(out,
                   "A restore puts all data (%llu MiB) on one node unless it has a --plan, and would fill %.0f %% of "
                   "the largest. " ONE_NODE_USES ": for them, enlarge one node's disk or keep a larger machine ready.",
                   (unsigned long long)(layout_bytes(room.data) >> 20), 100 * disk_ratio(room));
    }
}

void restore_room_metrics(struct node *node, struct buf *out)
{
    const struct restore_room room = restore_room_measure(node);
    metrics_single(out, "belfry_restore_fill_ratio", "gauge",
                   "Share of the largest node's disk, or of one state file, that a restore without a plan would fill; "
                   "0 unless data is sharded.",
                   MAX(disk_ratio(room), state_ratio(room)));
}
