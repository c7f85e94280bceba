#include "node/partition/receive.h"

#include <stdlib.h>

#include "cluster/wire.h"
#include "node/partition/backlog.h"
#include "node/partition/command.h"
#include "node/partition/group_timer.h"
#include "node/partition/holding.h"
#include "node/partition/moves.h"

struct received {
    struct worker_message message;
    struct partition *partition;
    struct raft_group_message raft_group_message;
};

/* Whether the leader sends an entry that this binary does not know. Then none of the message is accepted. */
static bool is_too_new(struct partition *partition, const struct raft_group_message *message)
{
    uint64_t index;
    unsigned version = command_beyond(message->entries, message->entries_len, &index);
    if (version != 0 && !partition->stopped) {
        partition_stop(partition, version, index);
    }
    return partition->stopped;
}

static void take_message(struct partition *partition, struct raft_group_message *message)
{
    struct node *node = partition->node;
    if (partition->group == NULL || is_too_new(partition, message) || moves_intercept(partition, message) ||
        !backlog_takes_message(partition, message)) {
        wire_group_free(message);
        return;
    }
    if (message->type == RAFT_GROUP_VOTE || message->type == RAFT_GROUP_TIMEOUT_NOW) {
        group_timer_refresh_inputs(partition);
    }
    if (raft_group_receive(partition->group, message, clock_boot_ns(node->clock)) != OK) {
        partition_log_damaged(partition);
    }
    backlog_update(partition);
    partition_publish(partition);
}

static void run_received(struct worker *worker, struct worker_message *message)
{
    struct received *received = container_of(message, struct received, message);
    (void)worker;
    take_message(received->partition, &received->raft_group_message);
    free(received);
}

void partition_receive(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct raft_group_message message;
    unsigned number;
    if (wire_group_unpack(body, &number, &message) != OK || number >= worker->node->partitions_len ||
        message.type == RAFT_GROUP_INSTALL) {
        return;
    }
    message.election_ms = from->election_ms;
    struct partition *partition = &worker->node->partitions[number];
    if (partition->home == worker) {
        take_message(partition, &message);
        return;
    }
    struct received *received = mem_zalloc(sizeof *received);
    received->message.run = run_received;
    received->partition = partition;
    received->raft_group_message = message;
    worker_post(&partition->home->worker, &received->message);
}

struct commit_notice {
    struct worker_message message;
    struct partition *partition;
    uint64_t term, index;
};

static void take_commit_notice(struct partition *partition, uint64_t term, uint64_t index)
{
    if (partition->stopped || partition->holding->is_dropped) { /* the old log must not be applied to the tombstone */
        return;
    }
    raft_group_note_commit(partition->group, term, index, clock_boot_ns(partition->node->clock));
    partition_publish(partition);
}

static void run_commit_notice(struct worker *worker, struct worker_message *message)
{
    struct commit_notice *hint = container_of(message, struct commit_notice, message);
    (void)worker;
    take_commit_notice(hint->partition, hint->term, hint->index);
    free(hint);
}

void partition_note_commit(struct partition *partition, struct node_worker *worker, uint64_t term, uint64_t index)
{
    if (atomic_load_explicit(&partition->commit, memory_order_relaxed) >= index || partition_is_outside(partition)) {
        return;
    }
    if (partition->home == worker) {
        take_commit_notice(partition, term, index);
        return;
    }
    struct commit_notice *hint = mem_zalloc(sizeof *hint);
    hint->message.run = run_commit_notice;
    hint->partition = partition;
    hint->term = term;
    hint->index = index;
    worker_post(&partition->home->worker, &hint->message);
}
