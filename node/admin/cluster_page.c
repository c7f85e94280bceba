#include "node/admin/cluster_page.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/admin/advice.h"
#include "node/admin/move_list.h"
#include "node/admin/restore_room.h"
#include "node/admin/room_advice.h"
#include "node/backup/backups.h"
#include "node/base/when.h"
#include "node/codec/field.h"
#include "node/core/identity.h"
#include "node/core/public_url.h"
#include "node/core/upgrade.h"
#include "node/membership/health_text.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/setting_reports.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

enum { ID_AT = 18 }; /* place of the id in the path, behind /v1/cluster/nodes/ */

/* The answer to a request that drains a node. */
struct drained {
    struct fieldset set;
    struct id id;
    bool draining;
};
const struct field drained_fields[] = {FIELD_ID(1, drained, id, FIELD_REQUIRED),
                                       FIELD_BOOL(2, drained, draining, FIELD_REQUIRED), FIELDS_END};
const struct field restarted_fields[] = {FIELD_ID(1, drained, id, FIELD_REQUIRED), FIELDS_END};

struct passed_order {
    struct worker_message message;
    struct id node;
    enum node_order order;
};

static void send_order(struct worker *base, struct worker_message *message)
{
    struct passed_order *passed = container_of(message, struct passed_order, message);
    statuses_order(node_worker_of(base), passed->node, passed->order);
    free(passed);
}

static void pass_order(struct node *node, struct id id, enum node_order order)
{
    struct passed_order *passed = mem_zalloc(sizeof *passed);
    *passed = (struct passed_order){.message.run = send_order, .node = id, .order = order};
    worker_post(&node->workers[0].worker, &passed->message);
}

/* Finds the node that the path names. Returns false if it is not known. */
static bool read_node(struct node *node, const struct http_request *request, struct page_out *out, struct id *out_id)
{
    char name[ID_TEXT_BYTES];
    if (request->path.len > ID_AT + ID_TEXT_BYTES && request->path.ptr[ID_AT + ID_TEXT_BYTES] == '/' &&
        id_parse(bytes_of(request->path.ptr + ID_AT, ID_TEXT_BYTES), out_id) &&
        peers_name(node->peers, replica_of(*out_id), name)) {
        out->about = bytes_of(request->path.ptr + ID_AT, ID_TEXT_BYTES);
        return true;
    }
    out->err = ERR_NOT_FOUND;
    return false;
}

static int drain(struct node *node, const struct http_request *request, struct page_out *out, bool drain)
{
    struct id id;
    if (!read_node(node, request, out, &id)) {
        return 404;
    }
    pass_order(node, id, drain ? ORDER_DRAIN : ORDER_TAKE_PART);
    struct drained answer = {.set.has = field_bit(2) - 1, .id = id, .draining = drain};
    page_answer(out, drained_fields, &answer);
    out->action = drain ? "node_drained" : "node_undrained";
    return 202;
}

int cluster_drain(struct node *node, const struct http_request *request, struct page_out *out)
{
    return drain(node, request, out, true);
}

int cluster_undrain(struct node *node, const struct http_request *request, struct page_out *out)
{
    return drain(node, request, out, false);
}

/* ---- the page ---- */

static const char *const roles[] = {"voter", "learner", NULL};
enum { STATE_LOST, STATE_OUTDATED, STATE_DRAINING, STATE_UNREADY, STATE_UP };
static const char *const states[] = {"lost", "outdated", "draining", "unready", "up", NULL};
enum { PLACED_ALL, PLACED_SET, PLACED_SPARE, PLACED_GATEWAY, PLACED_LEAVING };
static const char *const placements[] = {"all", "set", "spare", "gateway", "leaving", NULL};
static const char *const copies_names[] = {"3", "5", "all", NULL};

