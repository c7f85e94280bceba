/* Advises on members that cannot be reached. An operator acts on the machine at an address, where another node may run
 * by now. So an empty directory is advised only for an address at which no needed data can be. */
#include "node/admin/missing_advice.h"

#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/replacement.h"
#include "node/membership/shortage_reports.h"
#include "node/membership/statuses.h"
#include "node/peers/peers.h"

enum { CONNECTING_MS = 5000 };

/* A survivor's backup has only what it knows to be committed. After a power cut, its log can have much more. */
static void advise_without_majority(struct node *node, struct buf *out)
{
    if (clock_boot_ms(node->clock) < node->boot_ms + CONNECTING_MS) {
        buf_add_lit(out, "This node has just started, and is still connecting: wait a few seconds.");
    } else if (layout_is_sharded(node) || node->config.gateway) {
        buf_add_lit(out, "Some partitions have no majority: start these nodes, or repair the network to them. If "
                         "they are permanently lost, keep the others running and try `belfry backup --partial`, or "
                         "restore an earlier backup: this node does not hold all data. Restore with --with-log and "
                         "the directory of the set's survivor, for its last writes "
                         "(docs/operations/recovery.md#quorum-loss).");
    } else {
        buf_add_lit(out,
                    "Writes need a majority: start these nodes, or repair the network to them. If they are permanently "
                    "lost, create a new cluster from this node with `belfry backup` and `belfry restore`, with "
                    "--with-log for its last writes (docs/operations/recovery.md#quorum-loss).");
    }
}

static bool is_joining(struct node *node, uint64_t replica)
{
    uint64_t joining[LIMIT_PEERS];
    for (unsigned len = members_list_joining(node, joining), i = 0; i < len; i++) {
        if (joining[i] == replica) {
            return true;
        }
    }
    return replica == node->replica && !members_is_in(node->members, replica) && !members_is_retired(node->members);
}

/* Another node runs at the address of the missing member. */
static void advise_occupied(struct node *node, uint64_t missing, bool has_majority, struct buf *out)
{
    char address[LINK_ADDRESS_BYTES] = "", id[ID_TEXT_BYTES + 1] = "ID";
    uint64_t occupant = replacement_find_occupant(node, missing);
    (void)peers_address(node->peers, missing, address);
    bool is_new = is_joining(node, occupant);
    bool is_removed =
        !is_new && (members_has_retired(node->members, occupant) || !members_is_in(node->members, occupant));
    if (!has_majority && !is_removed && members_votes_in_data(node, occupant)) {
        buf_printf(out, " Another voter runs at %s now: keep it running, with the data that it has.", address);
    } else if (!has_majority) {
        buf_printf(out, " The node that runs at %s has another data directory, so it does not count.", address);
    } else if (is_removed && !members_cluster_needs(node, NULL, occupant)) {
        buf_printf(out,
                   "%s runs with the data of a removed node, which no partition needs: start it with an empty data "
                   "directory, and wait until it is ready before you change another node.",
                   address);
    } else if (is_removed) {
        buf_printf(out, "Keep the node at %s running: it was replaced, but its vote is needed. Start these nodes.",
                   address);
    } else if (is_new || members_has_retired(node->members, missing)) {
        buf_printf(out, "A new node at %s is replacing the old one: wait until it is ready, and start any other.",
                   address);
    } else {
        (void)peers_name(node->peers, missing, id);
        buf_printf(out,
                   "Another member runs at %s now, so keep that one's data. Start the missing node at another address, "
                   "or run `belfry remove %s` if it is permanently lost.",
                   address, id);
    }
}

struct missing_members {
    bool is_any_needed;
    uint64_t displaced; /* one at whose address another node runs; 0: none */
};

static struct missing_members survey(struct node *node)
{
    struct missing_members found = {0};
    uint64_t away[LIMIT_PEERS];
    for (size_t len = peers_list_missing(node->peers, away), i = 0; i < len; i++) {
        if (!members_is_in(node->members, away[i]) || statuses_hears(node, away[i])) {
            continue;
        }
        found.is_any_needed = found.is_any_needed || members_cluster_needs(node, NULL, away[i]);
        /* All nodes name the same one: a set may be able to spare each of two nodes, but not both. */
        if (away[i] > found.displaced && replacement_find_occupant(node, away[i]) != 0) {
            found.displaced = away[i];
        }
    }
    return found;
}

bool missing_advice_write(struct node *node, bool is_led, struct buf *out)
{
    struct buf addresses = {0};
    if (members_missing(node, false, &addresses) == 0) {
        return false;
    }
    if (shortage_reports_advise(node, out)) {
        buf_add_char(out, ' ');
    }
    buf_printf(out, "Unreachable: %.*s. ", (int)addresses.len, (const char *)addresses.ptr);
    buf_free(&addresses);
    struct missing_members missing = survey(node);
    bool has_majority = is_led && !missing.is_any_needed;
    if (!has_majority) {
        advise_without_majority(node, out);
    }
    if (missing.displaced != 0) {
        advise_occupied(node, missing.displaced, has_majority, out);
    } else if (has_majority) {
        buf_printf(out,
                   "Start the lost node, or `belfry remove` it if it is permanently lost%s. If only its data is lost, "
                   "start it at the same address with an empty data directory.",
                   members_failures_tolerated(node) > 0 ? "" : ": one more failure may stop the cluster");
    }
    return true;
}
