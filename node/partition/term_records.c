/* Submits the old notes of a partition's terms that the system partition lacks. */
#include "node/partition/term_records.h"

#include "actors/system/backup_records.h"
#include "node/core/snapshot.h"
#include "node/partition/forward.h"
#include "node/peers/bodies.h"

enum {
    RECORDED_FROM = TERM_NOTES / 2, /* a note is copied when it has so many newer ones */
    RECORD_RETRY_MS = 1000
};

void term_records_tend(struct partition *partition, int64_t now_ms)
{
    struct node_worker *worker = partition->home;
    struct state_partition metadata;
    uint64_t term = raft_group_term(partition->group);
    if (!raft_group_is_leader(partition->group) || partition->recorded_term == term ||
        now_ms < partition->record_due_ms ||
        state_reader_partition(worker->reader, partition->number, &metadata) != OK) {
        return;
    }
    partition->recorded_term = term;
    for (unsigned i = RECORDED_FROM; i < metadata.terms.len; i++) {
        const struct term_note *note = &metadata.terms.notes[i];
        const struct term_record record = {.set = body_all(term_record_fields),
                                           .partition = partition->number,
                                           .term = note->term,
                                           .next_term = note[-1].term,
                                           .id = note->id,
                                           .last_index = (int64_t)note->last_index};
        if (!term_record_exists(snapshot_rows(worker, 0), &record)) {
            forward_system(worker, SYSTEM_RECORD_TERM, &record);
            partition->recorded_term = 0;
            partition->record_due_ms = now_ms + RECORD_RETRY_MS;
        }
    }
}
