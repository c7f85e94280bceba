/* Compares an entry after a corrupt record with the end of its partition's log. */
#include "node/data/log_salvage.h"

#include <stdlib.h>

void log_salvage_note_vote(struct log_salvage *salvage, const struct segment_record *hard_state)
{
    if (hard_state->index == 0) {
        return;
    }
    if (hard_state->index != salvage->vote || hard_state->term > salvage->last_term + 1) {
        salvage->first_term = hard_state->term;
    }
    salvage->vote = hard_state->index;
    salvage->last_term = hard_state->term;
}

static bool follows(const struct log_salvage *salvage, const struct raft_group_start *start,
                    const struct segment_record *entry, uint64_t gaps)
{
    if (start->entries_len == 0) { /* an applied entry is never replaced */
        return entry->index == start->applied_index + 1 && entry->term >= start->applied_term;
    }
    const struct raft_group_entry *last = &start->entries[start->entries_len - 1];
    /* A re-elected leader replaces nothing in the logs of its voters. Each start of a sole voter is such an election.
     */
    bool is_reelected = salvage->first_term <= last->term && entry->term <= salvage->last_term;
    return entry->index == last->index + 1 && entry->term >= last->term &&
           (entry->term == last->term || is_reelected || salvage->kept_at_gaps == gaps);
}

bool log_salvage_admit(struct log_salvage *salvage, struct raft_group_start *start, const struct segment_record *entry,
                       uint64_t gaps)
{
    for (; start->entries_len > 0; start->entries_len--) {
        const struct raft_group_entry *last = &start->entries[start->entries_len - 1];
        if (last->index < entry->index || (last->term >= entry->term && salvage->kept_at_gaps != gaps)) {
            break;
        }
        free((void *)(uintptr_t)last->payload.ptr);
    }
    bool is_kept = follows(salvage, start, entry, gaps);
    salvage->kept_at_gaps = is_kept ? gaps : 0;
    return is_kept;
}
