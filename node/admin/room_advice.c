/* Says which copies have no room, and where, and what keeps the cluster from sharding. */
#include "node/admin/room_advice.h"

#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/membership/moves.h"
#include "node/membership/room_watch.h"
#include "node/membership/statuses.h"
#include "node/peers/peers.h"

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

/* Returns whether any copy lacks room. */
static bool append_lacking(struct node *node, struct buf *out)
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
        return false;
    }
    buf_printf(out, "%s (%.1f MiB in all). ", partitions > LISTED_MAX ? " and more" : "", (double)bytes / (1 << 20));
    if (find_blocked(node, last, &blocked)) {
        buf_printf(out, "%s lacks disk space or quota: give it more", blocked.address);
    } else {
        buf_add_lit(out, "Add a node, enlarge the disks");
    }
    buf_add_lit(out, ", or delete data: copying then resumes automatically.");
    return true;
}

/* Appends the data nodes that do not count towards a set. Returns the number of all data nodes. */
static unsigned list_uncounted(struct node *node, const struct layout *layout, struct buf *out)
{
    unsigned nodes = 0;
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        const struct layout_node *member = &layout->nodes[i];
        char address[LINK_ADDRESS_BYTES] = "a node of unknown address";
        if (member->is_gateway || member->is_leaving) {
            continue;
        }
        nodes++;
        const char *state = moves_why_uncounted(node, member->replica);
        if (state != NULL) {
            (void)peers_address(node->peers, member->replica, address);
            buf_printf(out, "%s%s is %s", out->len > 0 ? ", " : "",
                       member->replica == node->replica ? peers_own_address(node) : address, state);
        }
    }
    return nodes;
}

void room_advice_append(struct node *node, struct buf *out)
{
    struct layout layout;
    struct buf uncounted = {0};
    bool lacks_room = append_lacking(node, out);
    layout_get(node, &layout);
    if (layout.sets > 0) {
        return;
    }
    unsigned nodes = list_uncounted(node, &layout, &uncounted);
    if (layout.copies == LAYOUT_COPIES_ALL) {
        if (lacks_room && nodes >= LAYOUT_NODES_MIN) {
            buf_add_lit(out, " With copies = all, each node holds all data: `belfry copies 3` shards the cluster.");
        }
    } else if (nodes >= LAYOUT_NODES_MIN && uncounted.len > 0) {
        buf_printf(out, "%sThe cluster is not sharded until %d data nodes are up: %.*s.", out->len > 0 ? " " : "",
                   LAYOUT_NODES_MIN, (int)uncounted.len, (const char *)uncounted.ptr);
    } else if (lacks_room && nodes < 2 * layout.copies && layout.partitions > 1) {
        buf_printf(out, " Or add nodes: with %u data nodes, each holds only a share of the data.", 2 * layout.copies);
    }
    buf_free(&uncounted);
}
