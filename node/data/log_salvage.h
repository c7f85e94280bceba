/* Decides which entries after a corrupt log record still continue their partition's log.
 *
 * The corrupt record usually belongs to another partition, or the state has long had it. If it was an entry that is
 * needed, that shows as a gap in the indexes, with one exception: a later leader's entry that replaced the last one.
 * For example, after (index 7, term 2) and a corrupt record, (8, 3) may follow a lost (7, 3). So the term may change
 * only where the log shows that nothing was replaced. */
#ifndef BELFRY_DATA_LOG_SALVAGE_H
#define BELFRY_DATA_LOG_SALVAGE_H

#include "cluster/raft_group.h"
#include "storage/segments.h"

/* Of one partition. It begins zeroed. */
struct log_salvage {
    uint64_t vote, first_term, last_term; /* the node has cast this vote in each of these terms */
    uint64_t kept_at_gaps;                /* segment_scan.gaps at the last entry, if that was kept; otherwise 0 */
};

/* Call it for every hard state, before and after the corruption. */
void log_salvage_note_vote(struct log_salvage *salvage, const struct segment_record *hard_state);
/* Frees the entries of `start` that this one replaces. Returns whether it follows those that are left. */
bool log_salvage_admit(struct log_salvage *salvage, struct raft_group_start *start, const struct segment_record *entry,
                       uint64_t gaps);

#endif
