/* The way of a command into the log. It goes into its actor's mailbox. At the end of the loop's turn, all commands of
 * the partition are stamped and proposed to the group as one batch, except those that wait for pages from the disk
 * (node/modules/rehearsals/preloads.h).
 *
 * A message of the queue takes three commands: publish, receive and acknowledge. Where consumers wait for messages, one
 * sync does for all three. A command that brings what procedures wait for wakes them before it is proposed, so their
 * commands are in its batch. And if more of them wait than were needed, nobody misses the consumer that acknowledges:
 * for LIMIT_PATIENCE_MS, patient commands (OP_PATIENT) then stay in the mailboxes until another command comes. */
#ifndef BELFRY_PROPOSE_H
#define BELFRY_PROPOSE_H

#include "node/partition/partition.h"

/* Carries out the command if this node leads the partition; otherwise the answer is ERR_NOT_LEADER. Call this on
 * submission->from. `done` may be called before this function returns. */
void partition_submit(struct submission *submission);

/* Proposes the commands in the mailboxes. Adds the committed entries that are due to `batches`. Call this on the home
 * worker at the end of a turn, if the partition is active. */
void partition_turn_end(struct partition *partition, struct list *batches);
/* Whether that has left work for a later turn, so that the partition must stay active. */
bool partition_has_work(const struct partition *partition);
/* Proposes a copy of the command although the partition is halted. Nobody gets its outcome. On the home worker. Errors:
 * ERR_NOT_LEADER. */
enum err partition_propose_forced(struct partition *partition, struct bytes command);

#endif
