/* Counts records from the partitions' metadata, without reading the records. */
#include "node/admin/record_counts.h"

#include "actors/queue/rows/message_rows.h"
#include "node/core/unguarded_reads.h"
#include "node/partition/partition.h"

bool record_counts_take(struct node *node, struct record_counts *out)
{
    struct state_reader *reader;
    *out = (struct record_counts){0};
    if (node->state == NULL || state_reader_new(node->state, &reader) != OK) {
        return false;
    }
    bool good = state_reader_renew(reader) == OK;
    for (unsigned p = 0; p < node->partitions_len && good; p++) {
        struct state_partition metadata;
        if (partition_is_remote(&node->partitions[p])) {
            continue;
        }
        bool leads = atomic_load(&node->partitions[p].leader);
        int64_t surplus; /* queue messages share rows */
        good = state_reader_partition(reader, p, &metadata) == OK;
        if (good && message_rows_surplus(unguarded_rows(state_reader_rows(reader, p)), &surplus) == OK) {
            metadata.counts[TABLE_QUEUE_MESSAGE] += (uint64_t)surplus;
        }
        for (unsigned t = 0; t < STATE_TABLES && good; t++) {
            out->held[t] += metadata.counts[t];
            out->led[t] += leads ? metadata.counts[t] : 0;
        }
    }
    state_reader_free(reader);
    return good;
}
