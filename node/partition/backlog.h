/* Bounds the memory of replication: commands that wait, and entries that are not applied yet. When its pool is full,
 * only partitions with a large backlog stop taking more. So a stalled partition stops no other one. On the partition's
 * home worker. */
#ifndef BELFRY_PARTITION_BACKLOG_H
#define BELFRY_PARTITION_BACKLOG_H

#include "node/partition/partition.h"

/* Counts the partition's entries against the budget. Call it when they may have changed. */
void backlog_update(struct partition *partition);
/* Whether the leader may put this command into a mailbox. */
bool backlog_takes_command(const struct partition *partition, const struct submission *submission);
/* Whether a follower may take this message. The leader sends dropped entries again. */
bool backlog_takes_message(const struct partition *partition, const struct raft_group_message *message);

#endif
