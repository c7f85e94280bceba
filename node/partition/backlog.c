/* Counts and bounds what a partition holds for replication. */
#include "node/partition/backlog.h"

#include "node/admission/memory.h"
#include "node/partition/halt.h"

enum { RESERVED_BYTES = 256 << 10 }; /* that each partition may hold, whatever the others do */

void backlog_update(struct partition *partition)
{
    size_t bytes = partition->group == NULL ? 0 : raft_group_backlog(partition->group).bytes;
    if (bytes != partition->entry_bytes) {
        memory_count(MEMORY_REPLICATION, partition->entry_bytes, bytes);
        partition->entry_bytes = bytes;
    }
}

/* Small commands pass, so that acknowledgements and light accounts go on. The mailboxes bound their number. */
bool backlog_takes_command(const struct partition *partition, const struct submission *submission)
{
    return submission->payload.len <= LIMIT_BODY_BYTES_MIN || !memory_is_full(MEMORY_REPLICATION) ||
           (partition->entry_bytes < RESERVED_BYTES && list_empty(&partition->run_queue));
}

/* A backlog that waits for a commit, and not for this node's disk, may need these very entries. */
bool backlog_takes_message(const struct partition *partition, const struct raft_group_message *message)
{
    if (halt_index(partition) != 0 && (halt_is_down(partition) || partition->receiver != NULL)) {
        return true; /* a halted leader adds only the skip, and a repair needs the log up to its snapshot */
    }
    return message->entries_len == 0 || partition->entry_bytes < RESERVED_BYTES ||
           !memory_is_full(MEMORY_REPLICATION) || !raft_group_backlog(partition->group).awaits_disk;
}