struct node_out {
    struct fieldset set;
    struct bytes id;
    bool self, reached;
    int role, state;
    int64_t leads;
    int64_t lag; /* missing: this node hears no leader, so it does not know */
    /* What the node says of itself. Missing if nothing was heard of it. */
    struct bytes address, version;
    int64_t since, cpu_percent, memory_bytes, disk_free_bytes;
    bool draining;
    int64_t files_missing, files_lost; /* missing: its release does not say */
    int placement;
    int64_t holds;
    int64_t in_set;                  /* missing: it belongs to none */
    struct bytes zone;               /* missing: not known */
    int health;                      /* missing: it is not reached, or its release does not say */
    int health_reason;               /* missing also if it is healthy */
    int64_t room_bytes;              /* missing: its release does not say */
    struct bytes differing_settings; /* missing: its settings are not known */
};
static const struct field node_out_fields[] = {FIELD_STRING(1, node_out, id, 0, 0, FIELD_REQUIRED),
                                               FIELD_BOOL(2, node_out, self, FIELD_REQUIRED),
                                               FIELD_ENUM(3, node_out, role, roles, FIELD_REQUIRED),
                                               FIELD_INT(4, node_out, leads, 0, INT64_MAX, FIELD_REQUIRED),
                                               FIELD_INT(5, node_out, lag, 0, INT64_MAX, 0),
                                               FIELD_BOOL(6, node_out, reached, FIELD_REQUIRED),
                                               FIELD_ENUM(7, node_out, state, states, FIELD_REQUIRED),
                                               FIELD_STRING(8, node_out, address, 0, 0, 0),
                                               FIELD_STRING(9, node_out, version, 0, 0, 0),
                                               FIELD_TIME(10, node_out, since, 0),
                                               FIELD_BOOL(11, node_out, draining, 0),
                                               FIELD_INT(12, node_out, cpu_percent, 0, INT64_MAX, 0),
                                               FIELD_INT(13, node_out, memory_bytes, 0, INT64_MAX, 0),
                                               FIELD_INT(14, node_out, disk_free_bytes, 0, INT64_MAX, 0),
                                               FIELD_INT(15, node_out, files_missing, 0, INT64_MAX, 0),
                                               FIELD_INT(16, node_out, files_lost, 0, INT64_MAX, 0),
                                               FIELD_ENUM(17, node_out, placement, placements, FIELD_REQUIRED),
                                               FIELD_INT(18, node_out, holds, 0, INT64_MAX, FIELD_REQUIRED),
                                               FIELD_INT(19, node_out, in_set, 1, INT64_MAX, 0),
                                               FIELD_STRING(20, node_out, zone, 0, 0, 0),
                                               FIELD_ENUM(21, node_out, health, health_states, 0),
                                               FIELD_ENUM(22, node_out, health_reason, health_reasons, 0),
                                               FIELD_INT(23, node_out, room_bytes, 0, INT64_MAX, 0),
                                               FIELD_STRINGS(24, node_out, differing_settings, 0),
                                               FIELDS_NAMED("Node")};

