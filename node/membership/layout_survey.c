/* Converts members and statuses to masks and sizes. */
#include "node/membership/layout_survey.h"

#include <sys/param.h>

#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"

struct layout_size layout_survey_size(struct node *node, unsigned partition)
{
    struct replica_weight weight =
        statuses_weight(node, atomic_load(&node->partitions[partition].leader_replica), partition);
    struct layout_size size = {weight.row_bytes, weight.file_bytes};
    struct holders holders;
    if (size.rows > 0) {
        return size;
    }
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        weight = statuses_weight(node, holders.replicas[i], partition);
        size = (struct layout_size){MAX(size.rows, weight.row_bytes), MAX(size.files, weight.file_bytes)};
    }
    return size;
}

bool layout_survey_is_only_full(struct node *node, uint64_t replica)
{
    const struct health_report health = statuses_health(node, replica);
    return health_is_excluded(&health) && health.reason == HEALTH_DISK_FULL && !health.has_failed &&
           !statuses_is_draining(node->statuses, replica);
}

static void read_room(struct node *node, struct layout_input_node *out)
{
    struct status status;
    out->reports_room = statuses_find(node, out->replica, &status);
    out->room_bytes = status.copy_room.bytes;
    out->room = (struct layout_size){status.copy_room.row_bytes, status.copy_room.file_bytes};
}

static void add_learner(struct node *node, struct layout_input *input, unsigned partition, unsigned index)
{
    struct layout_input_node *learner = &input->nodes[index];
    struct replica_weight weight = statuses_weight(node, learner->replica, partition);
    uint64_t received = MIN(weight.row_bytes + weight.staged_bytes, input->sizes[partition].rows);
    input->learners[partition] |= UINT64_C(1) << index;
    learner->received_bytes += received;
    learner->room_bytes += received;
    learner->room.rows += received;
}

static void add_member(struct node *node, struct layout_input *input, unsigned partition, uint64_t replica, bool votes)
{
    for (unsigned i = 0; i < input->nodes_len; i++) {
        if (input->nodes[i].replica == replica && votes) {
            input->voters[partition] |= UINT64_C(1) << i;
        } else if (input->nodes[i].replica == replica) {
            add_learner(node, input, partition, i);
        }
    }
}

void layout_survey_complete(struct node *node, struct layout_input *input)
{
    for (unsigned i = 0; i < input->nodes_len; i++) {
        read_room(node, &input->nodes[i]);
        input->nodes[i].is_only_full = layout_survey_is_only_full(node, input->nodes[i].replica);
    }
    for (unsigned p = 1; p <= input->partitions; p++) {
        struct holders holders;
        input->sizes[p] = layout_survey_size(node, p);
        members_of_partition(node, p, &holders);
        for (unsigned i = 0; i < holders.len; i++) {
            add_member(node, input, p, holders.replicas[i], holders.roles[i] == RAFT_GROUP_VOTER);
        }
    }
}

void layout_survey(struct node *node, struct layout *out_layout, struct layout_input *out_input)
{
    layout_get(node, out_layout);
    *out_input = (struct layout_input){
        .copies = out_layout->copies, .partitions = node->data_partitions, .nodes_len = out_layout->nodes_len};
    for (unsigned i = 0; i < out_layout->nodes_len; i++) {
        const struct layout_node *placed = &out_layout->nodes[i];
        bool is_up = !placed->is_away && statuses_hears(node, placed->replica) &&
                     !statuses_is_excluded(node, placed->replica) &&
                     !statuses_is_draining(node->statuses, placed->replica);
        out_input->nodes[i] = (struct layout_input_node){.replica = placed->replica,
                                                         .is_gateway = placed->is_gateway,
                                                         .is_leaving = placed->is_leaving,
                                                         .health = is_up ? LAYOUT_UP : LAYOUT_UNSURE};
        memcpy(out_input->nodes[i].zone, placed->zone, sizeof placed->zone);
    }
    layout_survey_complete(node, out_input);
}
