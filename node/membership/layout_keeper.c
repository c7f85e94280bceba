/* Keeps the layout up to date. Every node reads it from the system partition. That partition's leader also computes
 * the next one from the members and their statuses, and retires the nodes that have handed over everything. */
#include <stdlib.h>

#include "actors/system/system.h"
#include "actors/window.h"
#include "cluster/layout_balance.h"
#include "node/core/snapshot.h"
#include "node/core/upgrade.h"
#include "node/membership/absences.h"
#include "node/membership/kept_files.h"
#include "node/membership/layout_row.h"
#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/membership/load_history.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/forward.h"

extern struct module layout_keeper_module;

enum {
    LOOK_MS = 300,
    SETTLE_MS = 2000, /* nodes that join or leave within this time of each other cause one round of moves */
    COPIES_DEFAULT = 3
};

struct drain {
    uint64_t replica;
    int64_t since_ms;
};

/* For the home worker of the system partition. */
struct keeper {
    uint64_t epoch; /* of the layout that this node has read */
    int64_t looked_ms, resting_since_ms;
    /* Since this node leads: a sum over the members, when it last changed, and whether it has changed at all. */
    uint64_t digest;
    int64_t changed_ms;
    bool has_changed;
    struct drain drains[LAYOUT_NODES_MAX];
    unsigned drains_len;
};

static unsigned copies_of_flag(const struct config *config)
{
    if (strcmp(config->copies, "all") == 0) {
        return LAYOUT_COPIES_ALL;
    }
    return config->copies[0] == 0 ? COPIES_DEFAULT : (unsigned)(config->copies[0] - '0');
}

/* ---- reading ---- */

static void log_change(struct node *node, const struct layout *before, const struct layout *layout)
{
    unsigned copies = layout->copies;
    bool is_new_copies = before->epoch == 0 || before->copies != copies;
    if (is_new_copies && node->config.copies[0] != 0 && copies_of_flag(&node->config) != copies) {
        const char *name = copies == LAYOUT_COPIES_ALL ? "all" : copies == 3 ? "3" : "5";
        log_text(node->log, LOG_WARN, "--copies is ignored",
                 "it applies only to a new cluster, and this one has copies = %s; to change that, run belfry copies %s",
                 name, node->config.copies);
    }
    for (unsigned p = 1; p <= layout->partitions && layout->sets == before->sets; p++) {
        if (layout->set_of[p] != before->set_of[p]) {
            log_text(node->log, LOG_INFO, "rebalancing", "partition %u moves from set %u to set %u", p,
                     before->set_of[p], layout->set_of[p]);
        }
    }
    if (layout->sets > 0 && (before->sets == 0 || is_new_copies)) {
        log_text(node->log, LOG_INFO, "partitions are spread over sets of nodes",
                 "each is on %u nodes, so the cluster survives %s", copies,
                 copies == 3 ? "the failure of one node in each set, but not of any two nodes as five voters do; "
                               "belfry copies 5 restores that"
                             : "the failure of any two nodes");
    } else if (layout->sets == 0 && before->sets > 0) {
        log_text(node->log, LOG_INFO, "every node holds all partitions again", "%s",
                 "with five voters the cluster survives the failure of any two nodes, with three that of one");
    }
}

static void read_layout(struct node *node, struct keeper *keeper, struct rows *rows)
{
    struct system_layout row;
    if (system_layout_read(rows, &row) != OK || (uint64_t)row.epoch == keeper->epoch) {
        return;
    }
    struct layout before, layout;
    layout_get(node, &before);
    layout_row_decode(&row, node->cluster_id, node->data_partitions, &layout);
    keeper->epoch = layout.epoch;
    layout_set(node, &layout);
    kept_files_set_sharded(node, layout.has_sharded);
    log_change(node, &before, &layout);
}

/* ---- what is known of the cluster ---- */

static int by_replica(const void *a, const void *b)
{
    uint64_t x = ((const struct raft_group_member *)a)->replica, y = ((const struct raft_group_member *)b)->replica;
    return (x > y) - (x < y);
}