struct partition_out {
    struct fieldset set;
    int64_t partition, term, commit, applied;
    struct bytes leader; /* null: none is known */
    bool held;           /* by this node; if not, `applied` says nothing */
    struct bytes voters, learners;
    int64_t copies;
    bool under_replicated;
    int64_t in_set; /* missing: the layout has no sets, or it is the system partition */
    bool lacks_room;
    int64_t bytes, load; /* missing: no holder reports them */
};
static const struct field partition_out_fields[] = {
    FIELD_INT(1, partition_out, partition, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(2, partition_out, term, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(3, partition_out, commit, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(4, partition_out, applied, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_STRING(5, partition_out, leader, 0, 0, FIELD_REQUIRED | FIELD_NULLABLE),
    FIELD_BOOL(6, partition_out, held, FIELD_REQUIRED),
    FIELD_STRINGS(7, partition_out, voters, FIELD_REQUIRED),
    FIELD_STRINGS(8, partition_out, learners, FIELD_REQUIRED),
    FIELD_INT(9, partition_out, copies, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_BOOL(10, partition_out, under_replicated, FIELD_REQUIRED),
    FIELD_INT(11, partition_out, in_set, 1, INT64_MAX, 0),
    FIELD_BOOL(12, partition_out, lacks_room, 0),
    FIELD_INT(13, partition_out, bytes, 0, INT64_MAX, 0),
    FIELD_INT(14, partition_out, load, 0, INT64_MAX, 0),
    FIELDS_NAMED("Partition")};

struct cluster_out {
    struct fieldset set;
    struct id cluster, node;
    struct bytes nodes, partitions;
    int64_t behind_ms;       /* missing: not known */
    struct bytes advice;     /* missing: all is well */
    bool makes_backups;      /* the asked node has a place for them */
    struct bytes public_url; /* missing: the asked node has none */
    int64_t failures_tolerated;
    bool zone_loss_tolerated;
    int copies;
    int64_t sets;
    bool settled;
    struct bytes moves;
    bool zones_set;
    struct bytes restore_warning; /* not part of the advice, since it may stay in a healthy cluster */
    bool upgrade_held;
};
const struct field cluster_out_fields[] = {
    FIELD_ID(1, cluster_out, cluster, FIELD_REQUIRED),
    FIELD_ID(2, cluster_out, node, FIELD_REQUIRED),
    FIELD_OBJECTS(3, cluster_out, nodes, node_out_fields, struct node_out, 0, LIMIT_PEERS, FIELD_REQUIRED),
    FIELD_OBJECTS(4, cluster_out, partitions, partition_out_fields, struct partition_out, 0, ID_PARTITION_MAX,
                  FIELD_REQUIRED),
    FIELD_INT(5, cluster_out, behind_ms, 0, INT64_MAX, 0),
    FIELD_STRING(6, cluster_out, advice, 0, 0, 0),
    FIELD_BOOL(7, cluster_out, makes_backups, FIELD_REQUIRED),
    FIELD_STRING(8, cluster_out, public_url, 0, 0, 0),
    FIELD_INT(9, cluster_out, failures_tolerated, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_BOOL(10, cluster_out, zone_loss_tolerated, FIELD_REQUIRED),
    FIELD_ENUM(11, cluster_out, copies, copies_names, FIELD_REQUIRED),
    FIELD_INT(12, cluster_out, sets, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_BOOL(13, cluster_out, settled, FIELD_REQUIRED),
    FIELD_OBJECTS(14, cluster_out, moves, move_out_fields, struct move_out, 0, ID_PARTITION_MAX *LIMIT_PEERS,
                  FIELD_REQUIRED),
    FIELD_BOOL(15, cluster_out, zones_set, FIELD_REQUIRED),
    FIELD_STRING(16, cluster_out, restore_warning, 0, 0, 0),
    FIELD_BOOL(17, cluster_out, upgrade_held, 0),
    FIELDS_NAMED("Cluster")};

struct node_view {
    char id[ID_TEXT_BYTES + 1];
    struct status status;
    bool heard; /* false: the node has sent no status */
    int role;   /* index into `roles` */
    unsigned leads;
    bool lag_known;
    bool reached;
    bool outdated; /* its binary is older than the entries that others write */
};

static void view_node(struct node *node, const struct raft_group_member *member, struct node_view *out)
{
    *out = (struct node_view){.role = members_votes_everywhere(node, member->replica) ? 0 : 1};
    move_list_name(node, member->replica, out->id);
    out->heard = statuses_find(node, member->replica, &out->status);
    out->lag_known = out->heard;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        out->leads += atomic_load(&node->partitions[p].leader_replica) == member->replica;
        out->lag_known =
            out->lag_known && (partition_is_remote(&node->partitions[p]) || partition_lag(&node->partitions[p]) >= 0);
    }
    struct id id;
    char release[PEER_RELEASE_BYTES];
    unsigned version = peers_version(node->peers, member->replica, &id, release); /* 0: never heard */
    out->outdated =
        member->replica == node->replica ? upgrade_is_outdated(node) : version != 0 && version < upgrade_version(node);
    out->reached = statuses_hears(node, member->replica);
}

static int state_of(const struct node_view *view)
{
    return !view->reached          ? STATE_LOST
           : view->outdated        ? STATE_OUTDATED
           : view->status.draining ? STATE_DRAINING
           : !view->status.ready   ? STATE_UNREADY
                                   : STATE_UP;
}

static void set_placement(const struct census *census, const struct census_node *counted, struct node_out *out)
{
    const struct layout_node *described = &counted->described;
    int placement = described->is_gateway      ? PLACED_GATEWAY
                    : described->is_leaving    ? PLACED_LEAVING
                    : census->layout.sets == 0 ? PLACED_ALL
                    : described->set == 0      ? PLACED_SPARE
                                               : PLACED_SET;
    FIELD_SET(node_out_fields, out, struct node_out, placement, placement);
    FIELD_SET(node_out_fields, out, struct node_out, holds, counted->holds);
    if (placement == PLACED_SET) {
        FIELD_SET(node_out_fields, out, struct node_out, in_set, described->set);
    }
    if (described->zone[0] != 0) {
        FIELD_SET(node_out_fields, out, struct node_out, zone, bytes_str(described->zone));
    }
}

/* The field points into *names. */
static void set_differing_settings(struct node *node, uint64_t replica, struct buf *names, struct node_out *out)
{
    struct differing_settings differing;
    if (!setting_reports_find(node, replica, &differing)) {
        return;
    }
    field_strings_begin(names, differing.len);
    for (unsigned i = 0; i < differing.len; i++) {
        field_strings_add(names, bytes_str(differing.names[i]));
    }
    FIELD_SET(node_out_fields, out, struct node_out, differing_settings, buf_bytes(names));
}

static void node_add(struct node *node, const struct census *census, unsigned index, const struct node_view *view,
                     struct buf *nodes)
{
    const struct raft_group_member *member = &census->members.list[index];
    const struct status *status = view->heard ? &view->status : NULL;
    struct node_out out = {.id = bytes_str(view->id),
                           .self = member->replica == node->replica,
                           .role = view->role,
                           .state = state_of(view),
                           .leads = view->leads,
                           .lag = (int64_t)view->status.lag,
                           .reached = view->reached};
    out.set.has = field_bit(field_index(node_out_fields, offsetof(struct node_out, address))) - 1;
    if (status != NULL) {
        out.address = bytes_str(status->address);
        out.version = bytes_str(status->software);
        out.since = status->started_ms;
        out.draining = status->draining;
        out.cpu_percent = (int64_t)(status->cpu_percent + 0.5);
        out.memory_bytes = (int64_t)status->memory_bytes;
        out.disk_free_bytes = (int64_t)status->free_bytes;
        out.set.has = field_bit(field_index(node_out_fields, offsetof(struct node_out, files_missing))) - 1;
        FIELD_SET(node_out_fields, &out, struct node_out, files_missing, (int64_t)status->files.missing);
        FIELD_SET(node_out_fields, &out, struct node_out, files_lost, (int64_t)status->files.lost);
        FIELD_SET(node_out_fields, &out, struct node_out, room_bytes, (int64_t)view->status.copy_room.row_bytes);
    }
    if (view->reached && status != NULL) {
        FIELD_SET(node_out_fields, &out, struct node_out, health, (int)view->status.health.state);
    }
    if (view->reached && view->status.health.state != HEALTH_HEALTHY) {
        FIELD_SET(node_out_fields, &out, struct node_out, health_reason, (int)view->status.health.reason);
    }
    char address[LINK_ADDRESS_BYTES];
    if (status == NULL && peers_address(node->peers, member->replica, address)) {
        FIELD_SET(node_out_fields, &out, struct node_out, address, bytes_str(address));
    }
    if (!view->lag_known) {
        FIELD_CLEAR(node_out_fields, &out, struct node_out, lag);
    }
    set_placement(census, &census->nodes[index], &out);
    struct buf names = {0};
    set_differing_settings(node, member->replica, &names, &out);
    field_objects_add(nodes, node_out_fields, &out);
    buf_free(&names);
}

static void list_holders(struct node *node, const struct holders *holders, uint8_t role, struct buf *strings)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < holders->len; i++) {
        count += holders->roles[i] == role;
    }
    field_strings_begin(strings, count);
    for (unsigned i = 0; i < holders->len; i++) {
        char name[ID_TEXT_BYTES + 1];
        if (holders->roles[i] == role) {
            move_list_name(node, holders->replicas[i], name);
            field_strings_add(strings, bytes_str(name));
        }
    }
}

static void partition_add(struct node *node, const struct census *census, unsigned number, struct buf *partitions)
{
    const struct census_partition *counted = &census->partitions[number];
    struct buf voters = {0}, learners = {0};
    list_holders(node, &counted->holders, RAFT_GROUP_VOTER, &voters);
    list_holders(node, &counted->holders, RAFT_GROUP_LEARNER, &learners);
    char name[ID_TEXT_BYTES + 1] = "";
    const struct partition *partition = &node->partitions[number];
    uint64_t leader = atomic_load(&partition->leader_replica);
    bool held = !partition_is_remote(partition);
    struct partition_out out = {.partition = number,
                                .term = (int64_t)atomic_load(&partition->term),
                                .commit = (int64_t)atomic_load(held ? &partition->commit : &partition->known),
                                .applied = (int64_t)partition_carried_out(partition),
                                .held = held,
                                .voters = buf_bytes(&voters),
                                .learners = buf_bytes(&learners),
                                .copies = counted->copies,
                                .under_replicated = counted->is_under_replicated};
    out.set.has = field_bit(field_index(partition_out_fields, offsetof(struct partition_out, in_set))) - 1;
    FIELD_CLEAR(partition_out_fields, &out, struct partition_out, leader);
    if (number > 0 && census->layout.sets > 0) {
        FIELD_SET(partition_out_fields, &out, struct partition_out, in_set, census->layout.set_of[number]);
    }
    FIELD_SET(partition_out_fields, &out, struct partition_out, lacks_room, counted->lacks_room);
    if (counted->bytes > 0) {
        FIELD_SET(partition_out_fields, &out, struct partition_out, bytes, (int64_t)counted->bytes);
    }
    if (counted->bytes > 0 && number > 0) {
        FIELD_SET(partition_out_fields, &out, struct partition_out, load, (int64_t)counted->load);
    }
    if (leader != 0 && peers_name(node->peers, leader, name)) {
        FIELD_SET(partition_out_fields, &out, struct partition_out, leader, bytes_str(name));
    }
    field_objects_add(partitions, partition_out_fields, &out);
    buf_free(&voters);
    buf_free(&learners);
}

static void write_json(struct node *node, const struct census *census, struct bytes nodes, struct bytes advice,
                       struct page_out *out)
{
    struct buf partitions = {0}, moves = {0}, warning = {0}, members = {0};
    int64_t behind_ms = partitions_behind_ms(node); /* first, so that it holds for the applied indexes too */
    for (unsigned p = 0; p < node->partitions_len; p++) {
        partition_add(node, census, p, &partitions);
    }
    move_list_write(node, census, &moves);
    restore_room_warn(restore_room_measure(node), &warning);
    struct cluster_out answer = {.set.has = field_bit(ARRAY_LEN(cluster_out_fields) - 1) - 1,
                                 .cluster = node->cluster_id,
                                 .node = node->id,
                                 .nodes = nodes,
                                 .partitions = buf_bytes(&partitions),
                                 .behind_ms = behind_ms,
                                 .advice = advice,
                                 .restore_warning = buf_bytes(&warning),
                                 .upgrade_held = upgrade_members(node, &members),
                                 .failures_tolerated = members_failures_tolerated(node),
                                 .zone_loss_tolerated = members_survive_zone_loss(node),
                                 .zones_set = members_have_zones(node),
                                 .copies = census->layout.copies == 3   ? 0
                                           : census->layout.copies == 5 ? 1
                                                                        : 2,
                                 .sets = census->layout.sets,
                                 .settled = census->is_settled,
                                 .moves = buf_bytes(&moves),
                                 .makes_backups = backups_of(node) != NULL,
                                 .public_url = public_url_origin(node->config.public_url)};
    if (answer.behind_ms < 0) {
        FIELD_CLEAR(cluster_out_fields, &answer, struct cluster_out, behind_ms);
    }
    if (answer.public_url.len == 0) {
        FIELD_CLEAR(cluster_out_fields, &answer, struct cluster_out, public_url);
    }
    if (advice.len == 0) {
        FIELD_CLEAR(cluster_out_fields, &answer, struct cluster_out, advice);
    }
    if (warning.len == 0) {
        FIELD_CLEAR(cluster_out_fields, &answer, struct cluster_out, restore_warning);
    }
    page_answer(out, cluster_out_fields, &answer);
    buf_free(&members);
    buf_free(&warning);
    buf_free(&partitions);
    buf_free(&moves);
}

struct cluster_in {
    struct fieldset set;
    struct bytes format;
};
const struct field cluster_in_fields[] = {FIELD_STRING(1, cluster_in, format, 0, 0, FIELD_QUERY), FIELDS_END};

/* Other parameters and other formats are ignored, as in every release. */
static bool wants_table(struct bytes query)
{
    while (query.len > 0) {
        if (bytes_is(bytes_cut(&query, '&'), "format=table")) {
            return true;
        }
    }
    return false;
}

static void write_table_row(struct node *node, const struct raft_group_member *member, struct buf *out)
{
    struct node_view view;
    view_node(node, member, &view);
    struct status status = {.address = "-", .software = "-"};
    char since[WHEN_TEXT_BYTES + 1] = "-", lag[24] = "?";
    if (view.heard) {
        status = view.status;
        when_format(status.started_ms, since);
    }
    if (view.lag_known) {
        (void)snprintf(lag, sizeof lag, "%llu", (unsigned long long)view.status.lag);
    }
    buf_printf(out, "%c %-36s %-21s %-7s %5u %8s %-8s %5.1f%% %7.1f %-24.24s %s\n",
               member->replica == node->replica ? '*' : ' ', view.id, status.address, roles[view.role], view.leads, lag,
               states[state_of(&view)], status.cpu_percent, (double)status.memory_bytes / (1 << 20), since,
               status.software);
}

/* Scripts cut this table by column, so its layout is fixed. */
static void write_table(struct node *node, const struct raft_group_members *members, struct page_out *out)
{
    out->type = "text/plain; charset=utf-8";
    buf_printf(&out->body, "  %-36s %-21s %-7s %5s %8s %-8s %6s %7s %-24s %s\n", "node", "address", "role", "leads",
               "lag", "state", "cpu", "MiB", "since", "version");
    for (unsigned i = 0; i < members->len; i++) {
        write_table_row(node, &members->list[i], &out->body);
    }
}

int cluster_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct raft_group_members members;
    struct buf nodes = {0}, advice = {0};
    if (wants_table(request->query)) {
        members_seen(node->members, &members);
        write_table(node, &members, out);
        return 200;
    }
    struct census *census = census_take(node);
    for (unsigned i = 0; i < census->members.len; i++) {
        struct node_view view;
        view_node(node, &census->members.list[i], &view);
        node_add(node, census, i, &view, &nodes);
    }
    (void)advice_write(node, &advice);
    room_advice_append(node, &advice);
    write_json(node, census, buf_bytes(&nodes), buf_bytes(&advice), out);
    census_free(census);
    buf_free(&nodes);
    buf_free(&advice);
    return 200;
}

/* ---- restarting a node ---- */

int cluster_restart(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct raft_group_members members;
    struct drained answer = {.set.has = field_bit(0)};
    if (!read_node(node, request, out, &answer.id)) {
        return 404;
    }
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        struct node_view view;
        view_node(node, &members.list[i], &view);
        if (members.list[i].replica != replica_of(answer.id) && state_of(&view) != STATE_UP) {
            out->err = ERR_CONFLICT; /* with two nodes away, the cluster might have no majority */
            return 409;
        }
    }
    if (layout_is_sharded(node) && !members_have_spare_vote(node)) {
        out->err = ERR_CONFLICT; /* a set still waits for a replacement */
        return 409;
    }
    pass_order(node, answer.id, ORDER_RESTART);
    page_answer(out, restarted_fields, &answer);
    out->action = "node_restarted";
    return 202;
}
