/* Says which copies have no room, and where. */
#include "node/admin/room_advice.h"

#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/membership/room_watch.h"
#include "node/membership/statuses.h"

enum { LISTED_MAX = 16 };

/* Finds a node that is to hold the partition, and is too small. */
static bool find_blocked(struct node *node, unsigned partition, struct status *out)
{
    struct layout layout;
    layout_get(node, &layout);
    uint64_t blocked = room_watch_blocked(node, &layout, partition);
    return blocked != 0 && blocked != UINT64_MAX &&
           statuses_find(node, layout.nodes[__builtin_ctzll(blocked)].replica, out);
}

void room_advice_append(struct node *node, struct buf *out)
{
    const char *separator = out->len > 0 ? " " : "";
    struct status blocked;
    unsigned partitions = 0, last = 0;
    uint64_t bytes = 0;
    for (unsigned p = 1; p <= node->data_partitions; p++) {
        unsigned copies = room_watch_lacking(node, p);
        if (copies == 0) {
            continue;
        }
        if (partitions == 0) {
            buf_printf(out, "%sThere is no room for the missing copies of these partitions: %u", separator, p);
        } else if (partitions < LISTED_MAX) {
            buf_printf(out, ", %u", p);
        }
        partitions++;
        last = p;
        bytes += copies * layout_bytes(layout_survey_size(node, p));
    }
    if (partitions == 0) {
        return;
    }
    buf_printf(out, "%s (%.1f MiB in all). ", partitions > LISTED_MAX ? " and more" : "", (double)bytes / (1 << 20));
    if (find_blocked(node, last, &blocked)) {
        buf_printf(out, "Give %s more space", blocked.address);
    } else {
        buf_add_lit(out, "Add a node, enlarge the disks");
    }
    buf_add_lit(out, ", or delete data: copying then resumes automatically.");
}