/* Notes since when each node drains. */
static void note_drains(struct node *node, struct keeper *keeper, const struct raft_group_members *members)
{
    struct drain drains[LAYOUT_NODES_MAX];
    unsigned len = 0;
    for (unsigned i = 0; i < members->len; i++) {
        struct drain drain = {members->list[i].replica, keeper->looked_ms};
        for (unsigned old = 0; old < keeper->drains_len; old++) {
            if (keeper->drains[old].replica == drain.replica) {
                drain = keeper->drains[old];
            }
        }
        if (statuses_hears(node, drain.replica) && statuses_is_draining(node->statuses, drain.replica)) {
            drains[len++] = drain;
        }
    }
    memcpy(keeper->drains, drains, len * sizeof *drains);
    keeper->drains_len = len;
}

static enum layout_health health_of(struct node *node, const struct keeper *keeper, uint64_t replica)
{
    for (unsigned i = 0; i < keeper->drains_len; i++) {
        if (keeper->drains[i].replica == replica) {
            bool is_long = keeper->looked_ms - keeper->drains[i].since_ms >= node->config.move_after_s * 1000;
            return is_long ? LAYOUT_AWAY : LAYOUT_UNSURE;
        }
    }
    if ((replica == node->replica || statuses_hears(node, replica)) && !statuses_is_excluded(node, replica)) {
        return LAYOUT_UP;
    }
    bool is_lost = statuses_is_lost(node, replica, node->config.move_after_s);
    struct status status;
    bool is_excused = statuses_find(node, replica, &status) && absences_excuse(node, replica, status.started_ms);
    return is_lost && !is_excused ? LAYOUT_AWAY : LAYOUT_UNSURE;
}

/* Leaves out the members of which nothing is known yet. */
static void list_nodes(struct node *node, const struct keeper *keeper, struct rows *rows,
                       const struct raft_group_members *members, struct layout_input *out)
{
    for (unsigned i = 0; i < members->len; i++) {
        uint64_t replica = members->list[i].replica;
        struct layout_node described;
        if (!layout_describe(node, replica, &described)) {
            continue;
        }
        struct layout_input_node *item = &out->nodes[out->nodes_len++];
        *item = (struct layout_input_node){.replica = replica,
                                           .is_gateway = described.is_gateway,
                                           .is_leaving = system_is_leaving(rows, bytes_of(&replica, sizeof replica)),
                                           .health = health_of(node, keeper, replica)};
        memcpy(item->zone, described.zone, sizeof item->zone);
    }
}

/* Allows one step of balancing after each rest. */
static void allow_balancing(struct node *node, struct keeper *keeper, const struct layout *layout,
                            struct layout_input *input)
{
    if (keeper->resting_since_ms == 0 || layout->nodes_len != input->nodes_len || !layout_is_at_rest(layout, input)) {
        keeper->resting_since_ms = keeper->looked_ms;
    } else if (keeper->looked_ms - keeper->resting_since_ms >= load_history_rest_ms(node)) {
        keeper->resting_since_ms = keeper->looked_ms;
        input->may_balance = true;
        load_history_read(node, input);
    }
}

/* ---- writing ---- */

/* Whether more nodes may be about to join, to leave, or to say who they are. */
static bool is_unsettled(struct keeper *keeper, const struct raft_group_members *members,
                         const struct layout_input *input)
{
    uint64_t digest = 0;
    for (unsigned i = 0; i < members->len; i++) {
        digest += members->list[i].replica;
    }
    for (unsigned i = 0; i < input->nodes_len; i++) {
        digest -= input->nodes[i].is_leaving ? input->nodes[i].replica : 0;
    }
    if (keeper->changed_ms == 0 || digest != keeper->digest) {
        keeper->has_changed = keeper->changed_ms != 0;
        keeper->changed_ms = keeper->looked_ms;
        keeper->digest = digest;
    }
    return keeper->looked_ms - keeper->changed_ms < SETTLE_MS &&
           (keeper->has_changed || input->nodes_len < members->len);
}

