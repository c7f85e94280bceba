/* Shows whether one state of a partition descends from another, without the log between them.
 *
 * Within one cluster, a term and an index identify an entry (Raft's Log Matching). But the copy of a data directory
 * elects its own leaders, with the same numbers as the original. So each replica notes, for each term with commands,
 * a checksum of the first one, which has random bytes, and the term's last index. The invariant: a state has all
 * commands of another if it has the other's newest term, with that checksum, up to at least the same index.
 *
 * For example, a directory is copied in term 4 at index 10. If the original goes on to index 12, the copy's term 4 has
 * ended too early. If the original restarts first, the two have different first commands in term 5.
 *
 * The notes are in the partition's metadata, so they need no quorum and no command version, and each snapshot and
 * manifest has them. Before a note leaves the metadata, the leader copies it into the system partition. Releases up to
 * 0.8.0 ignore and drop the notes, so nothing is known of the terms that such a release has applied. */
#ifndef BELFRY_TERM_HISTORY_H
#define BELFRY_TERM_HISTORY_H

#include "storage/state_writer.h"

/* Call this after an entry is applied, and before the metadata has its index. */
void term_history_note(struct state_partition *metadata, const struct apply_entry *entry);

/* From the best to the worst. */
enum term_verdict {
    TERMS_AGREE,     /* the state has all commands of the point, unless a release up to 0.8.0 hides the difference */
    TERMS_BEHIND,    /* it lacks some, but has not left the point's term */
    TERMS_FORGOTTEN, /* it has no note of that term any more */
    TERMS_DIVERGE
};
/* records: of struct term_record (actors/system/backup_records.h), from the state's system partition; may be empty. */
enum term_verdict term_history_compare(const struct state_partition *state, const struct state_partition *point,
                                       unsigned partition, struct bytes records);

#endif