static bool holds_nothing(struct node *node, uint64_t replica)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        struct holders holders;
        members_of_partition(node, p, &holders);
        bool holds = holders.len == 0; /* the members are not known */
        for (unsigned i = 0; i < holders.len; i++) {
            holds = holds || (holders.replicas[i] == replica && (p != 0 || holders.roles[i] == RAFT_GROUP_VOTER));
        }
        if (holds) {
            return false;
        }
    }
    return true;
}

static void retire_leavers(struct node_worker *worker, const struct layout *layout)
{
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        const uint64_t *replica = &layout->nodes[i].replica;
        if (layout->nodes[i].is_leaving && holds_nothing(worker->node, *replica)) {
            struct retire in = {0};
            FIELD_SET(retire_fields, &in, struct retire, replica, bytes_of(replica, sizeof *replica));
            forward_system(worker, SYSTEM_RETIRE, &in);
        }
    }
}

static void write_layout(struct node_worker *worker, const struct layout *layout)
{
    struct system_layout row;
    struct buf storage = {0};
    layout_row_encode(layout, worker->node->cluster_id, &storage, &row);
    forward_system(worker, SYSTEM_LAYOUT, &row);
    buf_free(&storage);
}

static void keep_layout(struct node_worker *worker, struct keeper *keeper, struct rows *rows)
{
    struct node *node = worker->node;
    struct raft_group_members members;
    struct layout previous, next;
    struct layout_input input = {.partitions = node->data_partitions};
    enum err err = system_copies_read(rows, &input.copies);
    if (err == ERR_NOT_FOUND) {
        input.copies = copies_of_flag(&node->config);
    } else if (err != OK) {
        return;
    }
    members_unretired(node->members, rows, &members);
    qsort(members.list, members.len, sizeof members.list[0], by_replica);
    layout_get(node, &previous);
    note_drains(node, keeper, &members);
    list_nodes(node, keeper, rows, &members, &input);
    bool may_move = previous.has_sharded || members.len >= LAYOUT_NODES_MIN;
    if (is_unsettled(keeper, &members, &input) && may_move) {
        if (previous.epoch > 0) {
            return;
        }
        input.nodes_len = 0; /* the number of copies alone, so that no group fills nodes in vain meanwhile */
    } else if (may_move) {
        layout_survey_complete(node, &input);
        allow_balancing(node, keeper, &previous, &input);
    }
    if (layout_next(&previous, &input, &next)) {
        write_layout(worker, &next);
    } else {
        retire_leavers(worker, &previous);
    }
}

/* ---- the module ---- */

static void worker_tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct keeper *keeper = module_state(node, &layout_keeper_module);
    if (worker != node->partitions[0].home || snapshot_renew(worker) != OK) {
        return;
    }
    int64_t now_ms = clock_boot_ms(node->clock);
    read_layout(node, keeper, snapshot_rows(worker, 0));
    if (!partition_is_led_here(&node->partitions[0]) || upgrade_check(node, WINDOW_VERSION) != OK ||
        upgrade_is_unknown(node)) {
        keeper->changed_ms = keeper->resting_since_ms = 0;
        keeper->drains_len = 0;
    } else if (now_ms - keeper->looked_ms >= LOOK_MS && partition_is_in_contact(node)) {
        keeper->looked_ms = now_ms;
        keep_layout(worker, keeper, snapshot_rows(worker, 0));
    }
}

/* No worker shall take a cluster with sets for one without. */
static void read_first(struct node *node)
{
    struct state_reader *reader;
    if (node->durable == NULL || state_reader_new(node->state, &reader) != OK) {
        return;
    }
    if (state_reader_renew(reader) == OK) {
        read_layout(node, module_state(node, &layout_keeper_module), state_reader_rows(reader, 0));
    }
    state_reader_free(reader);
}

struct module layout_keeper_module = {
    .size = sizeof(struct keeper), .run = read_first, .worker_tick = worker_tick, .needs_storage = true};
